package models

import (
	"fmt"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/dict"
	"senkei/checker/models/internal/growonly"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// Set is a grow-only set that starts empty. A read returns each element once, in any order, and may return
// Absent for the empty set.
//
// The state is an immutable map, and an add costs one update of that map. A read costs a scan of its result.
// If the result has as many elements as the set, the read also costs one lookup per element.
type Set struct{ elementwise }

var (
	_ model.Hinter[SetState]    = Set{}
	_ model.Decider[SetState]   = Set{}
	_ model.Composite[SetState] = Set{}
)

// SetState holds the elements.
type SetState struct{ dict dict.Map }

// String returns the elements, such as "{1, 2}".
func (s SetState) String() string { return formatElements("{", s.dict.Keys(), "}") }

func (Set) ID() string   { return "set" }
func (Set) Name() string { return "set" }

// Admit accepts add and read.
func (Set) Admit(in history.Input) error { return admitOnly(in, history.Add, history.Read) }

func (Set) Hints() model.Hints[SetState] {
	return model.Hints[SetState]{
		Kind:       kindWithReads(history.Read),
		StateBytes: func(s SetState) int { return s.dict.Bytes() },
		Prune:      growonly.PruneSet,
		Removable:  growonly.MarkRemovable,
	}
}

func (Set) Init() SetState { return SetState{} }

func (Set) Step(s SetState, op history.Op) (next SetState, ok bool) {
	switch op.In.F {
	case history.Add:
		return SetState{s.dict.Put(op.In.Value, history.Absent)}, true
	case history.Read:
		return s, !inspect.IsAcked(op) || s.equals(op.Out.Value)
	default:
		panic(unsupportedFunc("set", op.In))
	}
}

// equals reports whether list holds exactly the elements of the set s, in any order and without duplicates.
func (s SetState) equals(list history.Value) bool {
	if !list.IsList() {
		return list == history.Absent && s.dict.Len() == 0
	}
	n := 0
	for range list.Elements() {
		n++
	}
	if n != s.dict.Len() {
		return false
	}
	seen := make(map[history.Value]bool, n)
	for v := range list.Elements() {
		if seen[v] || !s.dict.Has(v) {
			return false
		}
		seen[v] = true
	}
	return true
}

// Why returns the reason that Step refused op. It reports how the read differs from the set.
func (Set) Why(s SetState, op history.Op) string {
	found := op.Out.Value
	if !found.IsList() {
		return fmt.Sprintf("it returned %s but the set held %s", found, s)
	}
	seen := map[history.Value]bool{}
	for v := range found.Elements() {
		if !s.dict.Has(v) {
			return fmt.Sprintf("it returned %s, which was not in the set", v)
		}
		if seen[v] {
			return fmt.Sprintf("it returned %s twice", v)
		}
		seen[v] = true
	}
	missing := slices.DeleteFunc(s.dict.Keys(), func(v history.Value) bool { return seen[v] })
	return "it lacks " + formatElements("", missing, "")
}

// Decide implements [model.Decider]. It decides every history, in O(n log n) time plus time linear in the size of the
// results.
func (Set) Decide(ops []history.Op) (model.Decision, bool) { return growonly.DecideSet(ops) }

// Order returns a linearization of a history that Decide has found legal.
func (Set) Order(ops []history.Op) []int { return growonly.OrderSet(ops) }
