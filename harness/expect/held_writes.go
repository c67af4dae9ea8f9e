package expect

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"senkei/history"
	"senkei/nemesis"
)

// This file keeps a store from being blamed for an outage in which Senkei did not ask it to write.

// holdsBackWrites reports whether the load of an applied step held back writes at some time between from and to.
func holdsBackWrites(s nemesis.Step, from, to time.Duration) bool {
	return s.Load.HoldsBackWrites() && s.Start() < to && s.At+s.For > from
}

// describeHeldWrites describes a load that may be the reason why no write succeeded in the interval. It returns "" if
// there is none, or if the nodes that its fault spared still got a write late in the interval.
func (r runData) describeHeldWrites(from, to time.Duration) string {
	middle := from + (to-from)/2
	for _, s := range r.applied {
		if !holdsBackWrites(s, middle, to) {
			continue
		}

		targets := nemesis.HitBy(s.Fault)
		wereAsked := r.anyOp(func(op history.Op) bool {
			hasFailed := !op.In.ReadOnly() && op.Outcome != history.OK
			return hasFailed && op.Start < to && op.End >= middle && !slices.Contains(targets, op.Node)
		})
		if !wereAsked {
			return fmt.Sprintf("`load: %s` held back the writes between %s and %s", s.Load, formatTime(from), formatTime(to))
		}
	}
	return ""
}

// ampleWritesPerNode is the number of writes for each node at which chance hardly leaves one of the nodes without any.
const ampleWritesPerNode = 10

// describeScarceWrites says so if a node that might have accepted a write got none in the second half of the interval, as
// happens at a low rate. Otherwise it returns "". Earlier writes do not count, because they may have met an election.
func (r runData) describeScarceWrites(from, to time.Duration) string {
	middle := from + (to-from)/2
	failed, total := map[history.NodeID]int{}, 0 // has an entry for each node with clients
	for _, ops := range r.keys {
		for _, op := range ops {
			count := failed[op.Node]
			overlaps := op.Start < to && (op.End >= middle || !op.Ended())
			if overlaps && !op.In.ReadOnly() && op.Outcome != history.OK {
				count++
				total++
			}
			failed[op.Node] = count
		}
	}

	// Followers may refuse writes. So either the leader must have been asked, or else each node that is up.
	leader, hasLeader := latestLeader(r.answersBetween(middle, to))
	_, hadLeader := latestLeader(r.answersBetween(0, from))
	isLeaderless := hadLeader && !hasLeader
	if total >= ampleWritesPerNode*len(failed) || hasLeader && failed[leader.Node] > 0 || isLeaderless && total > 0 {
		return ""
	}

	for _, n := range slices.Sorted(maps.Keys(failed)) {
		isHit := slices.ContainsFunc(r.applied, func(s nemesis.Step) bool {
			return s.At <= middle && middle < s.At+s.For && slices.Contains(nemesis.HitBy(s.Fault), n)
		})
		if total == 0 || failed[n] == 0 && !isHit {
			return fmt.Sprintf("no write succeeded between %s and %s, but the clients sent too few to blame the store: "+
				"raise --rate, or lower --reads", formatTime(from), formatTime(to))
		}
	}
	return ""
}

// describeStall says so if Senkei itself stood still for most of the interval, as on a laptop that slept. Otherwise it
// returns "".
func (r runData) describeStall(from, to time.Duration) string {
	var stalled time.Duration
	sumStalls(r.observations, func(start, end time.Duration) { stalled += max(0, min(end, to)-max(start, from)) })
	if stalled <= (to-from)/2 {
		return ""
	}
	return fmt.Sprintf("Senkei itself stood still for %s between %s and %s", formatTime(stalled), formatTime(from), formatTime(to))
}
