package invariants

import (
	"senkei/internal/sim/internal/rulebook"
	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file follows each server's commit index and applied index, through steps and restarts. It also checks
// that the log and the number of open requests stay within their bounds.

// I7, monotone progress: while a server runs, its commit index and its applied index never decrease. The applied index
// never exceeds the commit index. Entries are applied one by one, in order (paper Figure 2, "commitIndex",
// "lastApplied" and "All Servers").
//
// The applied state need not be durable, so a server may restart with an older state. However, that must be a state
// that the server really had earlier.
var monotoneProgress = rulebook.ByID("I7")

// D15, size limits. The rule has three parts:
//
//   - A server compacts its log, so that the log holds only a bounded number of applied entries (paper §7).
//   - A server has at most Bounds.Open open requests.
//   - A leader accepts no command while its uncommitted entries exceed Bounds.UncommittedBytes.
var boundedGrowth = rulebook.ByID("D15")

// maxLogGrowthFactor limits the applied entries in a log to this multiple of Config.SnapshotMargin. It does not apply
// to a leader that has sent a snapshot, and keeps entries for its receiver. Package steps checks that bound.
const maxLogGrowthFactor = 16

// checkCommit checks a server's commit index after a step.
func (ck *Checker) checkCommit(sv *server, s *replica.Status) {
	switch {
	case s.Commit < sv.commit:
		ck.fail(monotoneProgress, sv, "%s moved its commit index back from %d to %d", sv.id, sv.commit, s.Commit)
	case s.Commit > sv.log.last():
		ck.fail(monotoneProgress, sv, "%s committed entry %d, but its log ends at entry %d",
			sv.id, s.Commit, sv.log.last())
	case s.Commit > sv.commit:
		if s.Commit > ck.chain.last() {
			ck.checkNewCommit(sv, s)
		}
		ck.advanceCommit(sv, s.Commit)
	}
	ck.checkChanges(sv)
}

// checkApply checks that a server applies each entry in order, and only after committing it. It also checks
// that no command is executed twice. c is the state change that results from the entry.
func (ck *Checker) checkApply(sv *server, c *kv.Change) {
	switch {
	case c.Applied != sv.applied+1:
		ck.fail(monotoneProgress, sv, "%s applied entry %d when entry %d was next", sv.id, c.Applied, sv.applied+1)
	case c.Applied > sv.commit:
		ck.fail(monotoneProgress, sv, "%s applied entry %d before it was committed; its commit index was %d",
			sv.id, c.Applied, sv.commit)
	default:
		sv.applied = c.Applied
		ck.checkExactlyOnce(sv, c)
	}
}

// checkApplied checks that a server reports its applied index truthfully. For example, a status that says "applied
// up to entry 7" requires that the last change written to the state on disk came from entry 7.
func (ck *Checker) checkApplied(sv *server, s *replica.Status) {
	if s.Applied != sv.applied {
		ck.fail(monotoneProgress, sv,
			"%s says that it applied entry %d, but it wrote only changes up to entry %d to disk",
			sv.id, s.Applied, sv.applied)
	}
	sv.maxApplied = max(sv.maxApplied, sv.applied)
}

// recoverState checks the state machine that a server found on its disk at startup. It then resets the
// ledger's record of the server's commit index and applied index, to match the recovered state.
func (ck *Checker) recoverState(sv *server, found *replica.Disk) {
	applied := found.State.Applied
	neverApplied := sv.incarnations > 1 && applied > sv.maxApplied
	switch {
	case applied < sv.log.base || applied > sv.log.last():
		ck.fail(monotoneProgress, sv,
			"%s restarted with a state at entry %d, which does not fit its log from entry %d to %d",
			sv.id, applied, sv.log.base, sv.log.last())
	case applied > ck.chain.last() || neverApplied:
		ck.fail(monotoneProgress, sv, "%s restarted with a state at entry %d, but had never applied more than entry %d",
			sv.id, applied, sv.maxApplied)
	default:
		sv.commit, sv.applied = sv.log.base, applied
		ck.advanceCommit(sv, applied)
		sv.maxApplied = max(sv.maxApplied, applied)
	}
}

// checkGrowth checks a server's uncommitted bytes, log length and open requests against their bounds.
func (ck *Checker) checkGrowth(sv *server, s *replica.Status) {
	if sv.lastProposal > s.Commit && s.Role == raft.Leader {
		waited := 0
		for index := s.Commit + 1; index < sv.lastProposal; index++ {
			if term, held := sv.log.term(index); held {
				waited += len(ck.seen.find(index, term).Data)
			}
		}
		if waited > ck.bounds.UncommittedBytes {
			ck.recordDesignDifference(boundedGrowth, sv,
				"%s took entry %d while %d bytes before it were not committed; the limit is %d",
				sv.id, sv.lastProposal, waited, ck.bounds.UncommittedBytes)
		}
	}
	kept := s.Applied + 1 - s.FirstIndex
	maySpare := s.Role == raft.Leader && sv.sentSnapshot > 0
	if !maySpare && s.Applied >= s.FirstIndex && kept > maxLogGrowthFactor*ck.margin {
		ck.recordDesignDifference(boundedGrowth, sv, "%s keeps %d applied entries in its log, more than the limit of %d",
			sv.id, kept, maxLogGrowthFactor*ck.margin)
	}
	if s.Open > ck.bounds.Open {
		ck.recordDesignDifference(boundedGrowth, sv, "%s has %d open requests, more than the limit of %d",
			sv.id, s.Open, ck.bounds.Open)
	}
}
