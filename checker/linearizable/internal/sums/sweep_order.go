package sums

import (
	"cmp"
	"slices"
)

// order returns a legal order of the operations, after a successful search.
func (s *sweep) order() []int {
	// For each read result, s.layers holds several sets of additions that add up to it. Each set points to its
	// parent, the set for the previous result that it was built on. Pick any set for the highest result, and
	// follow the parents back to the lowest, to get one consistent choice for every result.
	path := make([]selection, len(s.layers))
	for i, at := len(s.layers)-1, int32(0); i >= 0; i-- {
		path[i] = s.layers[i].selections[at]
		at = path[i].parent
	}
	// Let each operation take effect as early as possible. That is at its invocation, unless it has to wait.
	// The additions that raise the counter from 2 to 4, for example, wait for the reads of 2, and the reads
	// of 4 wait for those additions.
	type placed struct{ op, time int }
	var all []placed
	isPlaced := map[int32]bool{}
	floor, latest := -1, -1
	place := func(op int32, begin int) {
		if !isPlaced[op] {
			isPlaced[op], all, latest = true, append(all, placed{int(op), max(floor, begin)}), max(latest, begin)
		}
	}
	spent := make([]int, len(s.unackedByAmount))
	for i, a := range path {
		for _, open := range s.layers[i].open {
			if a.used&open.bit != 0 {
				place(open.op, open.begin)
			}
		}
		for class, adds := range s.unackedByAmount {
			for ; spent[class] < countAt(a.spent, class); spent[class]++ {
				place(adds[spent[class]].op, adds[spent[class]].begin)
			}
		}
		floor = latest
		for _, r := range s.readGroups[i].reads {
			place(r.op, r.begin)
		}
		floor = latest
	}
	for _, a := range s.adds {
		if a.amount == 0 {
			all = append(all, placed{int(a.op), a.begin})
		} else {
			place(a.op, a.begin)
		}
	}
	slices.SortStableFunc(all, func(a, b placed) int { return cmp.Compare(a.time, b.time) })
	order := make([]int, len(all))
	for i, p := range all {
		order[i] = p.op
	}
	return order
}
