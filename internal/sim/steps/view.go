package steps

import (
	"fmt"
	"slices"
	"sort"

	"senkei/node/raft"
	"senkei/node/replica"
)

// view is a server's state between two steps. The Checker holds one view from before the current step, and one
// from after it. The helpers in this file repeat logic from package raft on purpose, so that a bug in the
// node cannot hide from the Checker.
type view struct {
	replica.Status
	replica.View
	base raft.SnapshotMeta // the snapshot that precedes the log, according to the server's disk writes
}

// electionState is the part of a server's state that elections change.
type electionState struct {
	role         raft.Role
	term         uint64
	vote, leader raft.ID
}

func (s electionState) String() string {
	return fmt.Sprintf("a %s in term %d (vote %q, leader %q)", s.role, s.term, s.vote, s.leader)
}

func (v *view) electionState() electionState { return electionState{v.Role, v.Term, v.Vote, v.Leader} }

// between returns the entries in the index range (after, upTo]. It omits indexes that are not in the log.
func (v *view) between(after, upTo uint64) []raft.Entry {
	after, upTo = max(after, v.base.Index), min(upTo, v.LastIndex)
	if upTo <= after {
		return nil
	}
	return v.Entries[after-v.base.Index : upTo-v.base.Index]
}

// termAt returns the term of an entry, or 0 if the log does not hold it.
func (v *view) termAt(index uint64) uint64 {
	switch {
	case index == v.base.Index:
		return v.base.Term
	case index < v.base.Index || index > v.LastIndex:
		return 0
	}
	return v.Entries[index-v.base.Index-1].Term
}

func (v *view) holds(index, term uint64) bool {
	return v.base.Index <= index && index <= v.LastIndex && v.termAt(index) == term
}

// isAheadOf reports whether the server's log is more up-to-date than a log whose last entry has this index and term
// (paper §5.4.1).
func (v *view) isAheadOf(index, term uint64) bool {
	own := v.termAt(v.LastIndex)
	if term != own {
		return term < own
	}
	return index < v.LastIndex
}

// lastPossibleMatch finds where to retry after a rejected Append (paper §5.3). The other server's log has an
// entry with the given index and term, and nothing after that entry matches v's log.
//
// It returns the index and term of the last entry in v's log that could still match. The term is 0 if that
// entry has been compacted.
func (v *view) lastPossibleMatch(index, term uint64) (uint64, uint64) {
	if index < v.base.Index || v.base.Term > term {
		return min(index, v.base.Index-1), 0
	}
	// Terms never decrease along a log. So if the other server has term 3 at index 10, its entries 1 to 10 all
	// have term 3 or lower, and none of our entries with term 4 or higher can match them. Skip those.
	held := v.between(0, index)
	index = v.base.Index + uint64(sort.Search(len(held), func(i int) bool { return held[i].Term > term }))
	return index, v.termAt(index)
}

// knowsCommit reports whether an entry of the current term is committed. Only then can a new leader be sure
// that its commit index is up to date.
func (v *view) knowsCommit() bool { return v.termAt(v.Commit) == v.Term }

// mayChange reports whether a leader may start a membership change (thesis §4.1).
func (v *view) mayChange() bool { return v.knowsCommit() && v.ConfigurationIndex <= v.Commit }

// mayCampaign reports whether the server may stand for election. To do so, the server must be a voter in its
// latest configuration, or in its latest committed configuration.
//
// The second case covers a server whose removal is not yet committed. Such a server may hold the only copy of the
// entry that removes it, so the cluster may need it as leader (thesis §4.2.2).
func (v *view) mayCampaign() bool {
	committed := &v.base.Configuration
	for _, e := range v.between(0, v.Commit) {
		if e.Configuration != nil {
			committed = e.Configuration
		}
	}
	return isVoter(&v.Configuration, v.ID) || isVoter(committed, v.ID)
}

// findMember returns the server with this ID in c, or nil. It deliberately duplicates
// raft.Configuration.Find, because package raft is the code under test.
func findMember(c *raft.Configuration, id raft.ID) *raft.Server {
	for i := range c.Servers {
		if c.Servers[i].ID == id {
			return &c.Servers[i]
		}
	}
	return nil
}

func isVoter(c *raft.Configuration, id raft.ID) bool {
	s := findMember(c, id)
	return s != nil && !s.Learner
}

// hasMajorityOf reports whether passes returns true for more than half of the voters in c.
func hasMajorityOf(c *raft.Configuration, passes func(raft.ID) bool) bool {
	return quorumValue(c, func(id raft.ID) uint64 {
		if passes(id) {
			return 1
		}
		return 0
	}) == 1
}

// quorumValue returns the highest value that a majority of the voters has reached.
func quorumValue(c *raft.Configuration, value func(raft.ID) uint64) uint64 {
	values := make([]uint64, 0, 8)
	for i := range c.Servers {
		if s := &c.Servers[i]; !s.Learner {
			values = append(values, value(s.ID))
		}
	}
	if len(values) == 0 {
		return 0
	}
	slices.Sort(values)
	return values[(len(values)-1)/2]
}

// entriesSize returns the size of the entries in bytes, as package raft counts it when it enforces size
// limits. The two overhead constants below must equal those that package raft uses.
func entriesSize(entries []raft.Entry) int {
	const entryBytes, serverBytes = 24, 64
	bytes := 0
	for i := range entries {
		bytes += entryBytes + len(entries[i].Data)
		if c := entries[i].Configuration; c != nil {
			bytes += serverBytes * len(c.Servers)
		}
	}
	return bytes
}
