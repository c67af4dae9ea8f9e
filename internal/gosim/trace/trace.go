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
	// If ProfileUntil is set, a trace also follows all waits and locks until that time, for its Waits and Holds.
	ProfileUntil time.Duration
	// If EndAt is set, the run is interrupted at that time.
	EndAt time.Duration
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
	Waits []Event // each Stop that no Resume followed
	Holds []Event // each Pass that took a lock which was never released
}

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
	Peer      string `json:",omitempty"` // the receiver in a Send
	Process   int    `json:",omitempty"`
	Goroutine int64  `json:",omitempty"`
	Stack     int    `json:",omitempty"` // an index of Trace.Stacks
	Path      string `json:",omitempty"` // as in File
	NewPath   string `json:",omitempty"` // of a rename
	Size      int64  `json:",omitempty"` // of a write, or what a truncation or a removal discards
	Data      []byte `json:",omitempty"` // the beginning of a client program's message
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
	Freeze // a stall keeps it from resuming
	Send   // it sends bytes to Peer

	Open // for reading; the file need not exist
	Create
	Write
	BeginSync
	EndSync // only of a sync that succeeds
	Truncate
	Rename
	Remove
)
