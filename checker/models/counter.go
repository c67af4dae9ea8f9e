package models

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"senkei/checker/model"
	"senkei/history"
)

// Counter is an integer that starts at 0 and supports add and read. A read may return Absent for
// 0, as a store does when the counter does not exist yet.
type Counter struct{}

var _ model.Hinter[int64] = Counter{}

// addendMax limits the amount of one add or transfer, so that it takes millions of operations to overflow a sum.
const addendMax = 1_000_000_000_000

func (Counter) ID() string   { return "counter" }
func (Counter) Name() string { return "counter" }

// Admit accepts read, and add of an integer within ±10¹².
func (Counter) Admit(in history.Input) error {
	if _, ok := parseInt(in.Value, addendMax); in.F == history.Add && !ok {
		return fmt.Errorf("%s is not a whole number from -%d to %d", in.Value, addendMax, addendMax)
	}
	return admitOnly(in, history.Add, history.Read)
}

// AdmitAll returns an error if some subset of the adds in ops would overflow an int64.
func (Counter) AdmitAll(ops []history.Op) error {
	var most, least int64
	for i := range ops {
		if ops[i].In.F != history.Add || ops[i].Outcome == history.Failed {
			continue
		}
		n, _ := parseInt(ops[i].In.Value, math.MaxInt64)
		if n > math.MaxInt64-most || n < math.MinInt64-least {
			return errors.New("the sum of the adds may not fit in 64 bits; add smaller amounts")
		}
		most, least = most+max(n, 0), least+min(n, 0)
	}
	return nil
}

func (Counter) Hints() model.Hints[int64] {
	return model.Hints[int64]{
		Kind:      kindWithReads(history.Read),
		Sums:      sumsOfCounter,
		Removable: removableReads(history.Read),
	}
}

func (Counter) Init() int64 { return 0 }

func (Counter) Step(s int64, op history.Op) (next int64, ok bool) {
	switch op.In.F {
	case history.Add:
		n, _ := parseInt(op.In.Value, addendMax)
		return s + n, true
	case history.Read:
		n, isNumber := counterValue(op.Out.Value)
		matches := isNumber && n == s
		return s, !isAcked(op) || matches
	default:
		panic(unsupportedFunc("counter", op.In))
	}
}

// Why returns the reason that Step refused op. It reports the counter's actual value.
func (Counter) Why(s int64, op history.Op) string {
	return fmt.Sprintf("it returned %s but the counter stood at %d", op.Out.Value, s)
}

// sumsOfCounter implements model.Hints.Sums. It encodes each operation as one number: the amount of an add,
// or the result of a read. It returns false if one of those is not an integer.
func sumsOfCounter(ops []history.Op) (model.Sums, bool) {
	s := model.Sums{Known: true, Plain: true, Step: combineAdds, Terms: make([]model.Term, len(ops))}
	for i := range ops {
		op := &ops[i]
		value := op.In.Value
		s.Terms[i].Reads = op.In.F == history.Read
		if s.Terms[i].Reads {
			value = cmp.Or(op.Out.Value, "0")
		}
		n, isNumber := parseInt(value, math.MaxInt64)
		if !isNumber {
			return s, false
		}
		s.Terms[i].Sum = uint64(n)
	}
	return s, true
}

// combineAdds returns one synthetic add whose amount is the total of the adds in ops.
func combineAdds(ops []history.Op) history.Op {
	sum := int64(0)
	for i := range ops {
		n, _ := parseInt(ops[i].In.Value, math.MaxInt64)
		sum += n
	}
	return setupStep(history.Add, history.Int(sum))
}
