package sums

import (
	"cmp"
	"math/bits"
	"slices"
)

// unackedSum is a subset of the unacknowledged additions, with the sum of their amounts. The field "which" is
// a bit set, where bit i stands for Sums.unacked[i].
type unackedSum struct {
	sum   uint64
	which uint32
}

// unackedTableMax is the largest number of unacknowledged additions for which buildUnackedTable lists all
// subsets.
const unackedTableMax = 20

// buildUnackedTable precomputes the total of every subset of the additions of unknown outcome, and stores the
// subsets in s.unackedTable, sorted by total. It returns false if there are more than unackedTableMax such
// additions.
//
// An addition of unknown outcome can take effect at any later time, so it is a candidate for every read that
// follows. With many such additions, going through their subsets again for each read is too slow. The table is
// costly too, but is built only once.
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

// leaveOutUnacked removes the additions of unknown outcome from the subset-sum problem problem, to make it smaller.
// eachSubsetFromTable will find their subsets in Sums.unackedTable instead.
//
// That table lists the subsets of all such additions in the history, including additions that have been used
// already or have not begun yet. So leaveOutUnacked records in problem.allowed which ones this problem may use.
func (problem *subsetSumProblem) leaveOutUnacked() {
	for i := range problem.groups {
		for _, a := range problem.groups[i].unacked {
			problem.allowed |= 1 << a
		}
		problem.groups[i].unacked = nil
	}
}

// eachSubsetFromTable yields each set of additions whose total is sum, until yield returns false. It replaces
// eachSubset when there are too many additions of unknown outcome to enumerate for every read.
//
// It enumerates only the subsets of the acknowledged additions. If sum is 10 and such a subset totals 7, it
// looks up 3 in s.unackedTable, to find the additions of unknown outcome that make up the difference.
func (problem *subsetSumProblem) eachSubsetFromTable(s *Sums, sum uint64, yield func(subset addSet) bool) {
	s.steps -= len(problem.halves[0]) * len(problem.halves[1])
	for _, p := range problem.halves[0] {
		for _, q := range problem.halves[1] {
			rest := sum - p.sum - q.sum
			i, _ := slices.BinarySearchFunc(s.unackedTable, rest, func(c unackedSum, sum uint64) int {
				return cmp.Compare(c.sum, sum)
			})
			for ; i < len(s.unackedTable) && s.unackedTable[i].sum == rest; i++ {
				if s.unackedTable[i].which&^problem.allowed != 0 {
					continue
				}
				subset := problem.subset(p, q)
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
