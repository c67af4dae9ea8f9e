package sums

import (
	"cmp"
	"slices"
)

// This file works out which additions a read has seen. If the sum was 3 and a read returns 10, some of the
// pending additions must total 7. That is a subset-sum problem, and we solve it by meeting in the middle:
// split the additions into two halves, list the totals that each half can produce, and look for one total
// from each list such that the two add up to 7.
//
// If a size limit cuts a list short, the caller must be told, because an incomplete list cannot prove a
// violation.

// subsetSumProblem finds the sets of additions that could have produced a read's result. It holds the
// additions that may have taken effect by the time of the read, and the totals that their subsets can
// produce.
type subsetSumProblem struct {
	ended       []int32 // adds that have completed, and so must be included
	requiredSum uint64  // the sum of the adds in ended
	groups      []group
	maxUnacked  int             // the most unacknowledged additions that may take effect
	halves      [2][]partialSum // the sums of each half of the groups; halves[0] is sorted
	picks       []pick
	complete    bool
	allowed     uint32 // bit set of the usable unacknowledged additions, for eachSubsetFromTable
}

// A group holds the available additions of one amount, such as three add(5)s.
//
// If a read's result calls for only two of them, it does not matter to that read which two. So we always take
// those that complete first, and keep the one that runs longest for later reads. Additions of unknown outcome
// never complete, so they are taken last.
type group struct {
	amount         uint64
	acked, unacked []int32
}

// A partialSum is one subset of the additions, together with its total. To save memory, the members are
// stored as a linked list that similar subsets share (see the type pick).
type partialSum struct {
	sum        uint64
	last       int32 // index of the last pick, or none for the empty sum
	numUnacked int32
}

func comparePartial(p partialSum, sum uint64) int { return cmp.Compare(p.sum, sum) }

// A pick is a node in a linked list that describes a subset of the additions. The subset {5, 5, 3} takes two
// nodes: "two additions of 5" and "one addition of 3".
type pick struct {
	before int32 // the previous node, as an index into subsetSumProblem.picks, or "none"
	group  int32 // the amount, as an index into subsetSumProblem.groups
	n      int32 // how many additions of that amount the subset has
}

const none = int32(-1)

// problemAt sets up the subset-sum problem for a read that takes effect at the given position in the history.
// It sorts the additions in adds into three kinds. The read must have seen those that had completed by then,
// may have seen those that were still running, and cannot have seen those that began later.
func (s *Sums) problemAt(time int, adds addSet) *subsetSumProblem {
	c := &subsetSumProblem{}
	for _, a := range adds.acked {
		switch x := s.adds[a]; {
		case x.end < time:
			c.ended = append(c.ended, a)
			c.requiredSum += x.amount
		case x.begin <= time && x.amount != 0:
			g := c.group(x.amount)
			g.acked = append(g.acked, a)
		}
	}
	for _, a := range adds.unacked {
		if s.unacked[a].begin <= time {
			g := c.group(s.unacked[a].amount)
			g.unacked = append(g.unacked, a)
		}
	}
	for _, g := range c.groups {
		slices.SortFunc(g.acked, func(a, b int32) int { return cmp.Compare(s.adds[a].end, s.adds[b].end) })
	}
	return c
}

func (problem *subsetSumProblem) group(amount uint64) *group {
	for i := range problem.groups {
		if problem.groups[i].amount == amount {
			return &problem.groups[i]
		}
	}
	problem.groups = append(problem.groups, group{amount: amount})
	return &problem.groups[len(problem.groups)-1]
}

// trim discards additions that cannot fit into the given sum. For example, at most two additions of 3 fit
// into 7, so any further ones are discarded. All amounts must be positive.
func (problem *subsetSumProblem) trim(sum int64) {
	for i := range problem.groups {
		g := &problem.groups[i]
		most := uint64(max(sum, 0)) / g.amount
		g.acked = g.acked[:min(uint64(len(g.acked)), most)]
		g.unacked = g.unacked[:min(uint64(len(g.unacked)), most-uint64(len(g.acked)))]
	}
}

