package sums

import (
	"slices"

	"senkei/checker/linearizable/engine"
)

// successors yields the search states that can follow the state n. In each of them, the sum has reached the
// result of one more read. If n.sum is 3 and a read returned 10, for example, a successor applies pending
// additions that total 7.
//
// The result is false if a search limit may have hidden some states.
func (s *Sums) successors(n *searchState, limits bounds, yield func(*searchState)) (complete bool) {
	limit := s.firstPendingReadEnd(n)
	waiting := slices.Clone(n.skippedReads)
	for r := n.nextRead; int(r) < len(s.reads) && s.reads[r].begin < limit; r++ {
		waiting = append(waiting, r)
	}
	// Choose target, the read whose result the sum has to reach next. If the sum can go both up and down,
	// take the waiting read that completes first, because it is the most urgent.
	first := slices.IndexFunc(waiting, func(r int32) bool { return s.reads[r].end == limit })
	if s.monotonic {
		// The sum never decreases, so the read with the lowest result has to come next.
		first = s.lowestRead(waiting)
	}
	target := waiting[first]
	waiting = slices.Delete(waiting, first, first+1)
	if s.monotonic {
		waiting = nil
	}
	open := s.availableAdds(n, limit)
	for maxUnacked := limits.initialUnacked; ; maxUnacked = max(1, 2*maxUnacked) {
		found := false
		complete = true
		all := s.subsetsTo(n, target, open, maxUnacked, limits.maxSubsets, func(subset addSet) {
			found = true
			// Say that subset is add(2) and add(5), which take the sum from 0 to the 7 that target
			// returned. Another waiting read may have returned 2, and would then have to go between the two
			// additions. So also yield the states that stop short of 7, at the result of such a read.
			part := s.addsForIntermediateRead(open, subset, limit)
			for _, r := range waiting {
				complete = s.subsetsTo(n, r, part, engine.CountMax, limits.maxSubsets,
					func(some addSet) { yield(s.successor(n, some)) }) && complete
			}
			yield(s.successor(n, subset))
		})
		complete = complete && all
		if found || complete || maxUnacked >= limits.maxUnacked {
			return complete
		}
	}
}

// lowestRead finds the read with the smallest result, and returns its index in waiting. On a counter that
// never decreases, that read must take effect before the others.
func (s *Sums) lowestRead(waiting []int32) int {
	lowest := 0
	for i, r := range waiting {
		if int64(s.reads[r].sum) < int64(s.reads[waiting[lowest]].sum) {
			lowest = i
		}
	}
	return lowest
}

// An addSet is a set of additions. acked lists the acknowledged ones, as indices into Sums.adds. unacked
// lists those of unknown outcome, as indices into Sums.unacked.
type addSet struct{ acked, unacked []int32 }

// availableAdds returns the additions that could take effect next in the search state n. Those are the ones
// that n has not applied yet, and that were invoked before limit, a position in the history.
func (s *Sums) availableAdds(n *searchState, limit int) addSet {
	all := addSet{acked: slices.Clone(n.skippedAdds)}
	for a := n.nextAdd; int(a) < len(s.adds) && s.adds[a].begin < limit; a++ {
		all.acked = append(all.acked, a)
	}
	for i := range s.unacked {
		if s.unacked[i].begin > limit {
			break
		}
		if _, used := slices.BinarySearch(n.usedUnacked, int32(i)); !used && s.unacked[i].amount != 0 {
			all.unacked = append(all.unacked, int32(i))
		}
	}
	s.steps -= len(all.acked) + len(all.unacked)
	return all
}

// addsForIntermediateRead narrows "all" down to the additions that can matter to a read that takes effect in
// the midst of the additions in subset.
//
// Say that subset is add(2) and add(5), which take the sum from 0 to 7. A read between the two returns 2 or
// 5, so there is no point in trying add(3) for it. Any add(2) or add(5) in "all" is kept, because additions of
// the same amount are interchangeable.
//
// Additions that complete by the position limit are kept too, whatever their amount. The read may take effect
// as late as that, and would then have to see them.
func (s *Sums) addsForIntermediateRead(all, subset addSet, limit int) addSet {
	amounts := map[uint64]bool{}
	for _, a := range subset.acked {
		amounts[s.adds[a].amount] = true
	}
	for _, a := range subset.unacked {
		amounts[s.unacked[a].amount] = true
	}
	return addSet{
		acked: slices.DeleteFunc(slices.Clone(all.acked), func(a int32) bool {
			return !amounts[s.adds[a].amount] && s.adds[a].end > limit
		}),
		unacked: slices.DeleteFunc(slices.Clone(all.unacked), func(a int32) bool {
			return !amounts[s.unacked[a].amount]
		}),
	}
}

