package liveness

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// This file finds out whether a majority that accepted no write was asked for one. Only late writes count, which began in the
// second half of the time to recover or afterwards. An earlier one may have been lost in the election.

// ampleWritesPerNode is the number of writes for each node at which chance hardly leaves one of the nodes without any.
const ampleWritesPerNode = 10

// lateRequests sums up the requests to one node in the second half of a failure.
type lateRequests struct {
	failedWrites int  // late ones, which a store that serves would have accepted
	isWaiting    bool // an earlier request was still open
}

// middle returns the time at which the second half of the failure begins.
func (f Failure) middle() time.Duration { return f.From + (f.To-f.From)/2 }

// scarceWrites says so if a node that might have accepted a late write got none.
func (r Evidence) scarceWrites(f Failure) string {
	middle := f.middle()
	byNode, hadAnyWrite := r.countLateRequests(f)

	// Followers may refuse writes, so it is the leader that must have been asked. A store that has elected none has failed
	// whichever node was asked.
	leader := r.Leader(middle, f.To)
	isLeaderless := leader == "" && r.Leader(0, f.From) != ""
	if leader != "" && byNode[leader].failedWrites > 0 || isLeaderless && hadAnyWrite {
		return ""
	}

	// Otherwise each node that is up must have been asked.
	total, hasUnasked, hasWaiting := 0, false, false
	for _, n := range slices.Sorted(maps.Keys(byNode)) {
		total += byNode[n].failedWrites
		if byNode[n].failedWrites == 0 && !r.isHit(n, middle) {
			hasUnasked = true
			hasWaiting = hasWaiting || byNode[n].isWaiting
		}
	}

	// Among many writes, a node that got none has clients that are sent elsewhere. But if its clients were waiting, the many
	// writes prove nothing: a dead node refuses at once, so its clients alone reach any number.
	remedy := "raise --rate, or lower --reads"
	switch {
	case hasWaiting:
		remedy = "lower --op-timeout"
	case total > 0 && (total >= ampleWritesPerNode*len(byNode) || !hasUnasked):
		return ""
	}
	return fmt.Sprintf("no write succeeded between %s and %s, but the clients sent too few to blame the store: in `senkei run`, %s",
		formatTime(f.From), formatTime(f.To), remedy)
}

// countLateRequests has an entry for each node with clients. It also reports whether any write, early or late, was open in the
// second half of f and failed.
func (r Evidence) countLateRequests(f Failure) (byNode map[history.NodeID]lateRequests, hadAnyWrite bool) {
	middle, end := f.middle(), max(f.To, f.Until)
	byNode = map[history.NodeID]lateRequests{}

	for _, ops := range r.Keys {
		mayBeHeld := mayHoldLock(ops, middle)
		for i := range ops {
			op := &ops[i]
			overlaps := op.Start < end && (op.End >= middle || !op.Ended())

			// A store may also hold a write until the missing nodes are back.
			wasHeld := op.End > end && end-op.Start >= f.To-middle
			isFailedWrite := overlaps && !op.In.ReadOnly() && (op.Outcome != history.OK || wasHeld)
			hadAnyWrite = hadAnyWrite || isFailedWrite

			// A correct store refuses to acquire a lock that is held, and to release one that is not.
			mayBeRefusal := op.In.F == history.Release || op.In.F == history.Acquire && mayBeHeld

			node := byNode[op.Node]
			switch {
			case overlaps && op.Start < middle:
				node.isWaiting = node.isWaiting || op.End-op.Start >= longWait || !op.Ended()
			case isFailedWrite && !mayBeRefusal:
				node.failedWrites++
			}
			byNode[op.Node] = node
		}
	}
	return byNode, hadAnyWrite
}

// mayHoldLock reports whether one of the operations on a key may have acquired its lock before the given time. The holder
// may then be a client of a dead node, which cannot release it.
func mayHoldLock(ops []history.Op, at time.Duration) bool {
	return slices.ContainsFunc(ops, func(op history.Op) bool {
		return op.In.F == history.Acquire && op.Outcome != history.Failed && op.Start < at
	})
}

// isHit reports whether a fault was being injected or was in force on node n at the given time.
func (r Evidence) isHit(n history.NodeID, at time.Duration) bool {
	return slices.ContainsFunc(r.Applied, func(s nemesis.Step) bool {
		return s.Start() <= at && at < s.At+s.For && slices.Contains(nemesis.HitBy(s.Fault), n)
	})
}
