package models

import (
	"errors"
	"fmt"

	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/kv"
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
		Prepare:    func(ops []history.Op) model.Model[history.Value] { return kv.Prepare(k, ops) },
		Lookahead:  func(ops []history.Op) model.Lookahead[history.Value] { return kv.Lookahead(ops, k.Step) },
		Prune:      kv.Prune,
		Removable:  kv.MarkRemovable,
		Closure:    kv.Closure,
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
			return s, !inspect.IsAcked(op)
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

// Decide implements [model.Decider]. It usually decides a history with deletes and unique values. In a history with
// appends, it finds only simple violations.
func (k KV) Decide(ops []history.Op) (model.Decision, bool) { return kv.Decide(ops, k.Step) }

// Order returns a linearization of a history that Decide has found legal.
func (KV) Order(ops []history.Op) []int { return kv.Order(ops) }

// Infer lets a key with appends be checked as a register. An append concatenates a string to the key's value, and
// Infer works out from the reads what that value was.
//
// For example, one client writes "a", another appends "b", and a read returns "ab". The append then counts as a
// compare-and-set from "a" to "ab". An append whose text nobody observed counts as a plain write of a unique value.
//
// Infer fails if it cannot tell which operation produced a value. It also fails unless all stored values are
// non-empty strings.
func (KV) Infer(ops []history.Op) (model.Cell[history.Value], bool) {
	appends, ok := kv.InferAppends(ops)
	return inferredKV{appends: appends}, ok
}

// inferredKV is a KV that is specialized to one history, whose appends it treats as register operations.
type inferredKV struct {
	KV
	appends kv.Appends
}

// Access classifies op's effect on the key.
func (k inferredKV) Access(op *history.Op) model.Access[history.Value] {
	if op.In.F == history.Append {
		return k.appends.Access(op)
	}
	return k.KV.Access(op)
}
