package explore

import (
	"slices"

	"senkei/node/raft"
)

// safetyHistory records past events that the safety invariants need but that servers forget: each term's
// leaders, and the committed entries. As with ghost variables in a proof, the servers never see this record.
type safetyHistory struct {
	leaders   [TermsMax + 2]uint8 // by term: a bit for each server that has led it
	committed []committedEntry    // the entry first committed at each index, on any server
	proposed  uint8               // how many entries clients have proposed
}

// committedEntry is a committed log entry, together with the term in which it was committed.
type committedEntry struct {
	raft.Entry
	commitTerm uint64 // the term of the leader that first committed the entry
}

// observe updates the record of who led each term, which entries were committed, and how many proposals were made,
// after server s has made move m. The invariants check the servers against this record.
//
// Records are immutable and shared between cluster states, so a state refers to its record by an ID in
// ex.histories. observe takes the ID of the old record, and returns the ID of the updated one.
func (ex *explorer) observe(oldID uint32, m move, s *server) uint32 {
	old := &ex.histories.items[oldID]
	leads := s.raft.Role() == raft.Leader && old.leaders[s.raft.Term()]>>m.server&1 == 0
	commits := int(s.raft.Commit()) > len(old.committed)
	if !leads && !commits && m.kind != propose {
		return oldID
	}
	p := *old
	if m.kind == propose {
		p.proposed++
	}
	if leads {
		p.leaders[s.raft.Term()] |= 1 << m.server
	}
	if commits {
		p.committed = slices.Clip(p.committed)
		for _, e := range s.log[len(p.committed):s.raft.Commit()] {
			p.committed = append(p.committed, committedEntry{e, s.raft.Term()})
		}
	}
	return ex.internHistory(p)
}

// internHistory returns a small ID for p, a record of past leaders and commits. Equal records get the same ID, and
// share one copy in the table ex.histories.
func (ex *explorer) internHistory(p safetyHistory) uint32 {
	return ex.histories.intern(p, ex.renamings, func(b []byte, r renaming) []byte { return appendHistory(b, p, r) })
}
