package report

import (
	"slices"
	"time"

	"senkei/history"
)

// Trace holds the messages between a run's clients and nodes, and the time range to show. For the kinds of
// message that the page recognizes, see the familyOf function.
//
// A run directory stores a Trace as trace.json, so its fields must not be renamed.
type Trace struct {
	history.Trace
	// The time range to show. If both ends are 0, the whole trace is shown.
	//
	// Events before the range are not drawn. They are still used to work out which nodes are leading or down
	// when the range begins.
	From, To time.Duration
	// Clients groups processes by client. If a client starts as process 2, and continues as process 7 after
	// an unknown outcome, both 2 and 7 map to 2. A process that is not in the map is a client of its own.
	Clients map[history.Process]int
	// Services lists the senders and receivers that are neither nodes nor clients. The diagram shows them
	// after the nodes.
	Services []history.NodeID `json:",omitempty"`
	// Opening is true if the trace shows how a run began, and does not lead up to anything. The diagram then opens at
	// its first messages instead of its last.
	Opening bool `json:",omitempty"`
}

// violationMoment is the kind of the event that [Trace.Mark] adds.
const violationMoment = "violation"

// Mark notes that a node broke an invariant.
func (t *Trace) Mark(n history.NodeID, at time.Duration, text string) {
	broken := history.TraceEvent{From: n, To: n, At: at, Kind: violationMoment, Text: text}
	t.Moments = append(slices.Clip(t.Moments), broken)
}

// markedNode returns the node that was passed to [Trace.Mark], or "". t may be nil.
func (t *Trace) markedNode() history.NodeID {
	if t == nil {
		return ""
	}
	for _, m := range slices.Backward(t.Moments) {
		if m.Kind == violationMoment {
			return m.From
		}
	}
	return ""
}

// party is a sender or receiver of messages, and has one row in the diagram. A party is either a node or a
// client. For a client, the node field is empty.
type party struct {
	node   history.NodeID
	client int
}

// party returns the sender or receiver that a trace event refers to. That is node n, or, if n is empty, the
// client that runs process p.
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

// shows reports whether the given time lies between t.From and t.To. If both are 0, it returns true for every time.
func (t *Trace) shows(at time.Duration) bool {
	if t.From == 0 && t.To == 0 {
		return true
	}
	return at >= t.From && at <= t.To
}

// name returns the party's display name.
func (p party) name() string {
	if p.node != "" {
		return clip(string(p.node), nameRunes)
	}
	return history.ClientName(history.Process(p.client))
}

// A family is a category of messages. Each family has its own colour. The order of the constants must match FAMILIES in
// assets/trace.js.
type family uint8

const (
	otherFamily family = iota
	electionFamily
	replicationFamily
	clientFamily
)

// familyOf returns the family of a kind of message: election, replication or client traffic. A kind that it
// does not recognize, such as a message of a protocol other than Raft, belongs to otherFamily.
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

// class returns the family's CSS class.
func (f family) class() string {
	return [...]string{"other", "election", "replication", "client"}[f]
}
