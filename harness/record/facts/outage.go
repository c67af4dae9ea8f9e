package facts

import (
	"fmt"
	"iter"
	"slices"
	"strconv"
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
		failed := lastFailedRead(ops, gap)
		for i := range ops {
			// A store that cannot write may still refuse a compare-and-set.
			op := &ops[i]
			if isAffected(op, gap) && isComparable(op, failed) && checker.Succeeded(*op) {
				served = max(served, op.End)
			}
		}
	}

	for _, ops := range keys {
		failed := lastFailedRead(ops, gap)
		for i := range ops {
			op := &ops[i]
			hasFailed := isAffected(op, gap) && isComparable(op, failed) && op.Outcome != history.OK && op.Start >= served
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
	isReadOnlyTxn := op.In.F == history.Txn && op.In.ReadOnly()
	return onNode && onKey && (gap.Function == "" || gap.Function == string(op.In.F) && !isReadOnlyTxn)
}

// lastFailedRead returns the last read in ops that failed, if gap is about the reads of certain keys. Otherwise it
// returns nil.
func lastFailedRead(ops []history.Op, gap *checker.RecoveryGap) *history.Op {
	if gap == nil || gap.Function != "" || len(gap.Keys) == 0 {
		return nil
	}
	for i := len(ops) - 1; i >= 0; i-- {
		if ops[i].In.F.IsRead() && ops[i].Outcome != history.OK {
			return &ops[i]
		}
	}
	return nil
}

// isComparable reports whether op asks as much of the store as failedRead, which may be nil. A key that cannot be read
// may still take updates, and a log may still return its earlier pages.
func isComparable(op, failedRead *history.Op) bool {
	if failedRead == nil {
		return true
	}
	offset, _ := strconv.Atoi(string(op.In.Value)) // 0 for a plain read
	failedOffset, _ := strconv.Atoi(string(failedRead.In.Value))
	return op.In.F == failedRead.In.F && offset >= failedOffset
}

func (f *Facts) describeOutage() string {
	if f.Outage == nil || f.Outage.From == 0 {
		return ""
	}
	return fmt.Sprintf("The outage began between the last success at %s and a failure at %s.",
		Seconds(f.Outage.From), Seconds(f.Outage.To))
}
