package projection

import (
	"senkei/checker/model"
	"senkei/history"
)

// Model specifies a simplified register, whose state is a single bit: whether the real register holds one
// chosen value. Its operations, which [Of] produces, use only two values. The constant [It] stands for the
// chosen value, and [Other] stands for all others. If 1 is chosen, write(1) becomes write(It), and both
// write(2) and write(3) become write(Other).
//
// If the simplified history is not linearizable, neither is the real one. The converse does not hold. With
// only two states, a search backtracks much less than on a real history whose values keep repeating.
type Model struct{}

var (
	_ model.Model[bool]  = Model{}
	_ model.Hinter[bool] = Model{}
)

const (
	Finds       history.Func  = "finds"
	Stores      history.Func  = "stores"
	Swaps       history.Func  = "swaps"
	contradicts history.Func  = "nonsense"
	It          history.Value = "it"
	Other       history.Value = "other"
)

func (Model) ID() string   { return "projection" }
func (Model) Name() string { return "projection" }
func (Model) Init() bool   { return false }

// Step applies op to the simplified register, which remembers only whether the real register has one chosen
// value. That single bit is the state, hasChosen. op must come from [Of].
func (Model) Step(hasChosen bool, op history.Op) (next, ok bool) {
	acknowledged := op.Outcome == history.OK
	mayMatch := hasChosen == (op.In.Expect == It)
	switch op.In.F {
	case Finds:
		return hasChosen, mayMatch
	case Stores:
		return op.In.Value == It, true
	case Swaps:
		if !mayMatch {
			// The real register cannot have held the expected value, so the compare-and-set had no effect.
			// That is legal only if its outcome is unknown.
			return hasChosen, !acknowledged
		}
		// Assume that the compare-and-set succeeds. It may really have failed, because this model cannot tell
		// most values apart. But that never causes a false violation: an acknowledged compare-and-set did
		// succeed, and the search is free to leave out one of unknown outcome.
		return op.In.Value == It, true
	default:
		return hasChosen, false
	}
}

func (Model) Admit(history.Input) error { return nil }

func (Model) Why(bool, history.Op) string { return "" }

func (Model) Hints() model.Hints[bool] {
	return model.Hints[bool]{Kind: func(op *history.Op) model.Kind {
		switch op.In.F {
		case Finds, contradicts:
			return model.Finds
		case Stores:
			return model.Stores
		default:
			return model.Transforms
		}
	}}
}

// Of simplifies the operations on a register for use with [Model], which tracks only whether the register
// holds `value`. It replaces `value` with the constant [It], and all other values with [Other]. If the
// register starts out holding `value`, the result begins with a synthetic write of that value.
//
// Each operation must amount to a read, a write or a compare-and-set, which model.Knows(m, ops) checks.
func Of[S comparable](m model.Cell[S], ops []history.Op, value S) []history.Op {
	name := func(v S) history.Value {
		if v == value {
			return It
		}
		return Other
	}
	list := make([]history.Op, 0, len(ops)+1)
	if m.Init() == value {
		list = append(list, history.Op{
			Process: history.Nemesis, In: history.Input{F: Stores, Value: It}, Outcome: history.OK, Invoke: -2,
			Complete: -1,
		})
	}
	for i := range ops {
		op := history.Op{Invoke: ops[i].Invoke, Complete: ops[i].Complete, Outcome: ops[i].Outcome}
		if op.Outcome == history.Unknown {
			op.Complete = history.Never // ignore any deadline that the model's Prune hint inferred
		}
		switch access := m.Access(&ops[i]); access.Kind {
		case model.Nothing:
			continue
		case model.Finds:
			op.In = history.Input{F: Finds, Expect: name(access.Found)}
		case model.Stores:
			op.In = history.Input{F: Stores, Value: name(access.Stored)}
		case model.Swaps:
			op.In = history.Input{F: Swaps, Expect: name(access.Found), Value: name(access.Stored)}
		case model.Contradicts:
			op.In = history.Input{F: contradicts}
		}
		list = append(list, op)
	}
	return list
}
