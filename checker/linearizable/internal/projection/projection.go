package projection

import (
	"senkei/checker/model"
	"senkei/history"
)

// Model specifies a register that has only two values: the one that we are tracking, and "anything else". The
// function [Of] rewrites an ordinary history for this model. If the tracked value is 1, then write(1) becomes
// write([It]), and both write(2) and write(3) become write([Other]).
//
// If the simplified history is not linearizable, neither is the original. The converse does not hold. With only
// two states, a search backtracks much less than on an original history whose values keep repeating.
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

// Step applies op, which must come from the function [Of]. The state is a single bit, which says whether the
// register holds the value that the caller of that function chose to track.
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
			// The register does not hold the value that this compare-and-set expects, so nothing changes. That
			// is legal only if the client was not told that the compare-and-set succeeded.
			return hasChosen, !acknowledged
		}
		// Let the compare-and-set succeed. That is a guess, because all untracked values look alike here:
		// cas(2, 3) seems to match even if the register holds 4.
		//
		// The guess cannot cause a false violation. If the compare-and-set was acknowledged, it really did
		// succeed. If its outcome is unknown, the search also tries the orders that leave it out.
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

// Of rewrites a register's history for [Model], so that it distinguishes only value from everything else. If
// value is 1, then write(1) becomes write([It]), and write(2) becomes write([Other]). If the register starts
// out holding value, the result begins with a synthetic write of that value.
//
// Each operation must amount to a read, a write or a compare-and-set, which model.Supports(m, ops) checks.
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
