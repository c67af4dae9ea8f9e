package expect

import (
	"time"

	"senkei/history"
	"senkei/internal/harness/blame"
)

// evidence returns the records of the run that package blame needs.
func (p Property) evidence(seen runData) blame.Run {
	evidence := blame.Run{
		Nodes: p.Nodes, Shortage: p.Shortage, Keys: seen.keys, Applied: p.Applied, Leader: seen.leaderBetween,
	}
	sumStalls(p.Observations, func(from, to time.Duration) {
		evidence.Stalls = append(evidence.Stalls, history.Period{From: from, To: to})
	})
	for _, exit := range p.Exits {
		evidence.Exits = append(evidence.Exits, blame.Exit(exit))
	}

	// The deadlines follow from p.Periods, which know only the faults. An exit may excuse the store, but must not move a
	// deadline to a time when the fault is over.
	var withExits runData
	if last := len(p.Periods) - 1; last >= 0 && len(p.Exits) > 0 {
		withExits.periods = PeriodsWithDowntimes(p.Applied, p.Exits, p.Roles.For(p.Nodes), p.Periods[last].To)
	}
	evidence.KeptMajority = withExits.isHealthyDuring
	return evidence
}

// excuse says why the store need not be to blame for having missed the demand between the two times, or returns "".
func (r runData) excuse(demand blame.Demand, from, to time.Duration) string {
	return r.evidence.Excuse(blame.Failure{Demand: demand, From: from, To: to})
}

// leaderBetween returns the node that led the highest term in the polls of the interval, or "".
func (r runData) leaderBetween(from, to time.Duration) history.NodeID {
	leader, _ := latestLeader(r.answersBetween(from, to))
	return leader.Node
}
