package liveness

import (
	"fmt"
	"slices"
	"time"

	"senkei/checker"
	"senkei/checker/election"
	"senkei/harness/record/polling"
	"senkei/history"
)

// A step of a fault schedule can expect a new leader ("new"), no leader ("none") or exactly one leader
// ("one"). This file checks that expectation. It uses two terms:
//   - A window is the interval to check, usually the time while the step's fault is in force. See
//     expectation.windows.
//   - The grace period is the start of a window, when the nodes may still be reacting. See gracePeriod.

// checkLeader checks an expectation about leadership within the window.
func (e expectation) checkLeader(seen runData, window history.FaultInterval) checker.Verdict {
	switch e.Is {
	case "new":
		return e.checkNewLeader(seen, window)
	case "none":
		return e.checkNoLeader(seen, window)
	default:
		return e.checkOneLeader(seen, window)
	}
}

// electionMin is a lower bound on the time that an election takes: no store has a shorter election timeout.
// If a node is seen leading less than electionMin after a fault began, it must have been elected before the
// fault.
const electionMin = 100 * time.Millisecond

// checkNewLeader checks that the node that led before the fault is replaced by another node, which leads in a
// higher term.
func (e expectation) checkNewLeader(seen runData, window history.FaultInterval) checker.Verdict {
	begun, led := seen.injectionStart(window)
	before, found := latestLeader(seen.answersBetween(0, begun+electionMin))
	if !found {
		return unknown("no node was seen leading before the fault")
	}
	next, elected := firstLeaderAbove(seen.answersBetween(begun, window.End), before.Term)
	switch {
	case elected && next.Node == before.Node:
		return violated("a new leader in place of %s was expected; %s led again%s at %s",
			before.Node, next.Node, inTerm(next), formatTime(next.ReceivedAt))
	case elected:
		return met("%s led%s; %s led%s after %s",
			before.Node, inTerm(before), next.Node, inTerm(next), formatDelay(next.ReceivedAt-begun))
	case !seen.observedUntil(window.End):
		return unknown("the run ended before %s", formatTime(window.End))
	case led != "" && led != before.Node:
		return unknown("%s had taken the lead from %s%s just before the fault began",
			before.Node, led, inTerm(before))
	default:
		return seen.unlessExempt(missedStep(Election, window.Start, window.End), violated(
			"a new leader after %s was expected between %s and %s; none was seen",
			before.Node, formatTime(window.Start), formatTime(window.End)))
	}
}

// checkNoLeader checks that no node claims leadership after the grace period.
func (e expectation) checkNoLeader(seen runData, window history.FaultInterval) checker.Verdict {
	from := seen.afterGrace(window.Start)
	answers := seen.answersBetween(from, window.End)
	if len(answers) < answersMin {
		return seen.tooFewAnswers(from, window.End)
	}
	if o, found := firstLeaderAbove(answers, 0); found {
		return violated("no leader was expected; %s led%s at %s", o.Node, inTerm(o), formatTime(o.ReceivedAt))
	}
	return met("no node led from %s to %s", formatTime(from), formatTime(window.End))
}

// checkOneLeader checks that the cluster has exactly one leader during the window. No term may have two
// leaders, and the cluster may not be leaderless for longer than gracePeriod at a time.
//
// The first gracePeriod of the window is not checked, because the nodes may still be reacting to the fault.
func (e expectation) checkOneLeader(seen runData, window history.FaultInterval) checker.Verdict {
	from := seen.afterGrace(window.Start)
	answers := seen.answersBetween(from, window.End)
	if len(answers) < answersMin {
		return seen.tooFewAnswers(from, window.End)
	}

	// A missed expectation is a violation in any store, so only the leaders' own answers count, and no term that may lag.
	// Only the answers before the window may show which of two leaders is the new one.
	var polls []election.Poll
	for _, o := range seen.answersBetween(0, window.End) {
		polls = append(polls, election.Poll{Node: o.Node, SentAt: o.SentAt, ReceivedAt: o.ReceivedAt, IsLeader: o.IsLeader, Term: o.Term})
	}
	polls = slices.DeleteFunc(election.WithoutLaggingTerms(polls), func(o election.Poll) bool { return o.SentAt < from })
	if shared, found := election.FindSharedTerm(polls, 1); found {
		isSecond := func(o polling.Observation) bool {
			return o.Node == shared.Second.Node && o.SentAt == shared.Second.SentAt
		}
		second := answers[slices.IndexFunc(answers, isSecond)]
		return violated("one leader was expected; %s and %s both led%s, at %s",
			shared.First.Node, second.Node, inTerm(second), formatTime(second.ReceivedAt))
	}

	// No gap is known to have lasted beyond the last poll.
	end := min(window.End, seen.observations[len(seen.observations)-1].ReceivedAt)
	var gaps []history.Period
	latest := from
	for _, o := range answers {
		if o.IsLeader {
			gaps, latest = append(gaps, history.Period{From: latest, To: o.ReceivedAt}), o.ReceivedAt
		}
	}
	gaps = append(gaps, history.Period{From: latest, To: end})

	leaderless := func(gap history.Period) checker.Verdict {
		return violated("a leader was expected all the time; no node led between %s and %s",
			formatTime(gap.From), formatTime(gap.To))
	}
	if v, isTooLong := seen.checkGaps(Election, gaps, leaderless); isTooLong {
		return v
	}
	if window.End-end > gracePeriod {
		return unknown("the run ended before %s", formatTime(window.End))
	}

	// A window that is no longer than the allowed gap would otherwise pass without any leader.
	if latest == from {
		return seen.unlessExempt(missedStep(Election, from, end), leaderless(gaps[0]))
	}
	newest, _ := latestLeader(answers)
	return met("%s led%s, and no two nodes led in one term", newest.Node, inTerm(newest))
}

// tooFewAnswers returns an Unknown verdict for an interval in which the nodes answered too few status polls.
// The verdict tells the user how to fix the fault schedule.
func (r runData) tooFewAnswers(from, to time.Duration) checker.Verdict {
	answers := len(r.answersBetween(from, to))
	polled := slices.ContainsFunc(r.observations, func(o polling.Observation) bool {
		return o.SentAt >= from && o.ReceivedAt <= to
	})
	if polled && answers == 0 {
		return unknown("no node answered between %s and %s: leave at least one node running",
			formatTime(from), formatTime(to))
	}
	return unknown("the nodes answered only %d times between %s and %s, too few to check: make the step longer",
		answers, formatTime(from), formatTime(to))
}

// inTerm returns a phrase such as " in term 3", or "" if the node of o reported no term.
func inTerm(o polling.Observation) string {
	if o.StoreTerm() == 0 {
		return ""
	}
	return fmt.Sprintf(" in term %d", o.Term)
}
