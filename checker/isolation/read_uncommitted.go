package isolation

import (
	"context"
	"slices"

	"senkei/checker"
	"senkei/history/txn"
)

// checkReadUncommitted decides read uncommitted, Adya's PL-1. At this level a read may return anything that
// was written, so only the order of committed writes matters. Only lists reveal that order.
//
// Transactions of unknown outcome are left out. At other levels, a read of a transaction's write proves that
// the transaction committed. Here the read may be dirty, so it proves nothing.
func (r *record) checkReadUncommitted(ctx context.Context) Verdict {
	v := Verdict{Level: ReadUncommitted, Broken: ReadUncommitted, orderLevel: ReadUncommitted}
	if r.repeatsAnAppend() {
		v.Reason = "an element was appended twice to the same list, so a dirty read of it cannot be traced"
		return v
	}
	if r.uncommittedFlaw != nil {
		flaw := *r.uncommittedFlaw
		v.Status, v.Flaw = checker.Invalid, &flaw
		return v
	}
	into := newAdjacency(len(r.h.Txns), func(add func(node, before int32)) {
		r.committedAppends(func(s, next keyVersion) { add(r.writer[next], r.writer[s]) })
	})
	order, cycle := into.topologicalSort(ctx)
	switch {
	case cycle != nil:
		v.Status, v.Suspects = checker.Invalid, cycle
	case order == nil:
		v.Reason = stopReason(ctx)
	case len(r.h.Flaws) > 0:
		v.Reason = "two reads of a list differ in an element that may have been rolled back in between"
	default:
		v.Status = checker.Valid
		v.order = slices.DeleteFunc(order, func(i int32) bool { return !r.isCommitted(i) })
	}
	return v
}

func (r *record) isCommitted(i int32) bool { return i >= 0 && r.h.Txns[i].Outcome == txn.Committed }

// committedAppends yields pairs of appends to the same list whose order is known. Each append is identified by
// the version of the list that it created. Only committed transactions count, and a pair is skipped if one
// transaction made both appends.
//
// For example, say that a read returned [1, 2], and that 3 and 4 were appended but never read. Then the append
// of 1 precedes that of 2. Both 3 and 4 follow 2, but their own order is unknown. So the pairs are (1, 2), (2,
// 3) and (2, 4).
func (r *record) committedAppends(yield func(older, newer keyVersion)) {
	if !r.h.Lists {
		return
	}
	last := nones(len(r.h.Keys))
	for s := keyVersion(len(r.h.Keys)); int(s) < len(r.writer); s++ {
		if !r.isCommitted(r.writer[s]) {
			continue
		}
		before := last[r.key[s]]
		if before != none && r.writer[before] != r.writer[s] {
			yield(before, s)
		}
		if r.isOrderedByReads(s) {
			last[r.key[s]] = s
		}
	}
}

// repeatsAnAppend reports whether two appends, aborted ones included, have the same key and element.
func (r *record) repeatsAnAppend() bool {
	if !r.h.Lists {
		return false
	}
	appended := make([]bool, len(r.h.Versions))
	for _, op := range r.h.Ops {
		if op.Kind() == txn.Write {
			if appended[op.Version] {
				return true
			}
			appended[op.Version] = true
		}
	}
	return false
}

// violatesUncommitted reports whether even ReadUncommitted forbids the flaw f.
func (r *record) violatesUncommitted(f Flaw) bool {
	switch f.Anomaly {
	case Garbage, Internal, Duplicate:
		return true
	case Misordered:
		return r.isCommitted(f.Txn)
	case Incompatible:
		if f.Other == none { // the read lacks an initial element
			return true
		}
		return r.isCommitted(r.h.Versions[f.Versions[0]].Writer) && r.isCommitted(r.h.Versions[f.Versions[1]].Writer)
	default:
		return false
	}
}
