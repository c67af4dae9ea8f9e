package liveness

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"senkei/harness/record/recovery"

	"senkei/checker"
	"senkei/history"
	"senkei/nemesis"
)

// Evidence holds the facts from which exemptions follow. It has two parts, and no demand needs both. The first requires the
// history, so [Expectations] fills it in during its scan. The second comes from the run's outcome.
type Evidence struct {
	// These fields are needed for the demands during the faults.
	Keys    iter.Seq2[string, []history.Op]
	Applied nemesis.Schedule
	// Stalls lists the times in which Senkei itself stood still, and HeldBack those that [HeldBack] returns.
	Stalls, HeldBack []history.Period
	// Leader returns the node that the status polls of an interval show to lead, or "".
	Leader func(from, to time.Duration) history.NodeID
	// Exits lists the times in which a node was down because it had exited.
	Exits []Exit
	// KeptMajority reports whether the faults and Exits left a healthy majority throughout an interval.
	KeptMajority func(from, to time.Duration) bool

	// These fields are needed for the demands after the faults.
	// Deaths lists the nodes that the machine ended.
	Deaths []Death
	// Down lists the nodes that were not up in the end, and Unstartable those of them that have had all their time to start.
	Down, Unstartable []history.NodeID
	// Opaque lists the user's own faults whose effects Senkei cannot know.
	Opaque []nemesis.Definition
	// Unsurvivable describes the first fault that a correct store need not recover from, if there was one.
	Unsurvivable string

	NeedsNoDownNode bool // the store promises that a majority serves, and one was up in the end
	HasExits        bool // some node exited on its own
	IsHealed        bool // every fault was healed
	IsInterrupted   bool
	IsExternal      bool // Senkei did not start the nodes
	HasUpgrades     bool
	HasOwnWorkload  bool // the workload is not built in
}

// evidence returns the evidence for the demands during the faults.
func (p Expectations) evidence(seen runData) Evidence {
	evidence := Evidence{
		Keys: seen.keys, Applied: p.Applied, Leader: seen.leaderBetween, Exits: p.Exits,
		Stalls: p.Stalls, HeldBack: HeldBack(p.Applied, seen.keys),
	}

	// The deadlines follow from p.Periods, which know only the faults. An exit may exempt the store, but must not move a
	// deadline to a time when the fault is over.
	var withExits runData
	if last := len(p.Periods) - 1; last >= 0 && len(p.Exits) > 0 {
		var down []recovery.Downtime
		for _, e := range p.Exits {
			down = append(down, e.Downtime)
		}
		withExits.periods = PeriodsWithDowntimes(p.Applied, down, p.Roles.For(p.Nodes), p.Periods[last].To)
	}
	evidence.KeptMajority = withExits.isHealthyDuring
	return evidence
}

// unlessExempt returns the violation, or else an Unknown verdict that says why the store need not be to blame for f.
func (r runData) unlessExempt(f Failure, violation checker.Verdict) checker.Verdict {
	if exemption := r.evidence.Exemption(f); exemption != "" {
		return unknown("%s", exemption)
	}
	return violation
}

// checkGaps returns the verdict on the gaps in a service that may pause for at most [gracePeriod]. One gap without an
// exemption is a violation, even if the others have one. ok is false if no gap is too long.
func (r runData) checkGaps(
	demand Demand, gaps []history.Period, violation func(history.Period) checker.Verdict,
) (v checker.Verdict, ok bool) {
	slices.SortStableFunc(gaps, func(a, b history.Period) int { return cmp.Compare(b.To-b.From, a.To-a.From) })

	for _, gap := range gaps {
		if gap.To-gap.From <= gracePeriod {
			break
		}
		ofGap := r.unlessExempt(Failure{Demand: demand, From: gap.From, To: gap.To, Limit: gracePeriod}, violation(gap))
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
