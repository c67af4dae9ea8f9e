// Package trace defines the experiments that can be made on a simulated run, and what they observe.
//
// A run is a sequence of steps. In one step, a goroutine of a node runs until it blocks or yields, or the harness has its
// turn, or the network delivers something. Every random choice belongs to a step. Times are on the run's clock.
package trace

import "time"

// Probe is an experiment on a run. Its zero value changes and traces nothing.
type Probe struct {
	// If Salt is not zero, the run branches after the step BranchAfter. All later choices of schedulers, programs, links
	// and disks depend on Salt, and no further fault begins. The workload stays the same.
	BranchAfter, Salt uint64
	// If BranchAt is set, the run branches at the harness's first turn after that time, unless it has done so before.
	BranchAt time.Duration
	// If JournalFrom is set, the power cuts from that time on keep a journal's order.
	JournalFrom time.Duration
	// Sync lists the files and directories that are synced as the step SyncAt begins.
	Sync   []File
	SyncAt uint64
	// Trace asks for the events of processes, faults, stalls and files. During Windows, it asks for all events.
	Trace   bool
	Windows []Window
	// If ProfileUntil is set, a trace also sums up all steps until that time, in its Visits, Waits and Holds.
	ProfileUntil time.Duration
}

// CountsSteps reports whether the probe needs the numbers of the run's steps. Otherwise they are not exact.
func (p *Probe) CountsSteps() bool {
	return p.Trace || p.BranchAfter != 0 || p.Salt != 0 || p.SyncAt != 0
}

// File is a file of a node. Its path is relative to the data directory.
type File struct{ Node, Path string }

// Window is a period of a run.
type Window struct{ From, To time.Duration }

// Trace holds the observations of a [Probe].
type Trace struct {
	Steps      uint64        // of the whole run
	BranchedAt time.Duration // the time of the step Probe.BranchAfter
	Events     []Event       // in the order of their steps
	Stacks     []string      // Go tracebacks; the first is empty
	Truncated  bool          // the run had more than EventsMax events

	// The profile; see Probe.ProfileUntil. Waits and Holds describe the processes that were killed during it, as all
	// are at the end of a run.
	Visits []Visit // in the order of their beginnings
	Waits  []Event // each Stop that no Resume followed
	Holds  []Event // each Pass that took a lock which was never released
}

// Visit sums up the events of one process that have the same stack, until none has come for [VisitGap].
type Visit struct {
	Node     string
	Process  int
	Stack    int // an index of Trace.Stacks
	From, To time.Duration
	Count    int
	Waited   time.Duration `json:",omitempty"` // the sum of the waits at that stack which ended in the visit

	// These belong to the last event.
	Step      uint64
	Goroutine int64
}

// VisitGap is the longest pause within a [Visit].
const VisitGap = 100 * time.Millisecond

// ClientHost is the Node in the events of client programs.
const ClientHost = "client"

// EventsMax bounds the memory of a trace.
const EventsMax = 1 << 20

// Event is something that happened in a step.
type Event struct {
	Kind      Kind
	Step      uint64
	At        time.Duration
	Node      string `json:",omitempty"`
	Peer      string `json:",omitempty"` // the receiver in a Forward or a Drop
	Process   int    `json:",omitempty"`
	Goroutine int64  `json:",omitempty"`
	Stack     int    `json:",omitempty"` // an index of Trace.Stacks
	Waker     uint64 `json:",omitempty"` // the step that woke or started the goroutine; 0 for a timer or the network
	Path      string `json:",omitempty"` // as in File
	NewPath   string `json:",omitempty"` // of a rename
	Size      int64  `json:",omitempty"` // of a write, or what a truncation or a removal discards
	Port      uint16 `json:",omitempty"` // of the client, in a Request, a Reply or a Receipt
	Data      []byte `json:",omitempty"` // the beginning of a message, a Question or an Answer
	Lock      int64  `json:",omitempty"` // the address of the lock that a Pass takes, or for which one of Trace.Waits waits
}

// Kind is the kind of an [Event].
type Kind uint8

const (
	HarnessTurn Kind = iota + 1
	FaultDue
	Start
	Kill
	Exit // a process ends by itself; the Goroutine and the Stack are those of its last event

	Resume // a goroutine begins its step
	Pass   // it takes a lock, uses a channel, starts a goroutine, logs, or writes to a buffer or a socket
	Stop   // it has blocked or yielded
	Relay  // it reads what a node sent in the step Waker
	Freeze // a stall keeps it from resuming

	Request // a client sends bytes to Node; the Process, Goroutine and Stack are those of a client program
	Reply   // Node sends bytes to a client
	Receipt // the Process of the client reads them

	Question // the harness asks a client program for an operation
	Answer   // the program gives the result

	Open // for reading; the file need not exist
	Create
	Write
	BeginSync
	EndSync // only of a sync that succeeds
	Truncate
	Rename
	Remove

	Forward // Node sends bytes to the node Peer
	Drop    // a UDP datagram that Node sent in the step Waker does not reach Peer; only profiles and windows have it
)
