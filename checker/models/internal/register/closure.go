package register

import (
	"cmp"
	"slices"

	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// Closure helps the checker to shrink a failing history (see model.Hints.Closure). An arbitrary subset of ops
// proves nothing, because a correct read of 5 looks illegal without the write of 5.
//
// The returned function takes such a subset, "part", and adds the writes that its reads may have seen. A
// compare-and-set can count as both a read and a write. If the enlarged subset is still not linearizable, neither
// is ops. The function returns nil if that subset would have more than "most" operations.
func Closure(ops []history.Op) func(part []int, most int) []int {
	storers := map[history.Value][]int{}
	for i, op := range ops {
		if v, ok := inspect.StoredValue(op); ok {
			storers[v] = append(storers[v], i)
		}
	}
	origin := map[history.Value]int{}
	for v, list := range storers {
		slices.SortFunc(list, func(a, b int) int { return cmp.Compare(ops[b].Complete, ops[a].Complete) })
		// Choose one write as the source of v. Prefer a plain write: with a compare-and-set, the proof would
		// also need a source for the expected value.
		origin[v] = list[max(0, slices.IndexFunc(list, func(i int) bool { return ops[i].In.F == history.Write }))]
	}
	return func(part []int, most int) []int {
		selected := slices.Clone(part)
		for next := 0; next < len(selected); next++ {
			r := ops[selected[next]]
			v, observes := inspect.ObservedValue(r)
			if r.In.F == history.CAS && r.Outcome == history.Unknown {
				v, observes = r.In.Expect, true
			}
			if !observes {
				continue
			}
			// r observed v, so add the writes of v to the subset. To keep the subset small, skip a write if the
			// subset already shows that r cannot have seen it. Say that one client writes 1, 2 and 1, and then
			// reads 1. If the write of 2 is in the subset, the first write of 1 is not needed.
			since := lastOverwrite(ops, selected, v, r.Invoke)
			for k, i := range storers[v] {
				if ops[i].Complete < since {
					if k > 0 {
						break // the remaining stores ended earlier still
					}
					// Every write of v was overwritten before this read began, so the read is stale. Add one
					// of those writes anyway, so that v does not seem to come from nowhere.
					i = origin[v]
				}
				if !slices.Contains(selected, i) {
					selected = append(selected, i)
				}
				if len(selected) > most {
					return nil
				}
			}
		}
		return selected
	}
}

// lastOverwrite returns a cutoff time for a read of v that begins at readStart. A write of v that ended
// before the cutoff was overwritten, so the read cannot have seen it:
//
//	write v   |--|
//	write 2         |--|
//	read = v                   |--|
//	                ^ cutoff   ^ readStart
//
// In this example, the cutoff is the start of "write 2". In general, it is the start of the latest operation
// that proves v to be overwritten: a write, or a read of another value, that completed before readStart. Only
// the operations at the positions in subset count. If none qualifies, the result is -1.
func lastOverwrite(ops []history.Op, subset []int, v history.Value, readStart int) int {
	last := -1
	for _, i := range subset {
		op := ops[i]
		_, changed := inspect.StoredValue(op)
		replacesV := changed || op.Out.Value != v
		if inspect.IsAcked(op) && op.Complete < readStart && replacesV {
			last = max(last, op.Invoke)
		}
	}
	return last
}
