package checker

import (
	"fmt"
	"iter"

	"senkei/history"
)

// NoEffect returns a property that checks that no operation observes the value of a failed write. The usual
// cause of a violation is a client that recorded a timeout as a failure. A check against the object's model
// would reject such a history too, but NoEffect gives a more specific diagnosis.
//
// An operation observes a value if its result is that value, or contains it as an element. A value is checked
// only if every write of it failed.
func NoEffect() Property { return Scanned{noEffect{}} }

// NoEffectFrom is like NoEffect, but the objects begin with the given values. Reading an initial value, or
// one of its elements, is never a violation: no write was needed to put it there.
func NoEffectFrom(initial history.Initial) Property { return Scanned{noEffect{initial}} }

// failedWriteSeen is the kind of the violations of [NoEffect].
const failedWriteSeen Kind = "failed-write-seen"

type noEffect struct{ initial history.Initial }

func (noEffect) Name() string { return "failed writes stay invisible" }

func (n noEffect) Scan(keys iter.Seq2[string, []history.Op], _ []history.FaultInterval) Verdict {
	for key, ops := range keys {
		if reason := describeReadOfFailedWrite(ops, n.initial.Of(key)); reason != "" {
			v := Verdict{
				Property: n.Name(), Key: key, Status: Invalid, Kind: failedWriteSeen,
				Summary: "a failed write took effect", Reason: reason,
			}
			v.Parts = []Verdict{v}
			return v
		}
	}
	return Verdict{Property: n.Name(), Status: Valid}
}

// describeReadOfFailedWrite looks for an operation that observed a value although every write of that value had
// failed. It describes the first such operation, or returns "" if there is none.
func describeReadOfFailedWrite(ops []history.Op, initial history.Value) string {
	failed := map[history.Value]*history.Op{}
	for i := range ops {
		if op := &ops[i]; op.Outcome == history.Failed && writesValue(op.In) {
			failed[op.In.Value] = op
		}
	}
	for i := range ops {
		if ops[i].Outcome != history.Failed && writesValue(ops[i].In) {
			delete(failed, ops[i].In.Value)
		}
	}
	delete(failed, initial)
	for element := range initial.Elements() {
		delete(failed, element)
	}
	if len(failed) == 0 {
		return ""
	}
	for _, op := range ops {
		if op.Outcome != history.OK || !revealsContents(op.In.F) {
			continue
		}
		culprit := failed[op.Out.Value]
		if culprit != nil && culprit.In.F == history.Add {
			culprit = nil // on a counter, a read returns a sum, not the amount of one add
		}
		for element := range op.Out.Value.Elements() {
			if found := failed[element]; culprit == nil && found != nil {
				culprit = found
			}
		}
		if culprit != nil {
			return fmt.Sprintf("%s was reported as failed, yet %s found %s. If the store only timed out or "+
				"gave no clear answer, record the write as info",
				culprit.Subject(), op.Subject(), culprit.In.Value)
		}
	}
	return ""
}

// writesValue reports whether an operation writes its input value into the object.
func writesValue(in history.Input) bool {
	switch in.F {
	case history.Write, history.CAS, history.Add, history.Append, history.Enqueue, history.Push:
		return in.Value != history.Absent
	default:
		return false
	}
}

// revealsContents reports whether the result of function f shows values that the object holds. That is true
// of a dequeue, which returns an element. It is not true of an append, which may return an offset, or of an
// acquire, which may return a token.
func revealsContents(f history.Func) bool {
	switch f {
	case history.CAS, history.Dequeue, history.Pop, history.Drain:
		return true
	default:
		return f.IsRead()
	}
}
