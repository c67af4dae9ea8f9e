package report

import (
	"slices"
	"time"

	"senkei/history"
)

// Trace is the messages between a simulated run's clients and nodes, and which part to show. familyOf lists the
// kinds of messages that the page knows.
type Trace struct {
	history.Trace
	// From and To bound the time to show. Where both are 0 that is everything. What is known of
	// the time before shows who leads, and who is down, when it begins.
	From, To time.Duration
	// Clients has the first process of the client that a process belongs to, where that is another.
	Clients map[history.Process]int
}

// Mark notes that a node broke an invariant.
func (t *Trace) Mark(n history.NodeID, at time.Duration, text string) {
	broken := history.TraceEvent{From: n, To: n, At: at, Kind: "violation", Text: text}
	t.Moments = append(slices.Clip(t.Moments), broken)
}

// party is a node or, where that is empty, a client. Each has a row in the diagram.
type party struct {
	node   history.NodeID
	client int
}

// party is who an event is from, or to: the node or, where that is empty, the client of the process.
func (t *Trace) party(n history.NodeID, p history.Process) party {
	if n != "" {
		return party{node: n}
	}
	client, ok := t.Clients[p]
	if !ok {
		client = int(p)
	}
	return party{client: client}
}

// shows reports whether a time lies in the time to show.
func (t *Trace) shows(at time.Duration) bool {
	return t.From == 0 && t.To == 0 || at >= t.From && at <= t.To
}

// name is what the page calls a party.
func (p party) name() string {
	if p.node != "" {
		return clip(string(p.node), nameRunes)
	}
	return history.ClientName(history.Process(p.client))
}

// A family is what a message is about; each has its colour.
type family uint8

const (
	otherFamily family = iota
	electionFamily
	replicationFamily
	clientFamily
)

// familyOf groups messages by kind. It knows Raft's messages, and the requests that clients and nodes send each
// other.
func familyOf(kind string) family {
	switch kind {
	case "PreVote", "PreVoteReply", "Vote", "VoteReply", "TimeoutNow":
		return electionFamily
	case "Append", "AppendReply", "Snapshot", "SnapshotReply":
		return replicationFamily
	case "request", "reply", "forward", "read index":
		return clientFamily
	default:
		return otherFamily
	}
}

// class is the family's style.
func (f family) class() string {
	return [...]string{"other", "election", "replication", "client"}[f]
}
