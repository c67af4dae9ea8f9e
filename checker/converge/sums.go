package converge

import "slices"

// Range holds the integers from Low to High, both included.
type Range struct{ Low, High int64 }

// sumStepsMax bounds the work of subsetSums. Subset sum is NP-hard in general. But if a counter's adds are
// small numbers, the sums merge into a few ranges and the work stays small.
const sumStepsMax = 1 << 23

// subsetSums returns the values that a counter can reach from base, if each delta may or may not be added.
// The ranges ascend and do not touch. For example, base 10 with deltas 1 and 5 gives the ranges 10–11 and
// 15–16.
//
// If the computation takes too long, exact is false. The result is then a single range, which contains all
// the sums and possibly other values.
func subsetSums(base int64, deltas []int64) (sums []Range, exact bool) {
	hull := Range{base, base}
	for _, d := range deltas {
		hull = hull.widen(d)
	}
	sums = []Range{{base, base}}
	steps := 0
	for _, d := range deltas {
		steps += len(sums)
		if steps > sumStepsMax || len(sums) > sumStepsMax/64 {
			return []Range{hull}, false
		}
		sums = unionWithShifted(sums, d)
	}
	return sums, true
}

// widen returns the smallest range that contains both r and a copy of r shifted by delta.
func (r Range) widen(delta int64) Range { return Range{r.Low + min(delta, 0), r.High + max(delta, 0)} }

func (r Range) contains(n int64) bool { return r.Low <= n && n <= r.High }

// unionWithShifted merges ascending ranges with their copies shifted by delta.
func unionWithShifted(ranges []Range, delta int64) []Range {
	union := make([]Range, 0, len(ranges)+1)
	for i, j := 0, 0; i < len(ranges) || j < len(ranges); {
		var next Range
		if j == len(ranges) || i < len(ranges) && ranges[i].Low <= ranges[j].Low+delta {
			next = ranges[i]
			i++
		} else {
			next = Range{ranges[j].Low + delta, ranges[j].High + delta}
			j++
		}
		if last := len(union) - 1; last >= 0 && next.Low <= union[last].High+1 {
			union[last].High = max(union[last].High, next.High)
		} else {
			union = append(union, next)
		}
	}
	return union
}

func anyContains(ranges []Range, n int64) bool {
	return slices.ContainsFunc(ranges, func(r Range) bool { return r.contains(n) })
}
