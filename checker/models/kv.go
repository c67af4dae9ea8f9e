package models

import (
	"errors"
	"fmt"
	"slices"

	"senkei/checker/model"
	"senkei/history"
)

// KV models one key of a key-value store: a Register that also supports string append.
// An append to an absent key acts as a write.
type KV struct{}

var (
	_ model.Hinter[history.Value] = KV{}
	_ model.Cell[history.Value]   = KV{}
)

func (KV) ID() string   { return "key-value" }
func (KV) Name() string { return "key-value" }

// Admit accepts read, write, cas, delete, and append of a string.
func (KV) Admit(in history.Input) error {
	if _, isText := in.Value.Text(); in.F == history.Append && !isText {
		return errors.New("what is appended to a value is a text; a list has the model list")
	}
	return admitOnly(in, history.Read, history.Write, history.CAS, history.Delete, history.Append)
}

func (k KV) Hints() model.Hints[history.Value] {
	return model.Hints[history.Value]{
		StateBytes: func(s history.Value) int { return len(s) },
		Prepare:    k.prepare,
		Lookahead:  k.lookahead,
		Prune:      k.prune,
		Removable:  k.removable,
		Closure:    k.closure,
	}
}

func (KV) Init() history.Value { return history.Absent }

// Step applies op to a key that holds s. An append cannot succeed unless s is a string or Absent. If s is a number,
// for example, Step refuses an append that reported success, and ignores one whose outcome is unknown.
func (KV) Step(s history.Value, op history.Op) (next history.Value, ok bool) {
	switch op.In.F {
	case history.Append:
		before, isText := s.Text()
		if s != history.Absent && !isText {
			return s, !isAcked(op)
		}
		more, _ := op.In.Value.Text()
		return history.Text(before + more), true
	default:
		return Register{}.Step(s, op)
	}
}

// Access classifies op's effect on the key.
func (KV) Access(op *history.Op) model.Access[history.Value] {
	switch op.In.F {
	case history.Append:
		return model.Access[history.Value]{Kind: model.Transforms}
	default:
		return Register{}.Access(op)
	}
}

// Why returns the reason that Step refused op. It contrasts op's result with the key's actual value.
func (KV) Why(s history.Value, op history.Op) string {
	if op.In.F == history.Append {
		return fmt.Sprintf("it appended %s but the key held %s, which is not text", op.In.Value, s)
	}
	return Register{}.Why(s, op)
}

// removable marks the operations that no other operation's result depends on, so that a legal history stays
// legal without them (see model.Hints.Removable). It always marks the read-only operations. It also marks the
// updates that nobody observed, but only if the history can be translated into register operations.
func (KV) removable(ops []history.Op) []bool {
	if list, ok := toRegisterOps(ops); ok {
		return Register{}.removable(list)
	}
	return markIf(isReadOnly)(ops)
}

// fitsRegister reports whether ops has neither deletes nor appends.
func fitsRegister(ops []history.Op) bool {
	return !slices.ContainsFunc(ops, func(op history.Op) bool { return op.In.F == history.Delete || op.In.F == history.Append })
}

// isReadOnly reports whether op is a read or a refused compare-and-set.
func isReadOnly(op *history.Op) bool {
	return op.In.F == history.Read || isRefusedCAS(op)
}
