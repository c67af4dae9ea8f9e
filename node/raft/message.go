package raft

// This file defines the messages between servers (Figure 2 and Figure 13; thesis §3.10, §6.4 and §9.6). All
// message types share one flat struct, which is copied, stored and encoded as a whole. Each field's comment
// lists the message types that use the field. In messages of other types, the field is zero.

import "fmt"

// MessageType is one of the RPCs of the paper, or its reply. Requests and replies are
// one-way messages: any of them may be lost, delayed, repeated or reordered.
type MessageType uint8

const (
	// Append is the paper's AppendEntries request. An Append without entries is a heartbeat.
	Append MessageType = iota + 1
	// AppendReply answers Append.
	AppendReply
	// Vote is the paper's RequestVote request.
	Vote
	// VoteReply answers Vote.
	VoteReply
	// PreVote asks whether a Vote would be granted (thesis §9.6).
	PreVote
	// PreVoteReply answers PreVote.
	PreVoteReply
	// Snapshot is the paper's InstallSnapshot request (Figure 13). It carries one chunk of a snapshot.
	Snapshot
	// SnapshotReply requests the next chunk. The last chunk is instead answered with an AppendReply, once
	// the snapshot is installed.
	SnapshotReply
	// TimeoutNow makes a server campaign at once (thesis §3.10).
	TimeoutNow
)

// String returns the type's name.
func (t MessageType) String() string {
	switch t {
	case Append:
		return "Append"
	case AppendReply:
		return "AppendReply"
	case Vote:
		return "Vote"
	case VoteReply:
		return "VoteReply"
	case PreVote:
		return "PreVote"
	case PreVoteReply:
		return "PreVoteReply"
	case Snapshot:
		return "Snapshot"
	case SnapshotReply:
		return "SnapshotReply"
	case TimeoutNow:
		return "TimeoutNow"
	default:
		return fmt.Sprintf("MessageType(%d)", uint8(t))
	}
}

// Message is a message between two servers. Servers of different versions exchange messages during a rolling upgrade,
// so the CBOR field numbers and the values of MessageType must not change. Package replica encodes and decodes
// messages.
type Message struct {
	Type MessageType `cbor:"1,keyasint"`
	From ID          `cbor:"2,keyasint"`
	To   ID          `cbor:"3,keyasint"`
	// Term is the sender's current term. In a PreVote, and in a PreVoteReply that grants the pre-vote, it is instead
	// the term in which the candidate would campaign.
	Term uint64 `cbor:"4,keyasint"`

	// Index and LogTerm name an entry of the sender's log:
	//   - in an Append, the entry before Entries;
	//   - in a Vote and a PreVote, the last entry;
	//   - in an AppendReply that refuses, the last entry that both logs may still share.
	Index   uint64 `cbor:"5,keyasint,omitempty"`
	LogTerm uint64 `cbor:"6,keyasint,omitempty"`

	Entries []Entry `cbor:"7,keyasint,omitempty"` // Append: the entries to add; none in a heartbeat
	Commit  uint64  `cbor:"8,keyasint,omitempty"` // Append: the leader's commitIndex

	Refused bool `cbor:"9,keyasint,omitempty"` // in a reply: the request was refused
	// Match is used in an AppendReply, and has one of two meanings:
	//   - If Refused is false, the follower's log is durable and agrees with the leader's log up to this index.
	//   - If Refused is true, it repeats the Index field of the Append that was refused.
	Match uint64 `cbor:"10,keyasint,omitempty"`
	// Round lets a leader confirm that it still leads, so that it can answer reads (thesis §6.4; see
	// read.go). The leader puts the number of its latest confirmation round in each Append and Snapshot
	// message, and the follower echoes the number in its AppendReply.
	Round uint64 `cbor:"11,keyasint,omitempty"`

	// Transfer is set in a Vote if the leader itself asked for this election, to hand over its leadership.
	// Voters then consider the request even if they have heard from that leader recently (thesis §4.2.3).
	Transfer bool `cbor:"12,keyasint,omitempty"`

	// Meta, in a Snapshot or a SnapshotReply, identifies the snapshot.
	Meta *SnapshotMeta `cbor:"13,keyasint,omitempty"`
	// Chunk is a chunk's position in its snapshot, counting from 0. In a Snapshot it identifies the chunk that is
	// carried. In a SnapshotReply it identifies the chunk that is expected next.
	Chunk uint64 `cbor:"14,keyasint,omitempty"`
	// Data is the chunk's content in a Snapshot message. This package has no access to the state machine, so
	// the caller fills in the fields Data and Last before it sends the message. If the snapshot ends before this
	// chunk, the caller drops the message.
	Data []byte `cbor:"15,keyasint,omitempty"`
	Last bool   `cbor:"16,keyasint,omitempty"` // Snapshot: this is the last chunk
}

// Validate rejects messages that no server would send in any state. It checks only that the message is
// consistent in itself. For example, a snapshot message must have a Meta, entries must be consecutive, and no
// entry's term may exceed m.Term.
func (m Message) Validate() error {
	if (m.Type == Snapshot || m.Type == SnapshotReply) != (m.Meta != nil) {
		return fmt.Errorf("a %s with, or without, the name of a snapshot", m.Type)
	}
	if m.Meta != nil {
		if m.Meta.Index == 0 || m.Meta.Term > m.Term {
			return fmt.Errorf("a snapshot of index %d and term %d in term %d", m.Meta.Index, m.Meta.Term, m.Term)
		}
		return m.Meta.Configuration.Validate()
	}
	if m.Type == Append {
		return m.validateEntries()
	}
	return nil
}

// validateEntries checks that an Append's entries are consecutive and follow its Index and LogTerm.
func (m Message) validateEntries() error {
	term := m.LogTerm
	for i, e := range m.Entries {
		switch {
		case e.Index != m.Index+1+uint64(i):
			return fmt.Errorf("entry %d at position %d after entry %d", e.Index, i, m.Index)
		case e.Term < term || e.Term > m.Term:
			return fmt.Errorf("entry %d of term %d, after term %d and in term %d", e.Index, e.Term, term, m.Term)
		}
		if err := e.Validate(); err != nil {
			return err
		}
		term = e.Term
	}
	return nil
}
