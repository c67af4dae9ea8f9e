package blackbox

import "slices"

// This file decides whether the frontier search may treat two states as one.
//
// That search asks more of Equal than Porcupine does: it takes an operation for a read if the state afterwards is
// Equal to the state before. An Equal that ignores a field which Step reads would thus cause wrong verdicts. So the
// search confirms each match by comparing the states' contents.

// mismatchesBeforeTrust is how often the search keeps two states apart because their contents differ, although Equal
// matches them. After that it assumes that the model has many representations of one state, such as a set in an
// unsorted slice, and relies on Equal alone.
const mismatchesBeforeTrust = 1 << 8

// sameState reports whether a and b are interchangeable. If only the model's Equal says so, it sets s.reliedOnEqual.
func (s *search) sameState(a, b any) bool {
	s.work++
	switch n := a.(type) { // for a number, comparing the contents is cheaper than asking Equal
	case int:
		other, ok := b.(int)
		return ok && n == other
	case int64:
		other, ok := b.(int64)
		return ok && n == other
	}
	if s.model.Equal == nil {
		return s.model.equal(a, b)
	}
	if sameBits(a, b) {
		return true
	}
	if !s.model.callEqual(a, b) {
		return false
	}
	if s.reliedOnEqual || sameContents(a, b) {
		return true
	}
	s.mismatches++
	s.reliedOnEqual = s.mismatches > mismatchesBeforeTrust && !s.distrustsEqual
	return s.reliedOnEqual
}

// sameContents reports whether two Equal states are also deeply equal. It ignores the order within a []any, which is
// the set of states of a nondeterministic model.
func sameContents(a, b any) bool {
	as, isSet := a.([]any)
	bs, _ := b.([]any)
	if !isSet || len(as) != len(bs) || len(as) == 0 {
		return deepEqual(a, b)
	}
	for i, state := range as {
		matches := func(other any) bool { return deepEqual(state, other) }
		if !matches(bs[i]) && !slices.ContainsFunc(bs, matches) {
			return false
		}
	}
	return true
}
