package history

import "time"

// Trace records every message between the clients and nodes of a simulated run, and what happened
// to the nodes meanwhile. Times count from the beginning of the run, as in the history.
type Trace struct {
	Messages []TraceEvent // in the order in which they left
	// Moments are turns of events at one node, by At. They are few, and tell for long who leads.
	Moments []TraceEvent
	Dropped int // how many messages before these were not kept
}

// TraceEvent is a message between two nodes, or between a client and a node. A turn of events at
// one node is from that node to itself.
type TraceEvent struct {
	// From and To are nodes. Where one is empty it is the client's Process.
	From, To NodeID
	Process  Process
	At       time.Duration // when a message left
	Arrived  time.Duration // of a message; meaningless if Lost
	Lost     string        // why a message did not arrive; empty if it did
	// Kind is a message's kind ("Append", "VoteReply", "forward", "request", "reply", …) or a
	// moment's: a role ("leader", "candidate", "pre-candidate", "follower"), "crash", "power",
	// "restart", "pause", "resume", "commit", "fault", "note" or "violation". A violation marks
	// where an invariant of the nodes broke.
	Kind string
	Text string // the rest, such as "entries 12/3 to 14/3 after 11/3, commit 10"
}

// Moment reports whether it is a turn of events at one node.
func (e TraceEvent) Moment() bool { return e.From == e.To }
