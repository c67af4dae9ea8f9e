package models

import (
	"errors"
	"fmt"
	"math"

	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/sum"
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
	if _, ok := inspect.ParseInt(in.Value, addendMax); in.F == history.Add && !ok {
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
		n, _ := inspect.ParseInt(ops[i].In.Value, math.MaxInt64)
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
		Sums:      sum.EncodeCounter,
		Removable: removableReads(history.Read),
	}
}

func (Counter) Init() int64 { return 0 }

func (Counter) Step(s int64, op history.Op) (next int64, ok bool) {
	switch op.In.F {
	case history.Add:
		n, _ := inspect.ParseInt(op.In.Value, addendMax)
		return s + n, true
	case history.Read:
		n, isNumber := inspect.ParseCounter(op.Out.Value)
		matches := isNumber && n == s
		return s, !inspect.IsAcked(op) || matches
	default:
		panic(unsupportedFunc("counter", op.In))
	}
}

// Why returns the reason that Step refused op. It reports the counter's actual value.
func (Counter) Why(s int64, op history.Op) string {
	return fmt.Sprintf("it returned %s but the counter stood at %d", op.Out.Value, s)
}
