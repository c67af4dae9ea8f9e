// Package machine defines the interface between the simulator and a node. A node is a state machine that
// receives events and returns actions. The simulator runs it on virtual time, injects network, disk and clock
// faults that a seed determines, and checks the history that the clients observed. Senkei's own Raft node
// runs in the same simulator.
//
// A node's life cycle is:
//
//  1. New creates the node from the contents of its disk, which is initially empty.
//  2. Step delivers one event at a time: a periodic Tick, a Message from another node, a client's
//     Request, or a Written for each of the node's writes. Step must not block.
//  3. The simulator then carries out the returned Answer: it sends messages, writes batches to
//     disk and replies to clients. The node must do no other I/O.
//  4. A node that is killed or loses power gets no further event. On restart, New creates a new
//     one from the disk's contents at that time.
//
// A node must be deterministic: the same events must produce the same answers. It must take time only from
// Step's argument and randomness only from Start.Seed. It must not start goroutines, keep state in global
// variables or depend on map iteration order. The simulator runs some seeds twice and reports the first
// answer that differs.
//
// Messages and disk contents are opaque to the simulator. A node may report its Status, which lets the
// simulator check the rules of Raft and aim faults at the leader.
//
// Use package simtest to run a node in "go test", and see examples/ for nodes to copy. To drive the simulator
// directly, pass the node to package internal/sim/simulation in Options.Node. The only Senkei package that machine
// imports is history.
package machine

import (
	"time"

	"senkei/history"
)

// New creates a node, either at its first start or after a crash.
//
// A node may have a "Close() error" method, for example to stop a process that it owns. That method is called
// when the node is discarded.
type New func(Start) Node

// Node is the state machine of one cluster member.
type Node interface {
	// Step handles an event. now is the time on the node's own clock, which may run faster or
	// slower than other nodes' clocks and may jump during a fault. Its origin is arbitrary.
	Step(now time.Duration, e Event) Answer
}

// Start holds everything that a node knows when it boots, such as its own ID and the contents of its disk. It
// is the argument of [New].
type Start struct {
	ID      string
	Members []string // IDs of all nodes, including this one, in the same order everywhere; initially all are members
	Seed    uint64   // random seed; different after each restart
	Now     time.Duration
	Disk    map[string][]byte // disk contents, initially empty; the node may modify the map
}

// Event is a Tick, a Message, a Request or a Written.
type Event interface{ event() }

// Tick tells the node that time has passed. A Tick arrives every 20 ms, as measured by the node's clock.
type Tick struct{}

// Message is a message from another node. Messages may be lost, delayed, duplicated or reordered.
type Message struct {
	From string
	Data []byte
}

// Request is a client's operation. If the node never replies, the client times out.
type Request struct {
	ID uint64 // unique until the node restarts
	// The embedded Input describes the operation. Input.F is the kind of operation, such as history.Read, and
	// Input.Key is the key that it acts on.
	history.Input
}

// Leave and Join are the values of Request.F that ask for a membership change. Request.Key is the ID of the
// node that leaves or joins.
//
// The node that receives the request must reply once the change is committed. It must also reply if the
// membership is already as requested.
//
// These requests occur only in the fault profile "change-members", where a simulated administrator sends
// them.
const (
	Leave history.Func = "leave" // remove the node from the membership; it keeps running
	Join  history.Func = "join"  // add the node back
)

// Written tells the node that the [Write] with this ID is durable, along with all earlier writes. Each write
// produces one such event, in the order of the writes.
type Written struct{ ID uint64 }

func (Tick) event()    {}
func (Message) event() {}
func (Request) event() {}
func (Written) event() {}

// Answer lists the actions that a node requests after an event. The zero Answer does nothing.
type Answer struct {
	Send  []Send
	Write []Write
	Reply []Reply
	// Status is the node's current status, or nil if the status is unchanged. Reporting a status is optional. A node
	// that does report it must do so in its first answer and after every change.
	Status *Status
}

// Send sends a message to another node immediately. If the message depends on durable state, such as a vote, first
// write that state. Send the message only after the Written event for that write has arrived.
type Send struct {
	To   string
	Data []byte

	// All fields from here on are optional.
	//
	// Kind and Text label the message in the diagram of a run. For example, Kind may be "Vote", and Text
	// "asks for a vote in term 3". Kind also lets a partition drop just the "Vote" messages, say.
	Kind, Text string
	// Term is the sender's current Raft term, if the message tells the receiver that term. Leave it 0 otherwise.
	// For example, a pre-vote request carries a term that the sender has not entered yet.
	//
	// Setting Term lets the simulator check two rules of Raft:
	//   - A node must save its term to disk before it tells other nodes about it.
	//   - A node's term never decreases.
	//
	// To see what was saved, the simulator boots a throwaway copy of the node from the sender's disk, and reads
	// the copy's Status after one Tick.
	Term uint64
	// Vote is the candidate that the sender voted for in Term, if the message reveals that vote. For example,
	// Term 3 and Vote "n2" mean "in term 3, I voted for n2". The simulator checks the vote in the same way as
	// the term.
	Vote string
}

// A Write is a node's request to change some keys on its disk, all in one atomic step. Writes reach the disk in
// order, so a crash can lose only the most recent ones. Once the node has received the [Written] event for a
// write, that write survives every crash.
type Write struct {
	ID     uint64            // echoed in Written
	Put    map[string][]byte // keys to set
	Delete []string          // keys to delete, before Put is applied
}

// Reply answers a client's request. If neither Refused nor Unknown is set, the operation succeeded
// and Output is its result.
type Reply struct {
	ID     uint64 // ID of the Request
	Output history.Output
	// Refused, if not empty, says why the node rejected the operation, such as "not the leader". It promises
	// that the operation has not taken effect and never will. The client then tries the node named in the
	// Leader field, or another node if that field is empty.
	Refused string
	Leader  string
	// Unknown is the reason why the outcome is uncertain, such as "lost the leadership".
	Unknown string
}

// Status is a node's view of itself and the cluster. If a node does not know a field, it leaves that field empty.
type Status struct {
	Leader string // the presumed leader, possibly the node itself; empty if unknown
	Term   uint64
	Vote   string // the candidate that it voted for in Term
	// Commit is the index of the last committed entry. Indexes start at 1.
	Commit uint64
	// Members lists the IDs of the current voting members; nil if membership never changes.
	Members []string
	// These two fields report a change to the node's log. Log holds the entries from index First to the
	// end of the log. The entries before that index must be unchanged since the last report.
	//
	// To report the whole log, set First to 0 or 1. To report no change, leave Log nil.
	First uint64
	Log   []Entry
}

// Entry is a log entry.
type Entry struct {
	Term uint64
	Data []byte // the command, in the node's own encoding
}
