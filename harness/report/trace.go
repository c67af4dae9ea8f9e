package report

import (
	"senkei/harness/record"
	"senkei/history"
)

// party is a sender or receiver of messages, and has one row in the diagram. A party is either a node or a
// client. For a client, the node field is empty.
type party struct {
	node   history.NodeID
	client int
}

// partyOf returns the sender or receiver that a trace event refers to. That is node n, or, if n is empty, the
// client that runs process p.
func partyOf(t *record.Trace, n history.NodeID, p history.Process) party {
	if n != "" {
		return party{node: n}
	}
	client, ok := t.Clients[p]
	if !ok {
		client = int(p)
	}
	return party{client: client}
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
