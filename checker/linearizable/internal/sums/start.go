package sums

import (
	"cmp"
	"slices"

	"senkei/checker/linearizable/engine"
)

// This file handles histories whose initial state is unknown, such as that of a bank without initial balances.
// The search treats the state as one number, the sum, and needs a value to start from. We get candidates by
// taking the result of an early read, and subtracting the updates that the read may have seen. A read that
// overlaps few updates is best, because it leaves few candidates.
const (
	firstReads = 64 // how many of the first reads are considered
	witnesses  = 12 // how many of those are used
)

// inferInitialSums lists the possible initial values of the sum, by working backward from the first reads.
//
// Say that a read returns 10, add(2) completed before it began, and add(3) overlaps it. Then the initial sum
// was 8 or 5, depending on whether the read saw add(3).
//
// complete is false if there were too many possibilities to list them all.
func (s *Sums) inferInitialSums() (starts []uint64, complete bool) {
	first := s.reads[:min(firstReads, len(s.reads))]
	seen := make([]*subsetSumProblem, len(first))
	for i, r := range first {
		seen[i] = s.problemDuring(r)
	}
	// Each read allows one initial sum for each subset of the additions that overlap it. List the initial sums
	// that the read with the fewest subsets allows. Then cross off those that other reads rule out.
	order := make([]int, len(first))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int {
		return cmp.Compare(seen[a].combinations(), seen[b].combinations())
	})
	c := seen[order[0]]
	for _, p := range c.halves[0] {
		for _, q := range c.halves[1] {
			starts = append(starts, first[order[0]].sum-c.requiredSum-p.sum-q.sum)
		}
	}
	for _, i := range order[1:min(witnesses, len(order))] {
		if seen[i].complete {
			starts = slices.DeleteFunc(starts, func(start uint64) bool {
				return !seen[i].reaches(first[i].sum - start)
			})
		}
	}
	slices.Sort(starts)
	return slices.Compact(starts), c.complete
}

// problemDuring sets up a subset-sum problem: which additions did r see? Those that completed before r began
// are required, and subsetSumProblem.requiredSum is their total. Those that overlap r are optional.
func (s *Sums) problemDuring(r read) *subsetSumProblem {
	c := &subsetSumProblem{}
	for i := range s.adds {
		switch a := s.adds[i]; {
		case a.begin > r.end:
		case a.end < r.begin:
			c.requiredSum += a.amount
		case a.amount != 0:
			g := c.group(a.amount)
			g.acked = append(g.acked, int32(i))
		}
	}
	for i, a := range s.unacked {
		if a.begin < r.end && a.amount != 0 {
			g := c.group(a.amount)
			g.unacked = append(g.unacked, int32(i))
		}
	}
	c.complete = c.prepare(s, engine.CountMax)
	return c
}

// The method combinations returns the number of subsets that problem can form by pairing an entry of problem.halves[0]
// with an entry of problem.halves[1].
func (problem *subsetSumProblem) combinations() int {
	return len(problem.halves[0]) * len(problem.halves[1])
}

// reaches reports whether the required adds, plus some subset of the optional adds, total exactly sum.
func (problem *subsetSumProblem) reaches(sum uint64) bool {
	for _, q := range problem.halves[1] {
		if _, found := slices.BinarySearchFunc(problem.halves[0], sum-problem.requiredSum-q.sum, comparePartial); found {
			return true
		}
	}
	return false
}
