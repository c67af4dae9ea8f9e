package explore

import (
	"bytes"
	"encoding/binary"
	"slices"

	"senkei/node/raft"
)

// This file encodes server states, messages and the record of past leaders and commits (safetyHistory) as bytes,
// so that the explorer can intern and hash them (see table.go).
//
// Every encoder takes a renaming, which is a permutation of the servers' names, such as swapping n1 and n2. The
// encoder writes the new names. Two states are equivalent if and only if one of them, after some renaming, has the
// same encoding as the other.
//
// Each encoding starts with a letter that identifies its kind, such as 'S' for a server. Without it, a server and
// a message could encode to the same bytes. The hash of a cluster could not tell them apart, because it just adds
// up the hashes of the parts.

// appendServer appends every part of a server's state that can affect its future behaviour. It omits the server's
// clock, whose value never matters to the explorer.
func (ex *explorer) appendServer(b []byte, s *server, r renaming) []byte {
	b = s.raft.AppendState(append(b, 'S'), r.name)
	b = appendHard(b, s.durable.hard, r)
	b = appendNumbers(b, uint64(s.durable.applied))
	b = appendEntries(b, s.durable.log)
	b = appendEntries(b, s.applied)
	for _, w := range s.writes {
		b = append(b, 'W')
		if w.hard != nil {
			b = appendHard(append(b, 'H'), *w.hard, r)
		}
		b = appendEntries(append(b, 'E'), w.entries)
		b = appendNumbers(b, uint64(w.applied))
		// Two states that differ only in the servers' names must get the same encoding. But the order of the
		// messages that wait for this write depends on those names, so sort the messages. That loses nothing,
		// because they are all sent together when the write finishes.
		var waiting [][]byte
		for _, m := range w.afterPersist {
			waiting = append(waiting, appendMessage(nil, ex.messages.items[m], r))
		}
		slices.SortFunc(waiting, bytes.Compare)
		b = append(b, bytes.Join(waiting, nil)...)
	}
	return b
}

func appendHistory(b []byte, p safetyHistory, r renaming) []byte {
	b = append(b, 'P', p.proposed)
	for _, leaders := range p.leaders {
		renamed := uint8(0)
		for i, to := range r {
			renamed |= leaders >> i & 1 << to
		}
		b = append(b, renamed)
	}
	for _, c := range p.committed {
		b = appendEntries(appendNumbers(b, c.commitTerm), []raft.Entry{c.Entry})
	}
	return b
}

// appendMessage appends an encoding of m to b. It includes only the fields that elections and replication
// use.
//
// If you add such a field to raft.Message, encode it here too. Otherwise the explorer treats two messages
// that differ only in that field as the same message.
func appendMessage(b []byte, m raft.Message, r renaming) []byte {
	refused := uint64(0)
	if m.Refused {
		refused = 1
	}
	b = appendName(appendName(append(b, 'M'), m.From, r), m.To, r)
	b = appendNumbers(b, uint64(m.Type), m.Term, m.Index, m.LogTerm, m.Commit, refused, m.Match)
	return appendEntries(b, m.Entries)
}

func appendHard(b []byte, h raft.HardState, r renaming) []byte {
	return appendName(appendNumbers(b, h.Term), h.Vote, r)
}

func appendEntries(b []byte, entries []raft.Entry) []byte {
	b = appendNumbers(b, uint64(len(entries)))
	for _, e := range entries {
		b = appendNumbers(b, e.Index, e.Term, uint64(e.Kind), uint64(len(e.Data)))
		b = append(b, e.Data...)
	}
	return b
}

func appendName(b []byte, id raft.ID, r renaming) []byte { return append(append(b, r.name(id)...), 0) }

func appendNumbers(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, n)
	}
	return b
}
