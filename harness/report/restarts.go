package report

import (
	"slices"

	"senkei/history"
)

// nodeAnswers finds out when crashed nodes were back. The history records only when their restart began.
//
// A node is back with its first answer to a request that was sent after the crash, by a client or as a status poll.
// The operations arrive in no particular order. So the crashes divide the run into periods, and each node keeps its
// earliest answer to the requests of each period.
type nodeAnswers struct {
	clock   clock
	crashes []int64 // when each was confirmed, ascending; period i ends with crashes[i]
	// earliest has every node that was asked, and maps its periods to the times of their earliest answers.
	earliest map[history.NodeID]map[int]int64
}

// newNodeAnswers starts with the answers to the status polls.
func newNodeAnswers(r Report, c clock) *nodeAnswers {
	a := &nodeAnswers{clock: c, earliest: map[history.NodeID]map[int]int64{}}
	for _, f := range r.History.Faults {
		if r.lookOf(f.Kind).class == classDown {
			confirmed, _ := c.span(f.Certain())
			a.crashes = append(a.crashes, confirmed)
		}
	}
	slices.Sort(a.crashes)
	a.crashes = slices.Compact(a.crashes)

	if c.timed {
		for _, poll := range r.AnsweredPolls {
			a.addAnswer(poll.Node, poll.From.Microseconds(), poll.To.Microseconds())
		}
	}
	return a
}

// add takes note of an operation's node, and of its answer if it had one.
func (a *nodeAnswers) add(op *history.Op) {
	if op.Node == "" {
		return
	}
	if !wasServed(op) {
		a.of(op.Node)
		return
	}
	asked, told := a.clock.op(*op)
	a.addAnswer(op.Node, asked, told)
}

// wasServed reports whether op shows that its node was serving when op ended. A lasting watch does not, because it may
// hand out events that it received before a crash.
func wasServed(op *history.Op) bool {
	return op.Outcome == history.OK && op.In.F != history.Follow
}

func (a *nodeAnswers) addAnswer(n history.NodeID, asked, told int64) {
	periods, period := a.of(n), a.periodAt(asked)
	if earliest, ok := periods[period]; !ok || told < earliest {
		periods[period] = told
	}
}

func (a *nodeAnswers) of(n history.NodeID) map[int]int64 {
	periods := a.earliest[n]
	if periods == nil {
		periods = map[int]int64{}
		a.earliest[n] = periods
	}
	return periods
}

func (a *nodeAnswers) periodAt(us int64) int {
	period, _ := slices.BinarySearch(a.crashes, us+1)
	return period
}

// backAt returns when node n was back from the crash that was confirmed at the given time. A node that never answers
// again is down until the end. But if it has never answered at all, its silence means nothing, and the result is 0.
func (a *nodeAnswers) backAt(n history.NodeID, confirmed int64) int64 {
	periods := a.earliest[n]
	if len(periods) == 0 {
		return 0
	}

	for period := a.periodAt(confirmed); period <= len(a.crashes); period++ {
		if told, ok := periods[period]; ok {
			return told
		}
	}
	return a.clock.end
}