// subsetsTo yields each subset of adds that leads from the sum in the search state n to the result of
// s.reads[r]. If n.sum is 3 and the read returned 10, it yields the subsets that total 7.
//
// It yields at most maxSubsets subsets, each with at most maxUnacked unacknowledged additions. The
// result is false if a limit may have hidden a subset.
func (s *Sums) subsetsTo(
	n *searchState, r int32, adds addSet, maxUnacked, maxSubsets int, yield func(subset addSet),
) (complete bool) {
	complete = true
	begin := max(n.time, s.reads[r].begin)
	for _, time := range s.readPositions(begin, adds) {
		if s.ctx.Err() != nil {
			return false
		}
		each := (*subsetSumProblem).eachSubset
		c := s.problemAt(time, adds)
		if s.monotonic {
			c.trim(int64(s.reads[r].sum - n.sum - c.requiredSum))
		}
		if fits := c.prepare(s, maxUnacked); !fits && maxUnacked == engine.CountMax && s.buildUnackedTable() {
			each = (*subsetSumProblem).eachSubsetFromTable
			c.leaveOutUnacked()
			complete = c.prepare(s, 0) && complete
		} else if !fits {
			complete = false
		}
		each(c, s, s.reads[r].sum-n.sum-c.requiredSum, func(subset addSet) bool {
			last := begin
			for _, a := range subset.acked {
				last = max(last, s.adds[a].begin)
			}
			for _, a := range subset.unacked {
				last = max(last, s.unacked[a].begin)
			}
			if last < time {
				return true // already yielded for an earlier time
			}
			const subsetCost = 16 // steps charged for expanding a subset
			maxSubsets, s.steps = maxSubsets-1, s.steps-subsetCost
			if maxSubsets < 0 || s.steps < 0 {
				complete = false
				return false
			}
			subset.acked = append(subset.acked, c.ended...)
			slices.Sort(subset.acked)
			slices.Sort(subset.unacked)
			yield(subset)
			return true
		})
	}
	return complete
}

// readPositions returns the points in the history at which the search should try to let a read take effect, in
// ascending order.
//
// The first is "begin", the earliest possible point. Waiting longer is useful only if it lets the read see an
// addition that had not been invoked before. So there is one more point for each addition in adds that is
// invoked after "begin".
func (s *Sums) readPositions(begin int, adds addSet) []int {
	times := []int{begin}
	for _, a := range adds.acked {
		if s.adds[a].begin > begin {
			times = append(times, s.adds[a].begin)
		}
	}
	for _, a := range adds.unacked {
		if s.unacked[a].begin > begin {
			times = append(times, s.unacked[a].begin)
		}
	}
	slices.Sort(times)
	return times
}

// successor returns the search state that results from applying the given additions to n.
func (s *Sums) successor(n *searchState, subset addSet) *searchState {
	adds, unacked := subset.acked, subset.unacked
	next := &searchState{
		sum:          n.sum,
		nextAdd:      n.nextAdd,
		nextRead:     n.nextRead,
		skippedReads: slices.Clone(n.skippedReads),
		time:         n.time,
		parent:       n,
	}
	for _, a := range adds {
		next.nextAdd = max(next.nextAdd, a+1)
	}
	open := slices.Clone(n.skippedAdds)
	for a := n.nextAdd; a < next.nextAdd; a++ {
		open = append(open, a)
	}
	next.skippedAdds = slices.DeleteFunc(open, func(a int32) bool {
		_, taken := slices.BinarySearch(adds, a)
		return taken
	})
	next.usedUnacked = slices.Concat(n.usedUnacked, unacked)
	slices.Sort(next.usedUnacked)
	take := func(a add) {
		next.sum += a.amount
		next.time = max(next.time, a.begin)
		next.applied = append(next.applied, a.op)
	}
	for _, a := range adds {
		take(s.adds[a])
	}
	for _, a := range unacked {
		take(s.unacked[a])
	}
	slices.Sort(next.applied) // this sorts the operations by invocation
	return next
}
