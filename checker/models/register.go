package models

import (
	"fmt"

	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/register"
	"senkei/history"
)

// Register is a single value that supports read, write, compare-and-set and delete. It starts absent. [KV] decides a
// key with many deletes faster.
type Register struct{}

var (
	_ model.Hinter[history.Value] = Register{}
	_ model.Cell[history.Value]   = Register{}
)

func (Register) ID() string   { return "register" }
func (Register) Name() string { return "register" }

// Admit accepts read, write, cas and delete.
func (Register) Admit(in history.Input) error {
	return admitOnly(in, history.Read, history.Write, history.CAS, history.Delete)
}

func (Register) Hints() model.Hints[history.Value] {
	return model.Hints[history.Value]{Prune: register.Prune, Removable: register.MarkRemovable, Closure: register.Closure}
}

func (Register) Init() history.Value { return history.Absent }

// Step applies op to a register that holds s.
func (Register) Step(s history.Value, op history.Op) (next history.Value, ok bool) {
	switch op.In.F {
	case history.Read:
		return s, op.Outcome != history.OK || op.Out.Value == s
	case history.Write:
		return op.In.Value, true
	case history.Delete:
		return history.Absent, true
	case history.CAS:
		switch {
		case op.Outcome == history.OK && !op.Out.Swapped:
			return s, s == op.Out.Value && s != op.In.Expect
		case s == op.In.Expect:
			return op.In.Value, true
		default:
			return s, op.Outcome != history.OK
		}
	default:
		panic(unsupportedFunc("register", op.In))
	}
}

// Access classifies op's effect on the register.
func (Register) Access(op *history.Op) model.Access[history.Value] {
	acknowledged := op.Outcome == history.OK
	switch {
	case op.In.F == history.Write:
		return model.Access[history.Value]{Kind: model.Stores, Stored: op.In.Value}
	case op.In.F == history.Delete:
		return model.Access[history.Value]{Kind: model.Stores, Stored: history.Absent}
	case inspect.MaySwap(op):
		return model.Access[history.Value]{Kind: model.Swaps, Found: op.In.Expect, Stored: op.In.Value}
	case !acknowledged:
		return model.Access[history.Value]{Kind: model.Nothing}
	case op.In.F == history.CAS && op.Out.Value == op.In.Expect:
		return model.Access[history.Value]{Kind: model.Contradicts}
	default:
		return model.Access[history.Value]{Kind: model.Finds, Found: op.Out.Value}
	}
}

// Why returns the reason that Step refused op. It contrasts op's result with the register's actual value.
func (Register) Why(s history.Value, op history.Op) string {
	switch {
	case op.In.F == history.Read:
		return fmt.Sprintf("it returned %s but the register held %s", op.Out.Value, s)
	case op.Out.Swapped:
		return fmt.Sprintf("it replaced %s but the register held %s", op.In.Expect, s)
	case op.Out.Value != s:
		return fmt.Sprintf("it found %s but the register held %s", op.Out.Value, s)
	default:
		return fmt.Sprintf("it was refused although the register held %s, as it expected", s)
	}
}

// Infer implements model.Cell, and always returns false. Its job is to work out which values an operation read and
// wrote, but a register's operations state those values themselves.
func (Register) Infer([]history.Op) (model.Cell[history.Value], bool) { return nil, false }
