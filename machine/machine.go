// Package machine says what a node is to the simulator: a state machine that takes events and
// answers what it wants done. A node of this form runs on virtual time, with a network, a disk and
// a clock that fail as a seed says, and its clients' history is judged. The reference node runs in
// the same simulator.
//
// A run of a node goes like this:
//
//  1. New makes it, from what its disk holds. At first that is nothing.
//  2. Step gives it one event at a time: a Tick every now and then, a Message of another node, the
//     Request of a client, a Written for each of its writes. It answers at once, and never blocks.
//  3. Whatever it answers happens after that: messages are sent, batches go to its disk, clients
//     get their replies. It sends and writes nothing in any other way.
//  4. When it is killed, or loses power, it is gone without a further event. Later New makes the
//     next one from what the disk holds then.
//
// The same events must lead to the same answers. So a node reads no clock but the time that comes
// with each event, draws nothing but from Start.Seed, starts no goroutine, keeps nothing in global
// variables, and lets no order of a map decide anything. The simulator runs some seeds twice and
// shows the first answer that differs.
//
// What a node keeps to itself stays its own: the simulator does not look into the bytes of messages
// and disks. A Status is optional. Of a node that tells it, the rules of Raft are judged, and faults
// can be aimed at its leader.
//
// Where to find what:
//
//	machine/machine.go          this interface; it imports only package history
//	harness/cluster/sim/own.go  drives such nodes
//	harness/simulation          runs plans on them: Options.Node
//	simtest/                    runs seeds of a Go node in `go test`
//	examples/                   nodes to copy from
package machine

import (
	"time"

	"senkei/history"
)

// New makes a node that begins to run, or runs again after a crash. A node that has a method
// Close() error is closed when it is gone: one that has a process of its own ends that there.
type New func(Start) Node

// Node is the code of one node.
type Node interface {
	// Step takes an event. now is the time on the node's own clock. That clock may run faster or
	// slower than other nodes' clocks, and a fault may make it jump. Its zero means nothing.
	Step(now time.Duration, e Event) Answer
}

// Start is what a node begins with.
type Start struct {
	ID      string
	Members []string // the IDs of all nodes, its own among them, in the same order for each; at first all are members
	Seed    uint64   // for its random numbers; another one in each life
	Now     time.Duration
	Disk    map[string][]byte // what its disk holds, which is the node's to change; empty at first
}

// Event is a Tick, a Message, a Request or a Written.
type Event interface{ event() }

// Tick says that time has passed. It comes every 20 ms of the node's clock.
type Tick struct{}

// Message is what another node has sent. Messages may be lost, come late, twice, or in another
// order.
type Message struct {
	From string
	Data []byte
}

// Request is an operation of a client. A node that never replies leaves it to give up.
type Request struct {
	ID uint64 // of no other request in this life
	// Input says what the client asks: F is what to do, such as history.Read, and Key with what.
	history.Input
}

// Functions that an administrator asks for, not a client. Each is a Request whose Key is a node's ID. The reply
// comes once the change is committed. A node also replies if there is nothing to change. Only the profile
// change-members has administrators.
const (
	Leave history.Func = "leave" // the node is no member any more, and goes on running
	Join  history.Func = "join"  // it is one again
)

// Written says that a Write is durable, and all those before it. There is one for each, in order.
type Written struct{ ID uint64 }

func (Tick) event()    {}
func (Message) event() {}
func (Request) event() {}
func (Written) event() {}

// Answer is what a node wants after an event. The zero Answer is nothing.
type Answer struct {
	Send  []Send
	Write []Write
	Reply []Reply
	// Status is how the node sees itself now, nil where nothing has changed. A node that tells it
	// does so in its first answer, and whenever it has changed.
	Status *Status
}

// Send sends a message to another node. It leaves at once: what must be on disk before, such as a
// vote, is written first and sent when the Written comes.
type Send struct {
	To   string
	Data []byte

	// The rest is optional. Kind and Text are for people, who see them in the diagram: "Vote" and
	// "asks for a vote in term 3". A fault may drop the messages of one Kind alone.
	Kind, Text string
	// Term and Vote are what the message says of its sender: that it has reached this term, and has
	// voted for this node in it. They are judged: they never go back, and must be on disk already. To
	// see that, the simulator makes another node from the disk, as a restart would, and compares the
	// Status of its first answer, to a Tick. A message that says nothing of the kind, as one that asks
	// for a pre-vote, leaves them empty.
	Term uint64
	Vote string
}

// Write writes a batch to the disk. All of it is there after a crash, or nothing. Batches are written
// one after the other, so a crash takes the latest first. What Written was told of stays in any case.
type Write struct {
	ID     uint64            // comes back with Written
	Put    map[string][]byte // new values of keys
	Delete []string          // keys that go, before the new ones come
}

// Reply answers a client. Where neither Refused nor Unknown is set, the operation was carried out, and
// Output is what came of it.
type Reply struct {
	ID     uint64 // of the Request
	Output history.Output
	// Refused says why the operation has had no effect and never will have any, such as "not the
	// leader". The client asks another node then, which is Leader if that is set.
	Refused string
	Leader  string
	// Unknown says why nobody can tell whether the operation has an effect, such as "lost the
	// leadership".
	Unknown string
}

// Status is how a node sees itself and the others. Fields that a node does not know stay empty.
type Status struct {
	Leader string // whom it takes for the leader, itself if it leads; empty while it knows none
	Term   uint64
	Vote   string // for whom it has voted in Term
	// Commit is up to which entry the log is committed, counted from 1.
	Commit uint64
	// Members are the IDs of those whose votes and copies count now, nil where members never change.
	Members []string
	// Log is the log from the entry First on, which is the whole one where that is 0 or 1. What was
	// told of the entries before it stays. A nil Log says that nothing has changed.
	First uint64
	Log   []Entry
}

// Entry is one of the log.
type Entry struct {
	Term uint64
	Data []byte // what it does, in the node's own words
}
