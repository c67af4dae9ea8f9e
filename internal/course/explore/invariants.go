package explore

import (
	"bytes"
	"fmt"
	"math/bits"

	"senkei/node/raft"
)

// view is a state of the whole cluster, in the form that the invariants inspect. It points directly to each
// server's state, whereas the compact clusterState type holds only indices into tables.
type view struct {
	servers []*server
	history *safetyHistory
}

// invariants lists the properties that must hold in every state of the cluster (Figure 3 of the Raft paper).
// Each check function returns a description of the violation, or "" if the property holds.
var invariants = []struct {
	name  string
	check func(view) string
}{
	{"I1, election safety (§5.2)", electionSafety},
	{"I2, log matching (§5.3)", logMatching},
	{"I3, leader completeness (§5.4)", leaderCompleteness},
	{"I4, state machine safety (§5.4.3)", stateMachineSafety},
}

// check tests w against each invariant in turn. It returns the name of the first violated invariant and a
// description of the violation. If all invariants hold, both results are empty.
func (ex *explorer) check(w *clusterState) (name, text string) {
	ex.view.history = &ex.histories.items[w.history]
	for i := range ex.names {
		ex.view.servers[i] = ex.servers.items[w.server[i]]
	}
	for _, invariant := range invariants {
		if text := invariant.check(ex.view); text != "" {
			return invariant.name, text
		}
	}
	return "", ""
}

// electionSafety checks that at most one server ever leads any given term.
func electionSafety(v view) string {
	for term, leaders := range v.history.leaders {
		if leaders&(leaders-1) != 0 {
			first, second := bits.TrailingZeros8(leaders), bits.TrailingZeros8(leaders&(leaders-1))
			return fmt.Sprintf("%s and %s both led term %d", allNames[first], allNames[second], term)
		}
	}
	return ""
}

// logMatching checks that terms never decrease along a log. It also checks that two logs with the same term at some
// index are identical up to that index.
func logMatching(v view) string {
	for i, s := range v.servers {
		for k := 1; k < len(s.log); k++ {
			if s.log[k].Term < s.log[k-1].Term {
				return fmt.Sprintf("the terms in the log of %s fall at index %d", s.id, k+1)
			}
		}
		for _, other := range v.servers[i+1:] {
			k := min(len(s.log), len(other.log)) - 1
			for k >= 0 && s.log[k].Term != other.log[k].Term {
				k--
			}
			for j := range k + 1 {
				if !sameEntry(s.log[j], other.log[j]) {
					return fmt.Sprintf("%s and %s both have the entry %d/%d, but differ at index %d",
						s.id, other.id, k+1, s.log[k].Term, j+1)
				}
			}
		}
	}
	return ""
}

// leaderCompleteness checks that each leader has every entry that was committed in the leader's term or
// earlier.
func leaderCompleteness(v view) string {
	for _, s := range v.servers {
		if s.raft.Role() != raft.Leader {
			continue
		}
		for i, c := range v.history.committed {
			if c.commitTerm <= s.raft.Term() && (i >= len(s.log) || !sameEntry(s.log[i], c.Entry)) {
				return fmt.Sprintf("%s leads term %d without the entry %d/%d, which was committed in term %d",
					s.id, s.raft.Term(), c.Index, c.Term, c.commitTerm)
			}
		}
	}
	return ""
}

// stateMachineSafety checks that no two servers ever commit or apply different entries at the same index.
func stateMachineSafety(v view) string {
	for _, s := range v.servers {
		for i, e := range s.log[:s.raft.Commit()] {
			if c := v.history.committed[i]; !sameEntry(e, c.Entry) {
				return fmt.Sprintf("%s takes the entry %d/%d for committed, but %d/%d was", s.id, e.Index, e.Term,
					c.Index, c.Term)
			}
		}
		for i, e := range s.applied {
			if i >= len(v.history.committed) || !sameEntry(e, v.history.committed[i].Entry) {
				return fmt.Sprintf("%s has applied the entry %d/%d, which was not what was committed", s.id, e.Index,
					e.Term)
			}
		}
	}
	return ""
}

func sameEntry(a, b raft.Entry) bool {
	return a.Index == b.Index && a.Term == b.Term && a.Kind == b.Kind && bytes.Equal(a.Data, b.Data)
}
