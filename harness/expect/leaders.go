package expect

import (
	"slices"
	"time"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/check/election"
	"senkei/internal/harness/blame"
)

// A step of a fault schedule can expect a new leader ("new"), no leader ("none") or exactly one leader
// ("one"). This file checks that expectation. It uses two terms:
//   - A window is the interval to check, usually the time while the step's fault is in force. See
//     Expectation.windows.
//   - The grace period is the start of a window, when the nodes may still be reacting. See gracePeriod.

// checkLeader checks an expectation about leadership within the window.
func (e Expectation) checkLeader(seen runData, window history.Span) checker.Verdict {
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
func (e Expectation) checkNewLeader(seen runData, window history.Span) checker.Verdict {
	begun, led := seen.injectionStart(window)
	before, found := latestLeader(seen.answersBetween(0, begun+electionMin))
	if !found {
		return unknown("no node was seen leading before the fault")
	}
	next, elected := firstLeaderAbove(seen.answersBetween(begun, window.End), before.Term)
	switch {
	case elected && next.Node == before.Node:
		return violated("a new leader in place of %s was expected; %s led again%s at %s",
			before.Node, next.Node, next.inTerm(), formatTime(next.Told))
	case elected:
		return met("%s led%s; %s led%s after %s",
			before.Node, before.inTerm(), next.Node, next.inTerm(), formatDelay(next.Told-begun))
	case !seen.observedUntil(window.End):
		return unknown("the run ended before %s", formatTime(window.End))
	case led != "" && led != before.Node:
		return unknown("%s had taken the lead from %s%s just before the fault began",
			before.Node, led, before.inTerm())
	default:
		return seen.unlessExcused(window.Start, window.End, violated(
			"a new leader after %s was expected between %s and %s; none was seen",
			before.Node, formatTime(window.Start), formatTime(window.End)))
	}
}

// unlessExcused returns the violation of a store that elected no leader between the two times, or else its excuse.
func (r runData) unlessExcused(from, to time.Duration, violation checker.Verdict) checker.Verdict {
	if excuse := r.excuse(blame.Election, from, to); excuse != "" {
		return unknown("%s", excuse)
	}
	return violation
}

// checkNoLeader checks that no node claims leadership after the grace period.
func (e Expectation) checkNoLeader(seen runData, window history.Span) checker.Verdict {
	from := window.Start + gracePeriod
	answers := seen.answersBetween(from, window.End)
	if len(answers) < answersMin {
		return seen.tooFewAnswers(from, window.End)
	}
	if o, found := firstLeaderAbove(answers, 0); found {
		return violated("no leader was expected; %s led%s at %s", o.Node, o.inTerm(), formatTime(o.Told))
	}
	return met("no node led from %s to %s", formatTime(from), formatTime(window.End))
}

// checkOneLeader checks that the cluster has exactly one leader during the window. No term may have two
// leaders, and the cluster may not be leaderless for longer than gracePeriod at a time.
//
// The first gracePeriod of the window is not checked, because the nodes may still be reacting to the fault.
func (e Expectation) checkOneLeader(seen runData, window history.Span) checker.Verdict {
	from := window.Start + gracePeriod
	answers := seen.answersBetween(from, window.End)
	if len(answers) < answersMin {
		return seen.tooFewAnswers(from, window.End)
	}

	// A missed expectation is a violation in any store, so only the leaders' own answers count.
	var polls []election.Poll
	for _, o := range answers {
		polls = append(polls, election.Poll{Node: o.Node, Asked: o.Asked, Told: o.Told, Leads: o.Leads, Term: o.Term})
	}
	if shared, found := election.FindSharedTerm(polls, 1); found {
		second := answers[slices.Index(polls, shared.Second)]
		return violated("one leader was expected; %s and %s both led%s, at %s",
			shared.First.Node, second.Node, second.inTerm(), formatTime(second.Told))
	}

	leaderless := func(from, to time.Duration) checker.Verdict {
		return seen.unlessExcused(from, to, violated("a leader was expected all the time; no node led between %s and %s",
			formatTime(from), formatTime(to)))
	}

	hasLeader, latest := false, from
	for _, o := range answers {
		if !o.Leads {
			continue
		}
		if gap := o.Told - latest; gap > gracePeriod {
			return leaderless(latest, o.Told)
		}
		hasLeader, latest = true, o.Told
	}
	if !hasLeader || window.End-latest > gracePeriod {
		return leaderless(latest, window.End)
	}
	newest, _ := latestLeader(answers)
	return met("%s led%s, and no two nodes led in one term", newest.Node, newest.inTerm())
}

// tooFewAnswers returns an Unknown verdict for an interval in which the nodes answered too few status polls.
// The verdict tells the user how to fix the fault schedule.
func (r runData) tooFewAnswers(from, to time.Duration) checker.Verdict {
	answers := len(r.answersBetween(from, to))
	polled := slices.ContainsFunc(r.observations, func(o Observation) bool {
		return o.Asked >= from && o.Told <= to
	})
	if polled && answers == 0 {
		return unknown("no node answered between %s and %s: leave at least one node running",
			formatTime(from), formatTime(to))
	}
	return unknown("the nodes answered only %d times between %s and %s, too few to check: make the step longer",
		answers, formatTime(from), formatTime(to))
}
