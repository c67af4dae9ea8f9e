package model

import (
	"fmt"
	"slices"

	"senkei/history"
)

// Beginner is a Model whose object may start in a state other than the state that Init returns.
//
// The model describes an initial state by setup steps, which are synthetic operations that lead from Init to that
// state. For example, a register that starts with 17 has one step, a write of 17. Code that traces where a value came
// from then needs no special rule for initial values. The steps are not operations of the history: no client performed
// them, and no report shows them.
type Beginner interface {
	// Begin returns the setup steps that lead to the initial state described by v. Each step has its input and output
	// filled in. The slice ops holds all operations on the object.
	//
	// If v is Absent, the user gave no initial state, and the model may infer one from ops. If v is malformed, the
	// error describes the expected form, with an example.
	Begin(v history.Value, ops []history.Op) (steps []history.Op, err error)
}

// Begin returns the setup steps that give an object of model m the initial value v, with IDs and positions
// assigned by [Steps]. If m is not a Beginner, Begin returns an error unless v is Absent.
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

// Steps turns the given operations into setup steps, which can be placed in front of a history to give the object
// its initial state. It returns copies with negative IDs and the outcome OK. The copies run one after another, and
// all of them complete before the history's first event.
func Steps(steps ...history.Op) []history.Op {
	steps = slices.Clone(steps)
	for i := range steps {
		back := len(steps) - i
		steps[i].ID, steps[i].Process, steps[i].Outcome = -back, history.Nemesis, history.OK
		steps[i].Invoke, steps[i].Complete = -2*back, -2*back+1
	}
	return steps
}

// IsStep reports whether op is a setup step: a synthetic operation that gives the object its initial state,
// such as a write of the initial value. No client performed such an operation.
func IsStep(op history.Op) bool { return op.ID < 0 }
