package facts

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"senkei/checker"
	"senkei/history"
)

// This file dates an outage that lasted until the end of a run. Senkei notices it only after a long wait, but its cause
// lies at its beginning.

// DateOutage sets f.Outage from the operations that gap is about, or from the updates if gap is nil. It leaves f.Outage
// nil if none of them failed after the last success.
func (f *Facts) DateOutage(keys iter.Seq2[string, []history.Op], gap *checker.RecoveryGap) {
	var served time.Duration
	for _, ops := range keys {
		for i := range ops {
			// A store that cannot write may still refuse a compare-and-set.
			op := &ops[i]
			if isAffected(op, gap) && op.Outcome == history.OK && (op.In.F != history.CAS || op.Changed()) {
				served = max(served, op.End)
			}
		}
	}

	for _, ops := range keys {
		for i := range ops {
			op := &ops[i]
			hasFailed := isAffected(op, gap) && op.Outcome != history.OK && op.Start >= served
			if hasFailed && (f.Outage == nil || op.End < f.Outage.To) {
				f.Outage = &Window{served, op.End}
			}
		}
	}
}

func isAffected(op *history.Op, gap *checker.RecoveryGap) bool {
	if gap == nil {
		return !op.In.ReadOnly()
	}

	onNode := len(gap.Nodes) == 0 || slices.Contains(gap.Nodes, op.Node)
	onKey := len(gap.Keys) == 0 || slices.Contains(gap.Keys, op.In.Key)
	return onNode && onKey && (gap.Function == "" || gap.Function == string(op.In.F))
}

func (f *Facts) describeOutage() string {
	if f.Outage == nil || f.Outage.From == 0 {
		return ""
	}
	return fmt.Sprintf("The outage began between the last success at %s and a failure at %s.",
		Seconds(f.Outage.From), Seconds(f.Outage.To))
}
