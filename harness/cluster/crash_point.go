package cluster

import (
	"context"
	"time"

	"senkei/history"
)

// DiskCall is a kind of call by which a node changes its disk.
type DiskCall string

const (
	CallCreate   DiskCall = "create" // of a file, a directory or a link
	CallWrite    DiskCall = "write"
	CallSync     DiskCall = "sync" // of a file or a directory
	CallTruncate DiskCall = "truncate"
	CallRename   DiskCall = "rename"
	CallRemove   DiskCall = "remove"
)

// CrashPoint selects the disk call at which nodes crash, such as the third sync of *.wal.
type CrashPoint struct {
	Call  DiskCall // empty means any
	Files string   // a pattern for the file's name, as in [DiskFault]; a rename has two names
	Count int      // the crash comes at the Count-th matching call; 0 means the first
	After bool     // the call takes effect; otherwise the crash comes just before it
	Power bool     // the nodes lose their unsynced writes, as with [PowerCutter]
	// Down, if positive, makes the point fall into the nodes' recovery. They are first killed, and restarted
	// after this time.
	Down time.Duration
	// Terminate shuts the nodes down as [Terminator] does, and lets their disk calls go on meanwhile.
	Terminate bool
}

// DiskCallCount says how often the nodes made one kind of call on files of one kind. The JSON names are stored in a
// run's test.json.
type DiskCallCount struct {
	Call DiskCall `json:"call"`
	// Files is the files' name with * in place of each number, such as "*.wal".
	Files string `json:"files"`
	Count int    `json:"count"`
}

// Crasher crashes nodes at their disk calls. [Killer.Restart] starts them again.
type Crasher interface {
	// CrashAt waits until one of the nodes reaches p, gives the others a moment to reach it too, and then kills all
	// of them. A node's disk does not change once the node has reached the point. If no node reaches it within a
	// few seconds, CrashAt kills them wherever they are.
	CrashAt(ctx context.Context, p CrashPoint, nodes ...history.NodeID) error
	// CrashedAt describes the point that node n reached in the latest CrashAt, as in "after truncating log and
	// before renaming snapshot.new". It returns "" if the node did not reach the point.
	CrashedAt(n history.NodeID) string
	// TakeDiskCalls returns the calls that the nodes have made since the previous TakeDiskCalls, the rarest first.
	TakeDiskCalls() []DiskCallCount
}
