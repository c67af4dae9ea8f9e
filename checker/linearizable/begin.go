package linearizable

import (
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/checker/linearizable/minimize"
	"senkei/checker/model"
	"senkei/history"
)

// Beginning is Of for objects that begin as initial says. The model must be a model.Beginner, and
// know what to make of it: else no key is judged.
func Beginning[S comparable](m model.Model[S], initial history.Initial) checker.Keyed {
	l := of(m)
	l.initial = initial
	return l
}

// Initial returns what the objects begin with, see checker.InitialOf.
func (l linearizable) Initial() history.Initial { return l.initial }

// begin puts the steps to the first state of a key before its history, whose events move back. So
// every engine meets the first state, and each decision knows where the object's first values are from.
func (l linearizable) begin(key string, h history.History) (_ history.History, steps int, err error) {
	first, err := l.steps(key, h.Ops)
	if len(first) == 0 {
		return h, 0, err
	}
	h.Ops = slices.Concat(first, h.Ops)
	for i := range h.Ops {
		moveOp(&h.Ops[i], 2*len(first))
	}
	h.Faults = slices.Clone(h.Faults)
	moveFaults(h.Faults, 2*len(first))
	return h, len(first), err
}

// steps returns those to the first state of a key, see model.Begin.
func (l linearizable) steps(key string, ops []history.Op) ([]history.Op, error) {
	return model.Begin(l.model, l.initial.Of(key), ops)
}

// orderWithoutSteps takes the steps out of an order.
func orderWithoutSteps(ids []int) []int {
	return slices.DeleteFunc(ids, func(id int) bool { return id < 0 })
}

// asWritten shows a core as the history has it: not as the model read it, and not moved by the steps that begin added.
func asWritten(c *checker.Core, steps int) {
	c.Each(func(op *history.Op) {
		*op = model.Plain(*op)
		moveOp(op, -2*steps)
	})
	moveFaults(c.Faults, -2*steps)
}

func moveOp(op *history.Op, by int) {
	op.Invoke += by
	op.Complete = history.Moved(op.Complete, by)
}

func moveFaults(faults []history.Span, by int) {
	for i := range faults {
		faults[i] = faults[i].Moved(by)
	}
}

// began says what an object began with, unless that is empty or what its model has it begin with.
func began(key string, v history.Value) []string {
	switch {
	case v == history.Absent || v == "{}" || v == "[]":
		return nil
	case key == "":
		return []string{fmt.Sprintf("The object began with %s.", v)}
	default:
		return []string{fmt.Sprintf("The key %s began with %s.", history.ShowKey(key), v)}
	}
}

// sparingSteps returns what marks the operations that removable does, but no steps; nil for nil.
func sparingSteps(removable func([]history.Op) []bool) func([]history.Op) []bool {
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

// withSteps returns the operations of a core with all steps to the first state, within its parts:
// the violation may not need some of them, but its explanation speaks of that state.
func withSteps(ops, core []history.Op, parts []string) []history.Op {
	n := slices.IndexFunc(ops, func(op history.Op) bool { return !model.IsStep(op) })
	if n <= 0 {
		return core
	}
	return append(minimize.Within(ops[:n], parts), withoutSteps(core)...)
}

func withoutSteps(core []history.Op) []history.Op { return slices.DeleteFunc(core, model.IsStep) }
