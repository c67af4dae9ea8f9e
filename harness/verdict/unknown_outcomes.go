package verdict

import (
	"fmt"
	"iter"
	"math"
	"time"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/history"
)

// unknownOutcomes is a check that warns if many operations had an unknown outcome before the first fault was
// injected. It only warns: its verdict is always Valid.
type unknownOutcomes struct {
	// OpTimeout is how long clients wait for an answer. If it is 0, any unknown outcome may be a timeout.
	OpTimeout time.Duration
}

// The [unknownOutcomes] check warns if the number of unknown outcomes reaches both of these thresholds. It counts
// only the operations that began after the store's start, and ended before the first fault.
const (
	minUnknown        = 10
	minUnknownPercent = 5
)

func (unknownOutcomes) Name() string { return "known outcomes" }

// Scan warns if many operations had an unknown outcome even before the first fault (see minUnknown for the
// thresholds). That weakens the test, but is not a violation. So the verdict is always Valid, and carries the
// warning in its Reason field.
func (u unknownOutcomes) Scan(keys iter.Seq2[string, []history.Op], faults []history.FaultInterval) checker.Verdict {
	firstFault := time.Duration(math.MaxInt64)
	for _, f := range faults {
		firstFault = min(firstFault, f.Start)
	}
	started := startedAt(keys)

	var total, unknown, timedOut int
	var first history.Op
	for _, ops := range keys {
		for i := range ops {
			op := &ops[i]
			if !op.Ended() || op.Start < started || op.End >= firstFault {
				continue
			}
			total++
			if op.Outcome != history.Unknown || cluster.Marked(*op, cluster.ErrMayServe) { // warned about separately
				continue
			}
			unknown++
			if op.End-op.Start >= u.OpTimeout/2 { // the store's own timeout may be shorter than ours
				timedOut++
			}
			if unknown == 1 || op.Invoke < first.Invoke {
				first = *op
			}
		}
	}

	v := checker.Verdict{Property: u.Name(), Status: checker.Valid}
	areMany := func(n int) bool { return n >= minUnknown && 100*n >= minUnknownPercent*total }
	switch {
	case areMany(timedOut):
		v.Reason = fmt.Sprintf("Warning: %d of %d operations had an unknown outcome without any fault, which weakens the verdict. "+
			"If they timed out, lower --rate or --clients, or raise --op-timeout, in `senkei run`. The first: %s",
			unknown, total, checker.Cause(first))
	case areMany(unknown):
		v.Kind = record.PromptUnknowns
		v.Reason = fmt.Sprintf("Without any fault, %d of %d operations ended in a way that leaves their outcome unknown. "+
			"The first: %s", unknown, total, checker.Cause(first))
	}
	return v
}

// startedAt returns when the store first acknowledged a change, or 0 if it never did. Earlier requests may have waited for
// the first election or for a client program's start, which says nothing about the load.
func startedAt(keys iter.Seq2[string, []history.Op]) (at time.Duration) {
	for _, ops := range keys {
		for i := range ops {
			if op := &ops[i]; op.Outcome == history.OK && op.Changed() && (at == 0 || op.End < at) {
				at = op.End
			}
		}
	}
	return at
}
