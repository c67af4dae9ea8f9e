package models

import (
	"fmt"

	"senkei/checker/model"
	"senkei/checker/models/internal/growonly"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// List supports appending a value and reading the whole list. It is Elle's list-append object
// (Kingsbury and Alvaro, "Elle", 2020) without transactions. It starts empty, and a read may
// return Absent for the empty list.
//
// The state is the encoded list: an append copies it, and a read compares it.
type List struct{ elementwise }

var (
	_ model.Hinter[history.Value]    = List{}
	_ model.Decider[history.Value]   = List{}
	_ model.Composite[history.Value] = List{}
)

func (List) ID() string   { return "list" }
func (List) Name() string { return "list" }

// Admit accepts append and read.
func (List) Admit(in history.Input) error { return admitOnly(in, history.Append, history.Read) }

func (l List) Hints() model.Hints[history.Value] {
	return model.Hints[history.Value]{
		Kind:       kindWithReads(history.Read),
		StateBytes: func(s history.Value) int { return len(s) },
		Removable:  growonly.MarkRemovable,
	}
}

func (List) Init() history.Value { return history.List() }

func (List) Step(s history.Value, op history.Op) (next history.Value, ok bool) {
	switch op.In.F {
	case history.Append:
		return appendToList(s, op.In.Value), true
	case history.Read:
		bothEmpty := op.Out.Value == history.Absent && s == history.List()
		return s, !inspect.IsAcked(op) || op.Out.Value == s || bothEmpty
	default:
		panic(unsupportedFunc("list", op.In))
	}
}

// appendToList returns the list with v at its end.
func appendToList(list, v history.Value) history.Value {
	if list == history.List() {
		return history.List(v)
	}
	return list[:len(list)-1] + "," + v + "]"
}

// Why returns the reason that Step refused op. It reports the list's actual contents.
func (List) Why(s history.Value, op history.Op) string {
	return fmt.Sprintf("it returned %s but the list was %s", op.Out.Value, s)
}

// Decide implements [model.Decider]. It takes O(n log n) time plus time linear in the size of the results, and
// requires that no value is appended twice.
func (List) Decide(ops []history.Op) (model.Decision, bool) { return growonly.DecideList(ops) }

// Order returns a linearization of a history that Decide has found legal.
func (List) Order(ops []history.Op) []int { return growonly.OrderList(ops) }
