package model

import (
	"fmt"
	"slices"

	"senkei/history"
)

// Beginner is a Model of an object that need not begin as Init has it.
//
// An object's first state is described by steps that lead there from Init. So a model describes
// each first state once, and code that traces where a value came from needs no special rules for
// initial values. The steps are not operations of the history: no client performed them, and
// nothing reports them.
type Beginner interface {
	// Begin returns the steps to the first state that v describes, each with its request and its
	// answer. v is Absent where nobody said what the object begins with; ops are all operations on
	// the object, from which a model may infer it. The error says what v has to be, with an example.
	Begin(v history.Value, ops []history.Op) (steps []history.Op, err error)
}

// Begin returns the steps by which an object of m begins with v, see Beginner. They have ended one
// after the other before position 0, and their IDs are negative.
func Begin(m interface{ ID() string }, v history.Value, ops []history.Op) ([]history.Op, error) {
	b, ok := m.(Beginner)
	if !ok {
		if v != history.Absent {
			return nil, fmt.Errorf("the model %s always begins in the same way", m.ID())
		}
		return nil, nil
	}
	steps, err := b.Begin(v, ops)
	return Steps(steps...), err
}

// Steps returns steps that have ended one after the other before position 0, with negative IDs.
func Steps(steps ...history.Op) []history.Op {
	steps = slices.Clone(steps)
	for i := range steps {
		back := len(steps) - i
		steps[i].ID, steps[i].Process, steps[i].Outcome = -back, history.Nemesis, history.OK
		steps[i].Invoke, steps[i].Complete = -2*back, -2*back+1
	}
	return steps
}

// IsStep reports whether op is a step to a first state, and no operation of a history.
func IsStep(op history.Op) bool { return op.ID < 0 }
