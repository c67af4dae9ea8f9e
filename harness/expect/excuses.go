package expect

import (
	"time"

	"senkei/history"
	"senkei/internal/harness/blame"
)

// excuse says why the store need not be to blame for having missed the demand between the two times, or returns "".
func (r runData) excuse(demand blame.Demand, from, to time.Duration) string {
	evidence := blame.Run{Keys: r.keys, Applied: r.applied, Leader: r.leaderBetween}
	sumStalls(r.observations, func(start, end time.Duration) {
		evidence.Stalls = append(evidence.Stalls, history.Period{From: start, To: end})
	})
	return evidence.Excuse(blame.Failure{Demand: demand, From: from, To: to})
}

// leaderBetween returns the node that led the highest term in the polls of the interval, or "".
func (r runData) leaderBetween(from, to time.Duration) history.NodeID {
	leader, _ := latestLeader(r.answersBetween(from, to))
	return leader.Node
}
