package models

import (
	"context"
	"maps"
	"slices"

	"senkei/checker/model"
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

// Divide splits the history by key, so that each key can be checked as a register of its own.
//
// The result leaves out keys that do not behave as registers, such as keys that hold lists. It also leaves out the
// key "". That is safe, because checking single keys is only a quick way to find violations. The check of the whole
// history still covers every key.
func (Store) Divide(ops []history.Op) []model.Part {
	parts, skip := map[string][]history.Op{}, map[string]bool{}
	for _, op := range ops {
		done := byKey(op.Out.Value)
		for key, asked := range byKey(op.In.Value) {
			part := op
			part.In.Value = history.Transaction(asked...)
			if isAcked(op) {
				part.Out.Value = history.Transaction(done[key]...)
			}
			parts[key] = append(parts[key], part)
			skip[key] = skip[key] || isComplex(part)
		}
	}
	var list []model.Part
	for _, key := range slices.Sorted(maps.Keys(parts)) {
		if !skip[key] && key != "" {
			list = append(list, model.Part{Name: key, Cell: storeKey{}, Ops: parts[key]})
		}
	}
	return list
}

// byKey groups a transaction's micro-operations by key.
func byKey(transaction history.Value) map[string][]history.Micro {
	keys := map[string][]history.Micro{}
	for m := range transaction.Micros() {
		keys[m.Key] = append(keys[m.Key], m)
	}
	return keys
}

// isComplex reports whether op, a transaction on one key, cannot be reduced to a single register operation.
// That is the case if op uses lists, or contradicts itself, for example by writing 1 and then reading 2.
func isComplex(op history.Op) bool {
	held, known := history.Absent, false
	for m := range op.Done().Micros() {
		usesList := m.F == history.Append || m.Value.IsList()
		hasResult := isAcked(op) && m.F == history.Read
		contradicts := hasResult && known && m.Value != held
		if usesList || contradicts {
			return true
		}
		if m.F == history.Write || isAcked(op) {
			held, known = m.Value, true
		}
	}
	return false
}

// register converts op to the equivalent operation on a Register.
func (storeKey) register(op history.Op) history.Op {
	var found, stored history.Value
	reads, writes, key := false, false, ""
	for m := range op.Done().Micros() {
		key = m.Key
		switch {
		case m.F == history.Write:
			stored, writes = m.Value, true
		case !writes && isAcked(op):
			found, reads = m.Value, true
		}
	}
	switch {
	case reads && writes:
		op.In = history.Input{F: history.CAS, Key: key, Expect: found, Value: stored}
		op.Out = history.Output{Swapped: true}
	case writes:
		op.In, op.Out = history.Input{F: history.Write, Key: key, Value: stored}, history.Output{}
	default:
		op.In, op.Out = history.Input{F: history.Read, Key: key}, history.Output{Value: found}
	}
	return op
}

func (k storeKey) registers(ops []history.Op) []history.Op {
	list := make([]history.Op, len(ops))
	for i, op := range ops {
		list[i] = k.register(op)
	}
	return list
}

func (storeKey) ID() string   { return "store-key" }
func (storeKey) Name() string { return "key of a store" }

func (k storeKey) Hints() model.Hints[history.Value] {
	return model.Hints[history.Value]{Removable: k.removable, Closure: k.closure}
}

func (storeKey) Init() history.Value { return history.Absent }

// Step applies op to a key that holds s.
func (k storeKey) Step(s history.Value, op history.Op) (next history.Value, ok bool) {
	return Register{}.Step(s, k.register(op))
}

// Why returns the reason that Step refused op. It contrasts op's result with the key's actual value.
func (k storeKey) Why(s history.Value, op history.Op) string {
	return Register{}.Why(s, k.register(op))
}

// Access classifies op's effect on the key.
func (k storeKey) Access(op *history.Op) model.Access[history.Value] {
	as := k.register(*op)
	return Register{}.Access(&as)
}

// removable marks the transactions that can be dropped from the key's history without creating a violation.
// It converts them to register operations, and defers to Register.removable.
func (k storeKey) removable(ops []history.Op) []bool { return Register{}.removable(k.registers(ops)) }

// closure implements model.Hints.Closure. The returned function takes a subset of ops, and adds the writes that the
// subset's reads may have seen. Register.closure does the work, after the transactions have been converted to
// register operations.
func (k storeKey) closure(ops []history.Op) func(part []int, most int) []int {
	return Register{}.closure(k.registers(ops))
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
