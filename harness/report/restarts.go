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
	crashes []int64                        // when each was confirmed, ascending; period i ends with crashes[i]
	nodes   map[history.NodeID]*nodeRecord // has every node that was asked, or has led
}

// nodeRecord holds the signs of life of one node, in microseconds.
type nodeRecord struct {
	earliest map[int]int64 // the earliest answer, by the period of its request
	polls    []int64       // when each answered poll was sent, ascending
	// failures holds the ends of the requests that got no answer. It is kept only for a node that is not polled.
	failures []int64
}

// newNodeAnswers starts with the answers to the status polls, and with the leader changes.
func newNodeAnswers(r Report, c clock) *nodeAnswers {
	a := &nodeAnswers{clock: c, nodes: map[history.NodeID]*nodeRecord{}}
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
			node := a.of(poll.Node)
			node.polls = append(node.polls, poll.From.Microseconds())
			node.addAnswer(a.periodAt(poll.From.Microseconds()), poll.To.Microseconds())
		}
	}
	for _, node := range a.nodes {
		slices.Sort(node.polls)
	}

	// A node that takes the lead is up, even if no client has been served yet.
	for _, l := range r.History.Leaders {
		seen := c.at(l.Position, l.Time)
		a.of(l.Node).addAnswer(a.periodAt(seen), seen)
	}
	return a
}

// add takes note of an operation's node, and of whether it answered.
func (a *nodeAnswers) add(op *history.Op) {
	if op.Node == "" {
		return
	}
	node := a.of(op.Node)
	asked, ended := a.clock.op(*op)

	switch {
	case wasServed(op) || op.ErrKind == history.NotLeader:
		node.addAnswer(a.periodAt(asked), ended)
	case op.Outcome != history.OK && len(node.polls) == 0:
		node.failures = append(node.failures, ended)
	}
}

// wasServed reports whether op shows that its node was serving when op ended. A lasting watch does not, because it may
// hand out events that it received before a crash.
func wasServed(op *history.Op) bool {
	return op.Outcome == history.OK && op.In.F != history.Follow
}

func (r *nodeRecord) addAnswer(period int, told int64) {
	if earliest, ok := r.earliest[period]; !ok || told < earliest {
		r.earliest[period] = told
	}
}

func (a *nodeAnswers) of(n history.NodeID) *nodeRecord {
	node := a.nodes[n]
	if node == nil {
		node = &nodeRecord{earliest: map[int]int64{}}
		a.nodes[n] = node
	}
	return node
}

func (a *nodeAnswers) periodAt(us int64) int {
	period, _ := slices.BinarySearch(a.crashes, us+1)
	return period
}

// downUntil returns until when node n was seen to be down after the crash that was confirmed at the given time. An
// earlier result means that there is no such evidence.
func (a *nodeAnswers) downUntil(n history.NodeID, confirmed int64) int64 {
	// The silence of a node that has never answered means nothing.
	node := a.nodes[n]
	if node == nil || len(node.earliest) == 0 {
		return 0
	}

	back := a.clock.end
	for period := a.periodAt(confirmed); period <= len(a.crashes); period++ {
		if told, ok := node.earliest[period]; ok {
			back = told
			break
		}
	}
	if len(node.polls) > 0 {
		return back
	}

	// Nobody may have asked the node for a long time. So it counts as down only until the last request that failed.
	var lastFailure int64
	for _, ended := range node.failures {
		if ended <= back {
			lastFailure = max(lastFailure, ended)
		}
	}
	return lastFailure
}

// pollsOf returns when node n was known to be up, in ascending order. It is empty if n is not polled.
func (a *nodeAnswers) pollsOf(n history.NodeID) []int64 {
	if node := a.nodes[n]; node != nil {
		return node.polls
	}
	return nil
}

// lastUp returns when node n answered its last poll before the given time, or 0.
func (a *nodeAnswers) lastUp(n history.NodeID, before int64) int64 {
	polls := a.pollsOf(n)
	if i, _ := slices.BinarySearch(polls, before); i > 0 {
		return polls[i-1]
	}
	return 0
}

// longestSilence returns the longest stretch of [from, to] in which node n answered no poll.
func (a *nodeAnswers) longestSilence(n history.NodeID, from, to int64) (begin, end int64) {
	polls := a.pollsOf(n)
	first, _ := slices.BinarySearch(polls, from)
	last, _ := slices.BinarySearch(polls, to)

	previous := from
	for _, next := range append(slices.Clone(polls[first:last]), to) {
		if next-previous >= end-begin {
			begin, end = previous, next
		}
		previous = next
	}
	return begin, end
}
