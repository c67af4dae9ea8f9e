package invariants

import (
	"cmp"
	"slices"

	"senkei/internal/sim/internal/rulebook"
	"senkei/node/raft"
)

// This file checks each new leader: it is the only leader of its term, a majority voted for it, and it holds
// all committed entries. campaigns.go checks the individual votes.

// I1, election safety: at most one server leads a term (paper §5.2 and Figure 3).
//
// A server counts as the leader of a term in any of three cases: its status says so, it sends a message that only
// leaders send, or its log is the first to hold an entry of that term.
var electionSafety = rulebook.ByID("I1")

// I3, leader completeness: once an entry is committed in a term, every leader of a higher term must already hold the
// entry when it is elected (paper §5.4 and Figure 3).
//
// The rule is checked whenever a new leader appears. It is also checked when an entry is committed, if a leader of a
// higher term has already appeared.
var leaderCompleteness = rulebook.ByID("I3")

// I18, election by majority: a leader has votes from a majority of the voters in its configuration. All these
// votes were given in the leader's term, and the leader's vote for itself is durable (paper §5.2 and Figure
// 2; thesis §4.2.1 on learners).
//
// A miscounted vote seldom leads to two leaders in one term, so election safety (I1) alone would usually miss
// it.
var majorityElection = rulebook.ByID("I18")

// ballot records that one server voted for another, or for itself, in a term.
type ballot struct {
	term     uint64
	from, to raft.ID
}

// checkVotes checks that a new leader has the votes of a majority.
func (ck *Checker) checkVotes(sv *server, term uint64) {
	var votes, voters int
	for _, s := range sv.log.latestConfig().configuration.Servers {
		if s.Learner {
			continue
		}
		voters++
		var voted bool
		if s.ID == sv.id {
			voted = sv.disk.DurableHard() == raft.HardState{Term: term, Vote: sv.id}
		} else {
			voted = slices.Contains(ck.ballots, ballot{term, s.ID, sv.id})
		}
		if voted {
			votes++
		}
	}
	if votes <= voters/2 {
		ck.fail(majorityElection, sv, "%s became leader of term %d with the votes of only %d of %d voters",
			sv.id, term, votes, voters)
	}
}

// leadership records the leader of a term.
type leadership struct {
	term uint64
	id   raft.ID
	// The index and term of the leader's last log entry when it was elected.
	last, lastTerm uint64
}

// recordLeader records that a server leads or led a term. "last" and lastTerm are the index and term of the
// server's last log entry when it was elected.
func (ck *Checker) recordLeader(sv *server, term, last, lastTerm uint64) {
	sv.ledTerm = term
	i, known := slices.BinarySearchFunc(ck.leaders, term, func(o leadership, term uint64) int {
		return cmp.Compare(o.term, term)
	})
	if known {
		if other := ck.leaders[i].id; other != sv.id {
			ck.fail(electionSafety, sv, "%s and %s both led term %d", other, sv.id, term)
		}
		return
	}
	elected := leadership{term, sv.id, last, lastTerm}
	ck.leaders = slices.Insert(ck.leaders, i, elected)
	// Check the new leader only against entries committed in lower terms. A leader can be elected late, if
	// its votes were delayed. By then a leader of a higher term may have committed more entries, and the late
	// leader need not hold those.
	for i := len(ck.termCommits) - 1; i >= 0; i-- {
		if ck.termCommits[i].term < term {
			ck.checkCompleteness(sv, elected, ck.termCommits[i].index, ck.termCommits[i].term)
			return
		}
	}
}

// termCommit is the highest index that the leader of a term has committed.
type termCommit struct{ term, index uint64 }

// recordTermCommit records the commit index that the leader of a term has reached.
func (ck *Checker) recordTermCommit(term, index uint64) {
	if n := len(ck.termCommits); n > 0 && ck.termCommits[n-1].term == term {
		ck.termCommits[n-1].index = index
		return
	}
	ck.termCommits = append(ck.termCommits, termCommit{term, index})
}

// checkCompleteness checks leader completeness (I3) for one leader and one committed entry. The leader o must
// have held the entry with this index and term when it was elected. The caller must ensure that the entry was
// committed in a term before o.term.
func (ck *Checker) checkCompleteness(sv *server, o leadership, index, term uint64) {
	held, long := ck.seen.termInLog(index, o.last, o.lastTerm)
	switch {
	case !long:
		ck.fail(leaderCompleteness, sv,
			"%s became leader of term %d without entry %d of term %d, which is committed: its log ended at entry %d",
			o.id, o.term, index, term, o.last)
	case held != term:
		ck.fail(leaderCompleteness, sv, "%s became leader of term %d without entry %d of term %d, which is committed: "+
			"its log had an entry of term %d there", o.id, o.term, index, term, held)
	}
}

// checkEarlierElections checks leader completeness (I3) for a newly committed entry. Leaders of higher terms
// may have been elected before this commit happened. Each of them must have held the entry at its election.
func (ck *Checker) checkEarlierElections(sv *server, index, term uint64) {
	for i := len(ck.leaders) - 1; i >= 0 && ck.leaders[i].term > term; i-- {
		ck.checkCompleteness(sv, ck.leaders[i], index, term)
	}
}
