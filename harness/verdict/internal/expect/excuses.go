package expect

import (
	"cmp"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/verdict/internal/blame"
	"senkei/history"
)

// evidence returns the records of the run that package blame needs.
func (p Property) evidence(seen runData) blame.Run {
	evidence := blame.Run{
		Keys: seen.keys, Applied: p.Applied, Leader: seen.leaderBetween, Exits: p.Exits,
		Stalls: p.Stalls, HeldBack: blame.HeldBack(p.Applied, seen.keys),
	}

	// The deadlines follow from p.Periods, which know only the faults. An exit may excuse the store, but must not move a
	// deadline to a time when the fault is over.
	var withExits runData
	if last := len(p.Periods) - 1; last >= 0 && len(p.Exits) > 0 {
		var down []Downtime
		for _, e := range p.Exits {
			down = append(down, Downtime{e.Node, e.From, e.To})
		}
		withExits.periods = PeriodsWithDowntimes(p.Applied, down, p.Roles.For(p.Nodes), p.Periods[last].To)
	}
	evidence.KeptMajority = withExits.isHealthyDuring
	return evidence
}

// unlessExcused returns the violation, or else an Unknown verdict that says why the store need not be to blame for f.
func (r runData) unlessExcused(f blame.Failure, violation checker.Verdict) checker.Verdict {
	if excuse := r.evidence.Excuse(f); excuse != "" {
		return unknown("%s", excuse)
	}
	return violation
}

// checkGaps returns the verdict on the gaps in a service that may pause for at most [gracePeriod]. One gap without an excuse
// is a violation, whatever excuses the others. ok is false if no gap is too long.
func (r runData) checkGaps(
	demand blame.Demand, gaps []history.Period, violation func(history.Period) checker.Verdict,
) (v checker.Verdict, ok bool) {
	slices.SortStableFunc(gaps, func(a, b history.Period) int { return cmp.Compare(b.To-b.From, a.To-a.From) })

	for _, gap := range gaps {
		if gap.To-gap.From <= gracePeriod {
			break
		}
		ofGap := r.unlessExcused(blame.Failure{Demand: demand, From: gap.From, To: gap.To, Limit: gracePeriod}, violation(gap))
		if ofGap.Status == checker.Invalid {
			return ofGap, true
		}
		if !ok {
			v, ok = ofGap, true
		}
	}
	return v, ok
}

// exitBetween returns a node that was down at some time in the interval because it had exited on its own.
func (r runData) exitBetween(from, to time.Duration) (_ history.NodeID, found bool) {
	for _, e := range r.evidence.Exits {
		if e.IsOwn && e.From < to && e.To > from {
			return e.Node, true
		}
	}
	return "", false
}

// leaderBetween returns the node that led the highest term in the polls of the interval, or "".
func (r runData) leaderBetween(from, to time.Duration) history.NodeID {
	leader, _ := latestLeader(r.answersBetween(from, to))
	return leader.Node
}
