package history

import "time"

// Trace records every message between the clients and nodes of a simulated run, and what happened
// to the nodes meanwhile. Times count from the beginning of the run, as in the history.
type Trace struct {
	Messages []TraceEvent // in sending order
	// Moments holds the events that happen on a single node, such as a crash or a change of role, in time
	// order. Such events are much rarer than messages. This list can therefore cover a long period, and show
	// which node was the leader at each time.
	Moments []TraceEvent
	Dropped int // number of earlier messages that were discarded
}

// TraceEvent is either a message or a moment. A message travels between two nodes, or between a client and a
// node. A moment is an event on a single node, such as a crash. For a moment, From == To.
type TraceEvent struct {
	// The sender and the receiver. An empty NodeID stands for a client, which the Process field identifies.
	From, To NodeID
	Process  Process
	At       time.Duration // when the message was sent
	Arrived  time.Duration // when the message arrived; meaningless if it was lost
	Lost     string        // why a message did not arrive; empty if it did
	// Kind classifies the event. For a message, it is "Append", "VoteReply", "forward", "request", "reply" or
	// the like.
	//
	// For an event on a single node, it is either the node's new role ("leader", "candidate", "pre-candidate",
	// "follower") or one of "crash", "power", "restart", "pause", "resume", "commit", "fault", "note" and
	// "violation". A violation marks the point at which the nodes broke an invariant.
	Kind string
	Text string // details, such as "entries 12/3 to 14/3 after 11/3, commit 10"
}

// Moment reports whether e is a node-local event rather than a message.
func (e TraceEvent) Moment() bool { return e.From == e.To }
