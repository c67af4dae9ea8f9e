package models

import (
	"fmt"
	"slices"

	"senkei/checker/model"
	"senkei/history"
)

// IDs models a generator of unique IDs. It follows the unique-ids workload of Jepsen and Maelstrom. A request for an ID
// constrains nothing if its outcome is unknown.
//
// The state is an immutable map of the IDs issued so far, and each request costs one update of that map.
type IDs struct{}

var _ model.Hinter[IDsState] = IDs{}

// IDsState holds the IDs issued so far.
type IDsState struct{ dict dict }

// String returns the IDs, such as "{1, 2}".
func (s IDsState) String() string { return formatElements("{", s.dict.keys(), "}") }

func (IDs) ID() string   { return "unique-ids" }
func (IDs) Name() string { return "source of unique names" }

// Admit accepts generate.
func (IDs) Admit(in history.Input) error { return admitOnly(in, history.Generate) }

func (i IDs) Hints() model.Hints[IDsState] {
	return model.Hints[IDsState]{StateBytes: func(s IDsState) int { return s.dict.bytes() }, Prune: i.prune}
}

func (IDs) Init() IDsState { return IDsState{} }

func (IDs) Step(s IDsState, op history.Op) (next IDsState, ok bool) {
	switch {
	case op.In.F != history.Generate:
		panic(unsupportedFunc("source of unique names", op.In))
	case !isAcked(op):
		return s, true
	case op.Out.Value == history.Absent || s.dict.has(op.Out.Value):
		return s, false
	default:
		return IDsState{s.dict.put(op.Out.Value, history.Absent)}, true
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
	return slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool { return !isAcked(op) })
}

// Explain puts a violation into words. It points out the clients that received a duplicate ID, or no ID.
func (IDs) Explain(ops, essential []history.Op, culprit history.Op) []string {
	// In a long history, the search for the essential operations may give up before only two are left.
	other := slices.IndexFunc(ops, func(op history.Op) bool {
		return op.ID != culprit.ID && !model.IsStep(op) && isAcked(op) && op.Out.Value == culprit.Out.Value
	})
	if len(essential) != 2 && other >= 0 && culprit.Out.Value != history.Absent {
		essential = []history.Op{ops[other], culprit}
	}

	switch {
	case len(essential) == 2 && essential[0].Out.Value == essential[1].Out.Value:
		return asSentences(fmt.Sprintf("name %s was given twice: to %s%s and to %s%s",
			essential[0].Out.Value, clientName(essential[0]), essential[0].On(), clientName(essential[1]),
			essential[1].On()))
	case culprit.Out.Value == history.Absent:
		return asSentences(fmt.Sprintf("%s was given no name", clientName(culprit)))
	default:
		return asSentences(fmt.Sprintf("name %s was given to %s%s, but it had been given before the history began",
			culprit.Out.Value, clientName(culprit), culprit.On()))
	}
}
