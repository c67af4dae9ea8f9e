package liveness

import (
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/record/polling"
	"senkei/history"
)

// This file checks the conditions "commits: some" and "commits: none", which a user can attach to a step of a
// fault schedule. They say whether the store should be able to commit writes during that step.

const (
	// gracePeriod is the time that nodes and clients have to react to a fault. During this period, requests in flight
	// may complete, and a leader without a majority may step down.
	gracePeriod = 2 * time.Second
	// answersMin is how many replies to status polls a check needs within an interval. With fewer, the polls
	// are too sparse to judge the interval by.
	answersMin = 5
)

// checkCommits checks whether the store committed writes during the window, as e expects. If e expects
// "some", a write must be acknowledged. If e expects "none", no write may be acknowledged and no commit index
// may advance.
//
// The start of the window is ignored, for the length of gracePeriod.
func (e expectation) checkCommits(seen runData, window history.FaultInterval) checker.Verdict {
	from, to := window.Start+gracePeriod, window.End
	if e.Is == "none" {
		from = seen.afterGrace(window.Start)
	}
	answers := seen.answersBetween(from, to)
	op, acknowledged := seen.firstWrite(from, to)
	moved, growing := findCommitAdvance(answers)

	// A silent client program casts doubt only on the verdict that writes failed when they should not have.
	doubt := UnclearWrite(seen.keys, from, to)
	if e.Is == "some" && !acknowledged {
		failure := missedStep(Expectation, from, to)
		failure.Lasted = seen.outageEnd(from)
		doubt = seen.evidence.Exemption(failure)
	}

	switch {
	case e.Is == "some" && acknowledged:
		return met("%s's %s succeeded at %s", op.ClientName(), op.In.F, formatTime(op.End))
	case e.Is == "none" && acknowledged:
		return violated("no write was expected to succeed; %s's %s, begun at %s, succeeded at %s",
			op.ClientName(), op.In.F, formatTime(op.Start), formatTime(op.End))
	case e.Is == "none" && growing:
		return violated("nothing was expected to be committed; the commit index of %s rose to %d at %s",
			moved.Node, moved.Commit, formatTime(moved.ReceivedAt))
	case len(answers) < answersMin:
		return seen.tooFewAnswers(from, to)
	case !seen.writeAttempted(from, to):
		return unknown("no client tried to write between %s and %s", formatTime(from), formatTime(to))
	case doubt != "":
		return unknown("%s", doubt)
	case e.Is == "some":
		return violated("writes were expected to succeed; none did between %s and %s", formatTime(from), formatTime(to))
	case !reportsLogs(answers):
		return unknown("the nodes do not say what they committed")
	default:
		return met("from %s to %s no write succeeded, and no commit index moved", formatTime(from), formatTime(to))
	}
}

// findCommitAdvance looks through the replies to status polls for a node whose commit index rose. It returns
// the first reply that shows such a rise, or false if there is none.
func findCommitAdvance(answers []polling.Observation) (polling.Observation, bool) {
	commits := map[history.NodeID]uint64{}
	for _, o := range answers {
		if held, known := commits[o.Node]; known && o.Commit > held {
			return o, true
		}
		commits[o.Node] = max(commits[o.Node], o.Commit)
	}
	return polling.Observation{}, false
}

// reportsLogs reports whether any of the replies to status polls includes a commit index or a last log index.
func reportsLogs(answers []polling.Observation) bool {
	return slices.ContainsFunc(answers, func(o polling.Observation) bool { return o.Commit > 0 || o.Last > 0 })
}
