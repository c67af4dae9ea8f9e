package recovery

import (
	"senkei/history"
	"senkei/internal/check/changes"
)

// This file demands batches and range reads again. The probe tries them only on new keys, and leaves the workload's
// keys to the operations on single keys.

// addMultiKey takes in a batch or a range read.
func (b *Baseline) addMultiKey(op history.Op) {
	if hadEffect(op) {
		b.addEffect(kindOf(op.In), op)
	}

	if op.In.F == history.Batch {
		for _, u := range changes.ParseBatch(op.In.Value) {
			b.keyNumbers.note(u.Key)
			b.valueNumbers.note(string(u.Value))
		}
	}
}

// multiKeySteps returns the steps that test batches and range reads through node n. There are none if the run had neither.
func (b *Baseline) multiKeySteps(n history.NodeID) []step {
	batch, read := b.stepsOf(kind(history.Batch)), b.stepsOf(kind(history.Range))
	if len(batch) == 0 && len(read) > 0 { // some stores take an empty range for an error
		return append(b.stepsOf(kind(history.Write)), b.pinOnKey(n, "", read)...)
	}
	return b.pinOnKey(n, "", append(batch, read...))
}

// sampleKey returns one of the keys that a request touches.
func sampleKey(in history.Input) string {
	switch in.F {
	case history.Batch:
		return changes.ParseBatch(in.Value)[0].Key
	case history.Range:
		query, _ := changes.ParseQuery(in.Value)
		return query.Prefix
	default:
		return partsOf(in)[0].Key
	}
}

// newBatch returns a batch that writes two keys: the given one, and another that begins with it.
func (b *Baseline) newBatch(sample history.Input, key string) history.Input {
	var longest history.Value
	for _, u := range changes.ParseBatch(sample.Value) {
		if len(u.Value) > len(longest) {
			longest = u.Value
		}
	}

	value := b.newValue(longest)
	updates := []changes.Update{{Key: key, Value: value}, {Key: key + "0", Value: value}}
	return history.Input{F: history.Batch, Key: sample.Key, Value: changes.Batch(updates...)}
}

// newRangeRead returns a read of the keys that begin with prefix, at the newest revision.
func newRangeRead(sample history.Input, prefix string) history.Input {
	return history.Input{F: history.Range, Key: sample.Key, Value: changes.Query{Prefix: prefix}.Value()}
}
