package sums

import (
	"cmp"
	"math/bits"
	"slices"
)

// unackedSum is a subset of the unacknowledged additions, with the sum of their amounts. The field `which` is
// a bit set, where bit i stands for Sums.unacked[i].
type unackedSum struct {
	sum   uint64
	which uint32
}

// unackedTableMax is the largest number of unacknowledged additions for which buildUnackedTable lists all
// subsets.
const unackedTableMax = 20

// buildUnackedTable precomputes the total of every subset of the unacknowledged additions, and stores them in
// s.unackedTable, sorted by total. It returns false if there are more than unackedTableMax such additions.
//
// For each read, the search has to find the additions that add up to its result. An unacknowledged addition
// can take effect at any later time, so these pile up, until it is too costly to go through their
// combinations for every read. The table is costly too, but is built only once.
func (s *Sums) buildUnackedTable() bool {
	if len(s.unacked) > unackedTableMax || s.unackedTable != nil {
		return s.unackedTable != nil
	}
	s.unackedTable = make([]unackedSum, 1, 1<<len(s.unacked))
	for i, a := range s.unacked {
		if a.amount == 0 {
			continue
		}
		for _, c := range s.unackedTable {
			s.unackedTable = append(s.unackedTable, unackedSum{c.sum + a.amount, c.which | 1<<i})
		}
	}
	s.steps -= len(s.unackedTable)
	slices.SortFunc(s.unackedTable, func(a, b unackedSum) int {
		return cmp.Or(cmp.Compare(a.sum, b.sum), cmp.Compare(bits.OnesCount32(a.which), bits.OnesCount32(b.which)),
			cmp.Compare(a.which, b.which))
	})
	return true
}

// leaveOutUnacked removes the additions of unknown outcome from the subset-sum problem c, to make it smaller.
// eachSubsetFromTable will look those additions up in a precomputed table instead.
//
// That table covers the whole history, including additions that are not available here. So leaveOutUnacked
// records the available ones in c.allowed.
func (c *subsetSumProblem) leaveOutUnacked() {
	for i := range c.groups {
		for _, a := range c.groups[i].unacked {
			c.allowed |= 1 << a
		}
		c.groups[i].unacked = nil
	}
}

// eachSubsetFromTable yields each set of additions whose total is `sum`, until yield returns false. It
// replaces eachSubset when there are too many additions of unknown outcome to enumerate for every read. For
// each subset of the acknowledged additions, it looks up the missing amount in s.unackedTable, which lists
// the totals that the others can produce.
func (c *subsetSumProblem) eachSubsetFromTable(s *Sums, sum uint64, yield func(subset addSet) bool) {
	s.steps -= len(c.halves[0]) * len(c.halves[1])
	for _, p := range c.halves[0] {
		for _, q := range c.halves[1] {
			rest := sum - p.sum - q.sum
			i, _ := slices.BinarySearchFunc(s.unackedTable, rest, func(c unackedSum, sum uint64) int {
				return cmp.Compare(c.sum, sum)
			})
			for ; i < len(s.unackedTable) && s.unackedTable[i].sum == rest; i++ {
				if s.unackedTable[i].which&^c.allowed != 0 {
					continue
				}
				subset := c.subset(p, q)
				for which := s.unackedTable[i].which; which != 0; which &= which - 1 {
					subset.unacked = append(subset.unacked, int32(bits.TrailingZeros32(which)))
				}
				if !yield(subset) {
					return
				}
			}
		}
	}
}
