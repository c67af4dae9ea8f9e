package linearizable

import (
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/checker/linearizable/internal/minimize"
	"senkei/checker/model"
	"senkei/history"
)

// This file supports objects that do not start in the model's Init state. CheckKey prepends synthetic
// operations, called setup steps, that lead to the initial state (see model.Beginner). The steps have
// negative IDs, and are removed again from the operations and orders that a verdict lists.

// Beginning returns the same linearizability property as [Of], for objects that start with the given initial
// values. A key with an initial value gets an Unknown verdict if m does not implement model.Beginner, or if m
// rejects the value.
func Beginning[S comparable](m model.Model[S], initial history.Initial) checker.Keyed {
	l := newProperty(m)
	l.initial = initial
	return l
}

// Initial returns the objects' initial values. See checker.InitialOf.
func (l linearizable) Initial() history.Initial { return l.initial }

// prependSetup inserts the key's setup steps before the operations of h, and returns how many there are. It
// shifts all event positions to make room.
//
// Setup steps are synthetic operations that establish the initial state, such as a write of the initial
// value. With them, the engines need no special case for initial values.
func (l linearizable) prependSetup(key string, h history.History) (_ history.History, steps int, err error) {
	first, err := l.setupSteps(key, h.Ops)
	if len(first) == 0 {
		return h, 0, err
	}
	h.Ops = slices.Concat(first, h.Ops)
	for i := range h.Ops {
		shiftOp(&h.Ops[i], 2*len(first))
	}
	h.Faults = slices.Clone(h.Faults)
	shiftFaults(h.Faults, 2*len(first))
	return h, len(first), err
}

// setupSteps returns the setup steps of a key. See model.Begin.
func (l linearizable) setupSteps(key string, ops []history.Op) ([]history.Op, error) {
	return model.Begin(l.model, l.initial.Of(key), ops)
}

// orderWithoutSetupSteps removes the setup steps, which have negative IDs, from an order.
func orderWithoutSetupSteps(ids []int) []int {
	return slices.DeleteFunc(ids, func(id int) bool { return id < 0 })
}

// restoreRecorded makes the operations in c match the recorded history again, so that they can be shown to
// the user. CheckKey works on a modified copy of the history. steps is the number of synthetic operations
// that it prepended to set up the initial state.
func restoreRecorded(c *checker.Core, steps int) {
	c.Each(func(op *history.Op) {
		// Remove the annotations that model.Read added for the checker's own use.
		*op = model.Plain(*op)
		// Restore the original positions. To make room for the synthetic operations at the front, every real
		// operation was moved later, by two positions for each synthetic one.
		shiftOp(op, -2*steps)
	})
	shiftFaults(c.Faults, -2*steps)
}

func shiftOp(op *history.Op, by int) {
	op.Invoke += by
	op.Complete = history.Shift(op.Complete, by)
}

func shiftFaults(faults []history.FaultInterval, by int) {
	for i := range faults {
		faults[i] = faults[i].Moved(by)
	}
}

// describeInitial returns a sentence that states the initial value v, or nil if v is absent or empty.
func describeInitial(key string, v history.Value) []string {
	switch {
	case v == history.Absent || v == "{}" || v == "[]":
		return nil
	case key == "":
		return []string{fmt.Sprintf("The object began with %s.", v)}
	default:
		return []string{fmt.Sprintf("The key %s began with %s.", history.ShowKey(key), v)}
	}
}

// protectSetupSteps keeps the minimizer from dropping the synthetic operations that set up the initial state.
// removable marks the operations that may be dropped. The returned function marks the same ones, except for
// those synthetic operations. It is nil if removable is nil.
func protectSetupSteps(removable func([]history.Op) []bool) func([]history.Op) []bool {
	if removable == nil {
		return nil
	}
	return func(ops []history.Op) []bool {
		marked := removable(ops)
		for i := 0; i < len(ops) && model.IsStep(ops[i]); i++ {
			marked[i] = false
		}
		return marked
	}
}

// withSetupSteps returns the minimized history core with all setup steps in front. Setup steps are the
// synthetic operations at the start of ops that establish the initial state. The violation may not need all
// of them, but its explanation refers to the whole initial state.
//
// If the violation concerns only some keys or elements of the object, parts names them, and the setup steps
// are trimmed to match.
func withSetupSteps(ops, core []history.Op, parts []string) []history.Op {
	n := slices.IndexFunc(ops, func(op history.Op) bool { return !model.IsStep(op) })
	if n <= 0 {
		return core
	}
	return append(minimize.Within(ops[:n], parts), withoutSetupSteps(core)...)
}

func withoutSetupSteps(core []history.Op) []history.Op { return slices.DeleteFunc(core, model.IsStep) }
