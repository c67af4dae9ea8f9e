package converge

import (
	"fmt"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/checker/changes"
	"senkei/history"
)

// Origins returns the property that every value in an answer comes from a request. However far a replica lags, and
// however it orders the updates, these rules hold:
//
//   - An operation may find a value only if a write of it began before the operation ended, and did not fail.
//   - A collection holds an element at most as often as it was written.
//   - A compare-and-set is not refused for finding the value that it expected.
//
// The objects must begin empty, and the parts of a text must be words with a leading space. Origins returns nil for the
// types of object whose answers do not name their updates, such as counters.
func Origins(of history.Object) checker.Property {
	switch of {
	case history.OnRegister, history.OnSet, history.OnList, history.OnText, history.OnLog, history.OnQueue, history.OnStore:
		return checker.Scanned{Scanner: origins{of}}
	default:
		return nil
	}
}

type origins struct{ of history.Object }

func (origins) Name() string { return "origins of values" }

// Scan implements checker.Scanner.
func (p origins) Scan(keys keyedOps, faults []history.FaultInterval) checker.Verdict {
	var spanning object // lasting watches, batches and range reads
	for key, ops := range keys {
		if len(ops) > 0 && ops[0].In.F.SpansKeys() {
			spanning = object{key: key, ops: append(spanning.ops, ops...)}
		} else if v := p.verdictOn(object{key: key, ops: ops}, faults); v.Status != checker.Valid {
			return v
		}
	}

	// Their answers hold the values of the registers too.
	if len(spanning.ops) > 0 {
		for _, ops := range keys {
			for _, op := range ops {
				if !op.In.F.SpansKeys() && !op.In.ReadOnly() {
					spanning.ops = append(spanning.ops, op)
				}
			}
		}
	}
	return p.verdictOn(spanning, faults)
}

func (p origins) verdictOn(o object, faults []history.FaultInterval) checker.Verdict {
	v := checker.Verdict{Status: checker.Valid}
	if f := p.check(o); f.isViolation() {
		v = property{}.verdict(o.key, f, faults)
	}
	v.Property = p.Name()
	return v
}

// keyValue is a value or an element of one key.
type keyValue struct {
	key   string
	value history.Value
}

// check checks the operations on one key, or all that span keys, against the rules of [Origins].
func (p origins) check(o object) finding {
	writes := map[keyValue][]*history.Op{}
	isWritten := map[string]bool{}
	for i := range o.ops {
		op := &o.ops[i]
		for _, m := range stepsOf(op) {
			if m.F != history.Read {
				kv := keyValue{m.Key, m.Value}
				writes[kv] = append(writes[kv], op)
				isWritten[m.Key] = true
			}
		}
	}

	for i := range o.ops {
		op := &o.ops[i]
		if op.Outcome != history.OK {
			continue
		}
		if op.In.F == history.CAS && !op.Out.Swapped && op.Out.Value == op.In.Expect {
			sentence := fmt.Sprintf("%s was refused although it found %s, as it expected", o.name(op), show(op.Out.Value))
			return finding{kind: unexplainedAnswer, culprit: op, sentence: sentence}
		}

		for _, m := range stepsOf(op) {
			isForeign := op.In.F.SpansKeys() && !isWritten[m.Key] // others may share the store
			if m.F != history.Read || isForeign {
				continue
			}
			if f := p.checkRead(o, op, m, writes); f.isViolation() {
				return f
			}
		}
	}
	return finding{}
}

// checkRead checks one of the steps of op.
func (p origins) checkRead(o object, op *history.Op, read history.Micro, writes map[keyValue][]*history.Op) finding {
	earlier := map[history.Value]int{} // copies of each element
	for _, v := range p.partsOf(read.Value) {
		writers := writes[keyValue{read.Key, v}]
		objection := ""
		switch n := earlier[v]; {
		case len(writers) == 0:
			objection = ", which nobody had written" + toKey(read.Key)
			if denied := findDenied(o, keyValue{read.Key, v}, op); denied != nil {
				objection, writers = ", although "+denied.Request()+" was refused", []*history.Op{denied}
				if denied.Outcome == history.Failed {
					objection = ", although " + denied.Request() + " failed"
				}
			}
		case len(writers) == n:
			objection = " more often than it was written"
		case writers[n].Invoke > op.Complete:
			objection = fmt.Sprintf(" before %s began to write it", writers[n].ClientName())
		default:
			earlier[v]++
			continue
		}

		shown := show(v)
		if op.In.F == history.Txn || op.In.F.SpansKeys() {
			shown += " in " + history.ShowKey(read.Key)
		}
		return finding{kind: unexplainedAnswer, culprit: op, others: writers, sentence: o.name(op) + " showed " + shown + objection}
	}
	return finding{}
}

// findDenied returns a request to store a value that began before the reader ended, or nil. The value must have no
// possible writer, so that request failed or was refused.
func findDenied(o object, kv keyValue, reader *history.Op) *history.Op {
	for i, op := range o.ops {
		op.Outcome, op.Out = history.Unknown, history.Output{}
		stores := func(m history.Micro) bool { return m.F != history.Read && m.Key == kv.key && m.Value == kv.value }
		if op.Invoke < reader.Complete && slices.ContainsFunc(stepsOf(&op), stores) {
			return &o.ops[i]
		}
	}
	return nil
}

// stepsOf returns op as a transaction: a read of each value that it found, and a write of each that it may have stored.
func stepsOf(op *history.Op) (steps []history.Micro) {
	add := func(f history.Func, v history.Value) {
		steps = append(steps, history.Micro{F: f, Key: op.In.Key, Value: v})
	}

	switch f := op.In.F; {
	case op.Outcome == history.Failed:
	case f == history.Batch:
		for _, u := range changes.ParseBatch(op.In.Value) {
			steps = append(steps, history.Micro{F: history.Write, Key: u.Key, Value: u.Value})
		}
	case f.SpansKeys():
		for c := range op.Out.Value.Changes() {
			steps = append(steps, history.Micro{F: history.Read, Key: c.Key, Value: c.Value})
		}
	case f == history.Txn:
		return slices.Collect(op.Done().Micros())
	case f == history.Watch:
		for v := range op.Out.Value.Versions() {
			add(history.Read, v.Value)
		}
	case op.WasReadOnly(), f == history.Dequeue, f == history.Drain:
		add(history.Read, op.Out.Value)
	case f == history.CAS:
		add(history.Read, op.In.Expect)
		add(history.Write, op.In.Value)
	default:
		add(history.Write, op.In.Value)
	}
	return steps
}

// partsOf splits the result of a read into the values of the writes that it shows.
func (p origins) partsOf(v history.Value) (parts []history.Value) {
	text, isText := v.Text()
	switch {
	case v == history.Absent:
	case p.of == history.OnText && isText:
		for word := range strings.FieldsSeq(text) {
			parts = append(parts, history.Text(" "+word))
		}
	case p.of != history.OnRegister && v.IsList():
		parts = slices.Collect(v.Elements())
	default:
		parts = append(parts, v)
	}
	return parts
}
