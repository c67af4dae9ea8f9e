package models

import (
	"context"

	"senkei/checker/model"
	"senkei/checker/models/internal/register"
	"senkei/checker/models/internal/txnstore"
	"senkei/history"
)

// storeKey models one key of a Store as a register, so that the fast methods for registers can find
// violations on that key. Store.Divide restricts the transactions to the key.
//
// Only two things about such a transaction matter: the value that it read before writing, and the last value
// that it wrote. So the transaction acts as one Register operation: a read, a write, or a compare-and-set if
// it does both.
type storeKey struct{}

var (
	_ model.Hinter[history.Value]    = storeKey{}
	_ model.Cell[history.Value]      = storeKey{}
	_ model.Explainer[history.Value] = storeKey{}
)

// Divide splits the history by key, so that each key can be checked as a register of its own. It leaves out keys that
// do not behave as registers, such as keys that hold lists.
func (Store) Divide(ops []history.Op) []model.Part { return txnstore.Divide(ops, storeKey{}) }

func (storeKey) ID() string   { return "store-key" }
func (storeKey) Name() string { return "key of a store" }

func (k storeKey) Hints() model.Hints[history.Value] {
	return model.Hints[history.Value]{Removable: k.removable, Closure: k.closure}
}

func (storeKey) Init() history.Value { return history.Absent }

// Step applies op to a key that holds s.
func (storeKey) Step(s history.Value, op history.Op) (next history.Value, ok bool) {
	return Register{}.Step(s, txnstore.ToRegisterOp(op))
}

// Why returns the reason that Step refused op. It contrasts op's result with the key's actual value.
func (storeKey) Why(s history.Value, op history.Op) string {
	return Register{}.Why(s, txnstore.ToRegisterOp(op))
}

// Access classifies op's effect on the key.
func (storeKey) Access(op *history.Op) model.Access[history.Value] {
	as := txnstore.ToRegisterOp(*op)
	return Register{}.Access(&as)
}

// removable marks the transactions that can be dropped from the key's history without creating a violation.
// It converts them to register operations, and defers to register.MarkRemovable.
func (storeKey) removable(ops []history.Op) []bool {
	return register.MarkRemovable(txnstore.ToRegisterOps(ops))
}

// closure implements model.Hints.Closure. The returned function takes a subset of ops, and adds the writes that the
// subset's reads may have seen. register.Closure does the work, after the transactions have been converted to
// register operations.
func (storeKey) closure(ops []history.Op) func(part []int, most int) []int {
	return register.Closure(txnstore.ToRegisterOps(ops))
}

// Explain delegates to Store.Explain.
func (storeKey) Explain(ops, essential []history.Op, culprit history.Op) []string {
	return Store{}.Explain(ops, essential, culprit)
}

// NarrateContext delegates to Store.NarrateContext.
func (storeKey) NarrateContext(ctx context.Context, ops, essential []history.Op, culprit history.Op) ([]string, []history.Op) {
	return Store{}.NarrateContext(ctx, ops, essential, culprit)
}

// Infer returns false. Access already describes each operation exactly, so there is nothing to infer.
func (storeKey) Infer([]history.Op) (model.Cell[history.Value], bool) { return nil, false }

// Admit accepts only transactions.
func (storeKey) Admit(in history.Input) error { return Store{}.Admit(in) }
