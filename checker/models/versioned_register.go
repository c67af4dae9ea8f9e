package models

import (
	"fmt"

	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/kv"
	"senkei/checker/models/internal/versioned"
	"senkei/history"
)

// VersionedRegister is a Register with deletes and revisions. It follows the register workload of Jepsen's etcd test.
// Each update gives the key a revision that is greater than all earlier revisions. A read returns the revision of the
// last update. If a result has no revision, or if a read finds the key absent, only the value is checked.
//
// Revisions distinguish two writes of the same value. This reduces backtracking, and exposes a write that was applied
// twice.
type VersionedRegister struct{}

var (
	_ model.Hinter[VersionedState]  = VersionedRegister{}
	_ model.Decider[VersionedState] = VersionedRegister{}
)

// VersionedState holds the register's value, and what is known about the revision of that value.
type VersionedState struct {
	Value history.Value
	// Revision is the revision of the last change. If no client saw that revision, the field holds the smallest
	// revision that the change can have had.
	Revision uint64
	Exact    bool // whether a result revealed Revision
}

// String returns "5 at revision 7", or "5 at revision 7 or later".
func (s VersionedState) String() string {
	text := fmt.Sprintf("%s at revision %d", s.Value, s.Revision)
	if !s.Exact {
		text += " or later"
	}
	return text
}

func (VersionedRegister) ID() string   { return "versioned-register" }
func (VersionedRegister) Name() string { return "versioned register" }

// Admit accepts read, write, cas and delete.
func (VersionedRegister) Admit(in history.Input) error {
	return admitOnly(in, history.Read, history.Write, history.CAS, history.Delete)
}

// Hints returns the model's hints. It builds on KV's Prune and Removable hints, which drop updates that nobody
// observed. Dropping a write is safe with revisions too. It only leaves a gap in the revisions, and this model
// allows gaps.
func (r VersionedRegister) Hints() model.Hints[VersionedState] {
	return model.Hints[VersionedState]{Kind: r.kind, Prune: kv.Prune, Removable: versioned.MarkRemovable}
}

// Init returns a register that has no value and is at revision 0.
func (VersionedRegister) Init() VersionedState { return VersionedState{} }

func (VersionedRegister) Step(s VersionedState, op history.Op) (next VersionedState, ok bool) {
	value, ok := KV{}.Step(s.Value, op)
	switch {
	case !ok:
		return s, false
	case inspect.IsReadOnly(&op):
		return s.observe(op)
	case op.In.F == history.CAS && s.Value != op.In.Expect:
		return s, true // an indeterminate compare-and-set that did not match
	case op.In.F == history.Delete && s.Value == history.Absent:
		return s, true // deleting an absent key changes nothing, whatever revision it returns
	default:
		return s.change(value, op)
	}
}

// observe checks that the revision in op's result agrees with s. op is a read or a refused compare-and-set.
// If s had only a lower bound on the revision, the returned state has the exact revision.
func (s VersionedState) observe(op history.Op) (next VersionedState, ok bool) {
	r := op.Out.Revision
	switch {
	case !inspect.IsAcked(op) || r == 0 || s.Value == history.Absent:
		return s, true
	case s.Exact:
		return s, r == s.Revision
	default:
		return VersionedState{Value: s.Value, Revision: r, Exact: true}, r >= s.Revision
	}
}

// change returns the state after op has stored the given value. The new state has the revision
// that op returned, and ok is false unless that revision is greater than the old one.
//
// If op returned no revision, the new state holds only a lower bound: the old revision plus 1.
func (s VersionedState) change(value history.Value, op history.Op) (next VersionedState, ok bool) {
	r := op.Out.Revision
	if !inspect.IsAcked(op) || r == 0 {
		return VersionedState{Value: value, Revision: s.Revision + 1}, true
	}
	return VersionedState{Value: value, Revision: r, Exact: true}, r > s.Revision
}

// Why returns the reason that Step refused op. It contrasts op's result with the register's actual value or
// revision.
func (VersionedRegister) Why(s VersionedState, op history.Op) string {
	if _, ok := (KV{}).Step(s.Value, op); !ok {
		return KV{}.Why(s.Value, op)
	}
	return fmt.Sprintf("it returned revision %d but the register held %s", op.Out.Revision, s)
}

// kind tells the search which operations leave the model's state unchanged (see model.Hints.Kind).
//
// The state holds not only the register's value, but also what the model knows about the revision, and a read can
// add to that knowledge. For example, a read that returns revision 7 turns "revision 5 or higher" into "revision
// 7". So kind vouches only for reads and refused compare-and-sets that returned no revision.
func (VersionedRegister) kind(op *history.Op) model.Kind {
	if inspect.IsReadOnly(op) && op.Out.Revision == 0 {
		return model.Finds
	}
	return model.Transforms
}

// Decide implements [model.Decider]. It takes O(n log n) time, and requires that there are no deletes and that the
// results carry their revisions.
func (VersionedRegister) Decide(ops []history.Op) (model.Decision, bool) {
	return versioned.Decide(ops)
}

// Order returns a linearization of a history that Decide has found legal.
func (VersionedRegister) Order(ops []history.Op) []int { return versioned.Order(ops) }
