package models

import (
	"fmt"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/dict"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/uniqueid"
	"senkei/history"
)

// IDs models a generator of unique IDs. It follows the unique-ids workload of Jepsen and Maelstrom. A request for an ID
// constrains nothing if its outcome is unknown.
//
// The state is an immutable map of the IDs issued so far, and each request costs one update of that map.
type IDs struct{}

var _ model.Hinter[IDsState] = IDs{}

// IDsState holds the IDs issued so far.
type IDsState struct{ dict dict.Map }

// String returns the IDs, such as "{1, 2}".
func (s IDsState) String() string { return formatElements("{", s.dict.Keys(), "}") }

func (IDs) ID() string   { return "unique-ids" }
func (IDs) Name() string { return "source of unique names" }

// Admit accepts generate.
func (IDs) Admit(in history.Input) error { return admitOnly(in, history.Generate) }

func (i IDs) Hints() model.Hints[IDsState] {
	return model.Hints[IDsState]{StateBytes: func(s IDsState) int { return s.dict.Bytes() }, Prune: i.prune}
}

func (IDs) Init() IDsState { return IDsState{} }

func (IDs) Step(s IDsState, op history.Op) (next IDsState, ok bool) {
	switch {
	case op.In.F != history.Generate:
		panic(unsupportedFunc("source of unique names", op.In))
	case !inspect.IsAcked(op):
		return s, true
	case op.Out.Value == history.Absent || s.dict.Has(op.Out.Value):
		return s, false
	default:
		return IDsState{s.dict.Put(op.Out.Value, history.Absent)}, true
	}
}

// Why returns the reason that Step refused op. It reports a missing or duplicate ID.
func (IDs) Why(_ IDsState, op history.Op) string {
	if op.Out.Value == history.Absent {
		return "it was given no name"
	}
	return fmt.Sprintf("it was given %s, which had been given before", op.Out.Value)
}

// prune drops unacknowledged operations, which constrain nothing.
func (IDs) prune(ops []history.Op) []history.Op {
	return slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool { return !inspect.IsAcked(op) })
}

// Rival returns the other request that got the same ID as op.
func (IDs) Rival(ops []history.Op, op history.Op) (rival history.Op, found bool) {
	return uniqueid.FindRival(ops, op)
}
