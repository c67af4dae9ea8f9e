package cluster

import (
	"context"
	"time"

	"senkei/history"
)

// The capabilities below disturb what a node runs on. They are as optional as the others.

// PowerCutter cuts the power of nodes: they stop as by Kill, and of what they wrote and had
// not synced, any end may be lost. Killer.Restart starts them again.
type PowerCutter interface {
	CutPower(ctx context.Context, nodes ...history.NodeID) error
}

// Clocks disturbs what nodes take for the time, which outlives their restarts. Jump moves clocks at
// once, ahead or (negative) back. Rate lets clocks run at percent/100 of true speed; 100 heals.
// Strobe puts clocks ahead by so much in every other period; a period of 0 heals.
type Clocks interface {
	Jump(ctx context.Context, by time.Duration, nodes ...history.NodeID) error
	Rate(ctx context.Context, percent int, nodes ...history.NodeID) error
	Strobe(ctx context.Context, by, period time.Duration, nodes ...history.NodeID) error
}

// ClockReading compares the time that a node's processes see with the true time.
type ClockReading struct {
	Ahead  time.Duration // negative is behind
	Rate   int           // percent of the true speed
	Strobe time.Duration // by how much the clock is put ahead again and again
}

// ClockReader reads back from the processes of a node what they take for the time.
type ClockReader interface {
	ReadClock(ctx context.Context, n history.NodeID) (ClockReading, error)
}

// DiskTrouble is one way in which a disk lets its node down.
type DiskTrouble string

const (
	// DiskSlow means that every sync takes many times as long.
	DiskSlow DiskTrouble = "slow"
	// DiskStalled means that no write ends before the trouble does.
	DiskStalled DiskTrouble = "stalled"
	// DiskFailing means that the next write fails with an I/O error. The node will stop;
	// the cure restarts it.
	DiskFailing DiskTrouble = "failing"
	// DiskFull means that every write fails for want of space. The node will stop; the cure
	// restarts it.
	DiskFull DiskTrouble = "full"
	// DiskRotten means that a stored log entry is damaged, which the node notices when it
	// starts next and then refuses to. The cure replaces it, as Replacer does.
	DiskRotten DiskTrouble = "rotten"

	// DiskUnsyncable means that writes go on and syncs fail with an I/O error. It is cured as
	// DiskFailing is.
	DiskUnsyncable DiskTrouble = "unsyncable"
	// DiskEmpty means that the node comes back under its own name with nothing on its disk, and
	// DiskOld with what its disk held a second before: see DiskSwapper.
	DiskEmpty DiskTrouble = "empty"
	DiskOld   DiskTrouble = "old"
)

// DiskFault is a trouble, and what it concerns.
type DiskFault struct {
	Trouble DiskTrouble
	// Files restricts it to those whose names match the pattern, in which * stands for any
	// characters and ? for one; empty means the whole disk.
	Files string
}

// Disks brings trouble to the disks of nodes and ends it. A disk is in one trouble at a
// time. Cure returns when the nodes serve again, and leaves sound disks alone, so that a
// heal can be repeated.
type Disks interface {
	Trouble(ctx context.Context, f DiskFault, nodes ...history.NodeID) error
	Cure(ctx context.Context, f DiskFault, nodes ...history.NodeID) error
}

// DiskSwapper brings nodes back with another disk, DiskEmpty or DiskOld. ReturnDisks gives the right
// one back, unless the node was content with the wrong one and serves; it returns when the nodes
// serve, and leaves the others alone. Disks that can be swapped hold files, which a DiskFault can name.
type DiskSwapper interface {
	SwapDisks(ctx context.Context, with DiskTrouble, nodes ...history.NodeID) error
	ReturnDisks(ctx context.Context, nodes ...history.NodeID) error
}

// DiskTest is what became of a small file that was written and synced on a node's disk.
type DiskTest struct {
	Write, Sync error         // what the disk said
	Hangs       bool          // it has not ended
	Took        time.Duration // until it ended, or was left to itself; on top of the usual where that is known
}

// DiskDamage is what the bytes on a node's disk show of what was done to them.
type DiskDamage struct {
	// Rotten describes each byte that differed from what had been written when the node last started.
	Rotten []string
	// Swapped says that the disk is not the one that the node wrote last.
	Swapped bool
	// Lost tells what the last loss of power has left of a file of which half was synced. LossErr
	// says that there was none, or that this is not what must be left.
	Lost    string
	LossErr error
}

// DiskTester looks at the disks of nodes by other means than those that bring trouble to them. The
// nodes need not run.
type DiskTester interface {
	// TestDisk writes a file of its own, whose name matches the pattern of a DiskFault.
	TestDisk(ctx context.Context, n history.NodeID, files string) (DiskTest, error)
	// ReadDisk reads what is stored, past whatever stands between the node and its disk.
	ReadDisk(ctx context.Context, n history.NodeID) (DiskDamage, error)
}
