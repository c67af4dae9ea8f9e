package invariants

import (
	"slices"

	"senkei/internal/sim/internal/rulebook"
	"senkei/node/raft"
	"senkei/node/replica"
)

// I10, one change at a time. The rule has three parts (thesis §4.1; Ongaro, "bug in single-server membership
// changes", raft-dev, 2015):
//
//   - Consecutive configurations differ in at most one voter, so that their majorities overlap.
//   - A leader appends a configuration only after the previous configuration and an entry of its own term have
//     both been committed.
//   - A server uses the latest configuration in its log, whether or not that configuration is committed.
var oneChange = rulebook.ByID("I10")

// configChange is a configuration that a leader has appended.
type configChange struct {
	index, term uint64
	before      uint64 // index of the previous configuration
}

// checkSingleChange checks that an appended configuration changes at most one voter.
func (ck *Checker) checkSingleChange(sv *server, index uint64, c *raft.Configuration) {
	before := sv.log.latestConfig()
	if n := countChangedVoters(before.configuration, *c); n > 1 {
		ck.fail(oneChange, sv, "%s changed %d voters at once, from (%v) at entry %d to (%v) at entry %d",
			sv.id, n, before.configuration, before.index, *c, index)
	}
}

// countChangedVoters counts the servers that are voters in exactly one of the two configurations.
func countChangedVoters(a, b raft.Configuration) int {
	n := 0
	for _, s := range slices.Concat(a.Servers, b.Servers) {
		if !s.Learner && a.Voter(s.ID) != b.Voter(s.ID) {
			n++
		}
	}
	return n
}

// checkChanges checks each configuration that the leader appended in this step. Two things must have been
// committed first: the previous configuration, and an entry of the leader's term.
//
// The Checker cannot see the order of events within a step. It gives the leader the benefit of the doubt, and
// counts anything committed in this step as committed first.
func (ck *Checker) checkChanges(sv *server) {
	for _, c := range sv.changes {
		switch term := ck.chain.entries[sv.commit].term; {
		case c.before > sv.commit:
			ck.fail(oneChange, sv,
				"%s began a change of the members at entry %d before the one at entry %d was committed",
				sv.id, c.index, c.before)
		case term < c.term:
			ck.fail(oneChange, sv,
				"%s began a change of the members at entry %d before an entry of its term %d was committed",
				sv.id, c.index, c.term)
		}
	}
}

// checkConfiguration checks that a server uses the latest configuration in its log.
func (ck *Checker) checkConfiguration(sv *server, s *replica.Status) {
	if want := sv.log.latestConfig().index; s.ConfigurationIndex != want {
		ck.fail(oneChange, sv, "%s uses the members of entry %d, but the latest in its log are those of entry %d",
			sv.id, s.ConfigurationIndex, want)
	}
}

// sameServers reports whether two configurations are equal.
func sameServers(a, b raft.Configuration) bool { return slices.Equal(a.Servers, b.Servers) }
