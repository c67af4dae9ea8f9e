package damage

import (
	"fmt"
	"maps"
	"slices"

	"senkei/history"
)

// This file searches all orders of a few operations for one that explains their answers.

// precedence reports whether a must take effect before b.
type precedence func(a, b history.Op) bool

func inRealTime(a, b history.Op) bool { return a.Complete < b.Invoke }
func inSession(a, b history.Op) bool  { return a.Process == b.Process && inRealTime(a, b) }
func inAnyOrder(_, _ history.Op) bool { return false }

// step is an operation at its place in an order.
type step struct {
	history.Op
	choice int64
	after  state
	// mayRecur holds the updates of unknown outcome that a crash has undone. A node may send them again.
	mayRecur []history.Op
	// isMemoryless is set if what can follow depends only on the state, and not on the order that led to it.
	isMemoryless bool
}

// stateAfter returns the state in which an order leaves the store.
func stateAfter(order []step) state {
	if len(order) == 0 {
		return state{}
	}
	return order[len(order)-1].after
}

// semantics returns every way in which op can follow an order, and get the answer that it got.
type semantics func(order []step, op history.Op) []step

// hasOrder reports whether some order explains all successful operations. It may include any of unknown outcome.
func hasOrder(ops []history.Op, precedes precedence, next semantics) bool {
	tried := map[string]bool{}
	var extend func(order []step, left []history.Op) bool
	extend = func(order []step, left []history.Op) bool {
		if !slices.ContainsFunc(left, succeeded) {
			return true
		}
		if len(order) > 0 && order[len(order)-1].isMemoryless {
			situation := fingerprint(stateAfter(order), left)
			if tried[situation] {
				return false
			}
			tried[situation] = true
		}

		for i, op := range left {
			mustWait := slices.ContainsFunc(left, func(other history.Op) bool { return succeeded(other) && precedes(other, op) })
			if mustWait {
				continue
			}
			for _, s := range next(order, op) {
				found := extend(append(slices.Clip(order), s), slices.Concat(left[:i], left[i+1:], s.mayRecur))

				// A lookup changes nothing, so if it fits here, no later place is better.
				if found || isLookup(op) {
					return found
				}
			}
		}
		return false
	}

	lookups := filter(ops, func(op history.Op) bool { return isLookup(op) && succeeded(op) })
	return extend(nil, slices.Concat(lookups, filter(ops, mayHaveUpdated)))
}

// fingerprint identifies a state, together with the operations that have yet to take effect.
func fingerprint(s state, left []history.Op) string {
	var b []byte
	for _, op := range left {
		b = append(append(b, byte(op.ID)), op.In.Value...)
	}
	for _, key := range slices.Sorted(maps.Keys(s)) {
		b = fmt.Append(b, key, s[key])
	}
	return string(b)
}

// atomically is the semantics of an operation that takes effect at one moment.
func (r run) atomically(order []step, op history.Op) (steps []step) {
	s := stateAfter(order)
	for _, choice := range r.choices(s, op) {
		if got := execute(r.workload.Object, s, op.In, choice); r.explains(got, op) {
			steps = append(steps, step{Op: op, choice: choice, after: got.next, isMemoryless: true})
		}
	}
	return steps
}

// choices returns the store's choices for op that can make a difference; see execute.
func (r run) choices(s state, op history.Op) (all []int64) {
	o := s[op.In.Key]
	hasToken := op.In.F == history.Acquire && r.workload.Object != history.OnLock

	switch {
	case op.In.F == history.Poll, op.In.F == history.Dequeue:
		for n := range max(1, len(o.items)) {
			all = append(all, int64(n+1))
		}
	case op.In.F == history.Generate:
		all = append(all, integer(op.Out.Value))
	case r.judgesRevisions() && op.Out.Revision > 0:
		all = append(all, int64(op.Out.Revision))
	case hasToken, r.judgesRevisions() && !isLookup(op):
		// The smallest number leaves the most room, unless an operation names another.
		all = append(all, o.number+1)
		for _, other := range r.Ops {
			all = append(all, int64(other.Out.Revision), integer(other.In.Value), integer(other.Out.Value))
			for v := range other.Out.Value.Versions() {
				all = append(all, int64(v.Revision))
			}
		}
	default:
		all = append(all, o.number+1)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// explains reports whether the client of op can have got the given result.
func (r run) explains(got result, op history.Op) bool {
	if got.isRefused || op.Outcome == history.Unknown {
		return !got.isRefused
	}

	// A store need not tell revisions, offsets and tokens.
	want := op.Out
	if !r.judgesRevisions() || want.Revision == 0 || got.out.Revision == 0 {
		want.Revision = got.out.Revision
	}
	if want.Value == history.Absent && (op.In.F == history.Append || op.In.F == history.Acquire) {
		want.Value = got.out.Value
	}
	want.Value, got.out.Value = r.canonical(want.Value), r.canonical(got.out.Value)
	return want == got.out
}

// canonical returns one form for all the answers that mean the same.
func (r run) canonical(v history.Value) history.Value {
	switch kind := r.workload.Object; {
	case v == history.List():
		return history.Absent
	case kind == history.OnCounter:
		return history.Int(integer(v))
	case kind == history.OnBank:
		hasMoney := func(row history.Value) bool { return splitRows(row)[1] != "0" }
		return history.List(filter(splitRows(v), hasMoney)...)
	case v.IsList() && (kind == history.OnSet || kind == history.OnQueue):
		return history.List(slices.Sorted(v.Elements())...)
	default:
		return v
	}
}

func succeeded(op history.Op) bool { return op.Outcome == history.OK }

// isLookup reports whether op is known to have left the data as it was.
func isLookup(op history.Op) bool {
	switch op.In.F {
	case history.CAS:
		return succeeded(op) && !op.Out.Swapped
	case history.Dequeue:
		return succeeded(op) && op.Out.Value == history.Absent
	default:
		return op.In.F != crash && op.In.ReadOnly()
	}
}

func mayHaveUpdated(op history.Op) bool { return !isLookup(op) && op.Outcome != history.Failed }

func filter[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(one T) bool { return !keep(one) })
}

func anyPair(ops []history.Op, holds func(a, b history.Op) bool) bool {
	return slices.ContainsFunc(ops, func(a history.Op) bool {
		return slices.ContainsFunc(ops, func(b history.Op) bool { return a.ID != b.ID && holds(a, b) })
	})
}