// partialsMax limits the size of a subset-sum problem. The solver splits the additions into two halves and
// lists the subsets of each half. It gives up if either list grows longer than this.
const partialsMax = 1 << 14

// prepare does the first step of solving the subset-sum problem by meeting in the middle. It splits the
// additions into two halves, and stores in problem.halves the totals that each half can produce (Horowitz and
// Sahni, "Computing partitions with applications to the knapsack problem", Journal of the ACM 21, 1974).
//
// It skips subsets that have more than maxUnacked additions of unknown outcome, and may skip others to save
// memory. It returns true only if it skipped none.
func (problem *subsetSumProblem) prepare(s *Sums, maxUnacked int) (complete bool) {
	unacked := 0
	for _, g := range problem.groups {
		unacked += len(g.unacked)
	}
	problem.maxUnacked = min(maxUnacked, unacked)
	// If there are too many subsets to enumerate, halve the number of unknown-outcome additions that a subset
	// may have, and try again.
	for !problem.enumerate() && problem.maxUnacked > 0 {
		problem.maxUnacked /= 2
	}
	s.steps -= len(problem.halves[0]) + len(problem.halves[1])
	slices.SortFunc(problem.halves[0], func(a, b partialSum) int { return cmp.Compare(a.sum, b.sum) })
	return problem.maxUnacked == unacked && max(len(problem.halves[0]), len(problem.halves[1])) <= partialsMax
}

// enumerate divides the additions between the two lists in problem.halves, and fills each list with the totals that
// its additions can produce. It returns false if either list grows longer than partialsMax.
func (problem *subsetSumProblem) enumerate() bool {
	problem.picks, problem.halves = problem.picks[:0], [2][]partialSum{{{last: none}}, {{last: none}}}
	for i := range problem.groups {
		half := 0
		if len(problem.halves[1]) < len(problem.halves[0]) {
			half = 1
		}
		problem.extendHalf(half, int32(i))
		if len(problem.halves[half]) > partialsMax {
			return false
		}
	}
	return true
}

// extendHalf extends one of the two lists of subset totals, problem.halves[half], so that it also covers the
// additions in problem.groups[at]. For example, if the list holds the totals 0 and 1, and the group has two add(5)s,
// the list gains 5, 10, 6 and 11.
func (problem *subsetSumProblem) extendHalf(half int, at int32) {
	g := &problem.groups[at]
	for _, p := range problem.halves[half] {
		for n := 1; n <= len(g.acked)+len(g.unacked); n++ {
			numUnacked := p.numUnacked + int32(max(0, n-len(g.acked)))
			if int(numUnacked) > problem.maxUnacked {
				break
			}
			extended := partialSum{p.sum + uint64(n)*g.amount, int32(len(problem.picks)), numUnacked}
			problem.halves[half] = append(problem.halves[half], extended)
			problem.picks = append(problem.picks, pick{p.last, at, int32(n)})
		}
	}
}

// eachSubset yields each set of adds whose total is sum, until yield returns false.
func (problem *subsetSumProblem) eachSubset(s *Sums, sum uint64, yield func(subset addSet) bool) {
	s.steps -= len(problem.halves[1])
	for _, q := range problem.halves[1] {
		i, _ := slices.BinarySearchFunc(problem.halves[0], sum-q.sum, comparePartial)
		for ; i < len(problem.halves[0]) && problem.halves[0][i].sum == sum-q.sum; i++ {
			if p := problem.halves[0][i]; int(p.numUnacked+q.numUnacked) <= problem.maxUnacked && !yield(problem.subset(p, q)) {
				return
			}
		}
	}
}

// subset returns the individual additions that were summed to produce the given totals.
func (problem *subsetSumProblem) subset(partials ...partialSum) (subset addSet) {
	for _, p := range partials {
		for last := p.last; last != none; last = problem.picks[last].before {
			g, n := problem.groups[problem.picks[last].group], int(problem.picks[last].n)
			subset.acked = append(subset.acked, g.acked[:min(n, len(g.acked))]...)
			subset.unacked = append(subset.unacked, g.unacked[:max(0, n-len(g.acked))]...)
		}
	}
	return subset
}
