package txnstore

import (
	"maps"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// Divide splits the history by key, so that each key can be checked as a register of its own. cell is the model
// of such a key.
//
// The result leaves out keys that do not behave as registers, such as keys that hold lists. It also leaves out the
// key "". That is safe, because checking single keys is only a quick way to find violations. The check of the whole
// history still covers every key.
func Divide(ops []history.Op, cell model.Cell[history.Value]) []model.Part {
	parts, skip := map[string][]history.Op{}, map[string]bool{}
	for _, op := range ops {
		done := groupByKey(op.Out.Value)
		for key, asked := range groupByKey(op.In.Value) {
			part := op
			part.In.Value = history.Transaction(asked...)
			if inspect.IsAcked(op) {
				part.Out.Value = history.Transaction(done[key]...)
			}
			parts[key] = append(parts[key], part)
			skip[key] = skip[key] || isComplex(part)
		}
	}
	var list []model.Part
	for _, key := range slices.Sorted(maps.Keys(parts)) {
		if !skip[key] && key != "" {
			list = append(list, model.Part{Name: key, Cell: cell, Ops: parts[key]})
		}
	}
	return list
}

// groupByKey groups a transaction's micro-operations by key.
func groupByKey(transaction history.Value) map[string][]history.Micro {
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
		hasResult := inspect.IsAcked(op) && m.F == history.Read
		contradicts := hasResult && known && m.Value != held
		if usesList || contradicts {
			return true
		}
		if m.F == history.Write || inspect.IsAcked(op) {
			held, known = m.Value, true
		}
	}
	return false
}

// ToRegisterOp converts op, a transaction in a part from [Divide], to the equivalent operation on a register.
func ToRegisterOp(op history.Op) history.Op {
	var found, stored history.Value
	reads, writes, key := false, false, ""
	for m := range op.Done().Micros() {
		key = m.Key
		switch {
		case m.F == history.Write:
			stored, writes = m.Value, true
		case !writes && inspect.IsAcked(op):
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

// ToRegisterOps applies [ToRegisterOp] to each of ops.
func ToRegisterOps(ops []history.Op) []history.Op {
	list := make([]history.Op, len(ops))
	for i, op := range ops {
		list[i] = ToRegisterOp(op)
	}
	return list
}
