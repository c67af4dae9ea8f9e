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

// Rival returns the other request that got the same ID as op. In a long history, a search would give up before only
// these two are left.
func (IDs) Rival(ops []history.Op, op history.Op) (rival history.Op, found bool) {
	for _, other := range ops {
		isEarlier := other.ID != op.ID && !model.IsStep(other) && isAcked(other) && other.Complete <= op.Complete
		if isEarlier && other.Out.Value == op.Out.Value && op.Out.Value != history.Absent {
			return other, true
		}
	}
	return history.Op{}, false
}

// narrate puts a violation into words. It points out the clients that received a duplicate ID, or no ID.
func (i IDs) narrate(ops, _ []history.Op, culprit history.Op) *narrative {
	switch rival, found := i.Rival(ops, culprit); {
	case found:
		pair := []history.Op{rival, culprit}
		slices.SortStableFunc(pair, func(a, b history.Op) int { return a.Invoke - b.Invoke })
		return tell(fmt.Sprintf("name %s was given twice: to %s%s and to %s%s",
			culprit.Out.Value, clientName(pair[0]), pair[0].On(), clientName(pair[1]), pair[1].On())).about(pair...)
	case culprit.Out.Value == history.Absent:
		return tell(fmt.Sprintf("%s was given no name", clientName(culprit))).about(culprit)
	default:
		return tell(fmt.Sprintf("name %s was given to %s%s, but it had been given before the history began",
			culprit.Out.Value, clientName(culprit), culprit.On())).about(culprit)
	}
}
