package invariants

import (
	"senkei/internal/sim/internal/rulebook"
	"senkei/node/raft"
	"senkei/node/replica"
)

// I9, commitment by majority: only a leader may commit new entries. The last entry that it commits must be from
// its own term, and durable on a majority of its voters (paper §5.3, §5.4.2 and Figure 8; thesis §4.1, and
// §4.2.1 on learners). A voter that has crashed still counts, because its disk keeps the entry.
var majorityCommit = rulebook.ByID("I9")

// checkNewCommit checks a commit index that no server has reached before.
func (ck *Checker) checkNewCommit(sv *server, s *replica.Status) {
	index := s.Commit
	term, _ := sv.log.term(index)
	led := sv.role == raft.Leader
	// Only a leader may commit a new index, and only once a majority of the voters holds the entry.
	//
	// One situation deliberately has no case below: a leader that commits and steps down in the same step. We
	// cannot tell which voters that leader counted, so we skip the majority check.
	switch {
	case s.Role == raft.Leader && term != s.Term:
		ck.fail(majorityCommit, sv,
			"%s, the leader of term %d, committed entry %d of the earlier term %d by counting copies",
			sv.id, s.Term, index, term)
	case s.Role == raft.Leader:
		ck.checkMajority(sv, index, term)
	case !led:
		ck.fail(majorityCommit, sv, "%s committed entry %d, but leaders had committed only entries up to %d",
			sv.id, index, ck.chain.last())
	}
	ck.recordTermCommit(term, index)
	ck.checkEarlierElections(sv, index, term)
}

// checkMajority checks that the newly committed entry with this index and term is durable on a majority of
// the voters.
//
// The leader may have changed its configuration during the step. A majority of any configuration that it
// could have used will do.
func (ck *Checker) checkMajority(sv *server, index, term uint64) {
	var held, voters int
	points := sv.log.configs
	for i := range points {
		// The leader cannot have counted the voters of an outdated configuration, so skip those. A configuration
		// is outdated if the next one was already in the leader's log before this step, or is not later in the log
		// than the entry being committed.
		if i+1 < len(points) {
			next := points[i+1].index
			leaderAlreadyHadNext := next <= sv.configIndex
			entryFallsUnderNext := next <= index
			if leaderAlreadyHadNext || entryFallsUnderNext {
				continue
			}
		}
		held, voters = ck.countReplicas(points[i].configuration, index, term)
		if held > voters/2 {
			return
		}
	}
	ck.fail(majorityCommit, sv, "%s committed entry %d of term %d when only %d of %d voters had it on disk",
		sv.id, index, term, held, voters)
}

// countReplicas returns the number of voters that have an entry on disk, and the total number of voters.
func (ck *Checker) countReplicas(c raft.Configuration, index, term uint64) (held, voters int) {
	for _, s := range c.Servers {
		if s.Learner {
			continue
		}
		voters++
		if sv := ck.find(s.ID); sv != nil && sv.holds(index, term) {
			held++
		}
	}
	return held, voters
}

// holds reports whether the entry with this index and term is on the server's disk. If the disk was wiped, it
// reports whether the server had acknowledged that entry, or any entry in a later term, before the wipe.
func (sv *server) holds(index, term uint64) bool {
	if sv.disk == nil {
		// This server's disk has been wiped. If the server acknowledged the entry before that, the leader is
		// right to count it towards a majority, even though the server no longer has the entry. That is safe
		// because a wiped server never returns, so it can never vote for a candidate that lacks the entry.
		if sv.promised.ackedIn != term {
			return sv.promised.ackedIn > term
		}
		return sv.promised.acked >= index
	}
	t, ok := sv.disk.DurableTerm(index)
	return ok && t == term
}
