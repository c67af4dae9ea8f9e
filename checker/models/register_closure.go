package models

import (
	"cmp"
	"slices"

	"senkei/history"
)

// closure implements model.Hints.Closure. The returned function takes `part`, a subset of ops, and adds every
// write that a read in the subset might have seen. (A compare-and-set can count as both a read and a write.)
// No read loses its source, so if the result is not linearizable, neither is ops. The function returns nil if
// the result would have more than `most` operations.
func (Register) closure(ops []history.Op) func(part []int, most int) []int {
	storers := map[history.Value][]int{}
	for i, op := range ops {
		if v, ok := storedValue(op); ok {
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
		whole := slices.Clone(part)
		for next := 0; next < len(whole); next++ {
			r := ops[whole[next]]
			v, observes := observedValue(r)
			if r.In.F == history.CAS && r.Outcome == history.Unknown {
				v, observes = r.In.Expect, true
			}
			if !observes {
				continue
			}
			// Skip the writes of v that the subset shows to be overwritten. Say that one client writes 1, 2
			// and 1, and then reads 1. If the write of 2 is in the subset, the read cannot have seen the
			// first write of 1.
			since := lastOverwrite(ops, whole, v, r.Invoke)
			for k, i := range storers[v] {
				if ops[i].Complete < since {
					if k > 0 {
						break // the remaining stores ended earlier still
					}
					// Every write of v was overwritten before this read began, so the read is stale. Add one
					// of those writes anyway, so that v does not seem to come from nowhere.
					i = origin[v]
				}
				if !slices.Contains(whole, i) {
					whole = append(whole, i)
				}
				if len(whole) > most {
					return nil
				}
			}
		}
		return whole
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
// The evidence for an overwrite is a write, or a read of another value, that completed before readStart.
// lastOverwrite looks for such operations at the positions in `subset`. It returns the latest start among
// them, or -1 if there are none.
func lastOverwrite(ops []history.Op, subset []int, v history.Value, readStart int) int {
	last := -1
	for _, i := range subset {
		op := ops[i]
		_, changed := storedValue(op)
		replacesV := changed || op.Out.Value != v
		if isAcked(op) && op.Complete < readStart && replacesV {
			last = max(last, op.Invoke)
		}
	}
	return last
}

// closure implements model.Hints.Closure. It translates ops into register operations, and defers to
// Register.closure. If ops cannot be translated, it returns a function that always gives up by returning nil.
func (KV) closure(ops []history.Op) func(part []int, most int) []int {
	if list, ok := toRegisterOps(ops); ok {
		return Register{}.closure(list)
	}
	return func([]int, int) []int { return nil }
}
