package promise

import (
	"iter"
	"time"

	"senkei/checker"
	"senkei/checker/changes"
	"senkei/history"
)

// ScanBetweenOutages checks revisions and lasting watches separately in each period between outages, because a store
// that has lost its data starts a new sequence of revisions.
//
// The verdict is that of the first period with a violation. If there is none, a doubt about any period counts. But
// watches need to deliver a change in only one of them, since another may be too short.
func ScanBetweenOutages(
	log changes.Log, outages []Outage, keys iter.Seq2[string, []history.Op], faults []history.FaultInterval,
) (verdict checker.Verdict) {
	for period := range len(outages) + 1 {
		v := log.Scan(keysOfPeriod(keys, outages, period), faults)
		if v.Status == checker.Invalid || v.Kind == checker.NotUnderstood {
			return v
		}

		isDoubt := v.Status == checker.Unknown && v.Kind != checker.InsufficientCoverage
		if period == 0 || verdict.Kind == checker.InsufficientCoverage || isDoubt {
			verdict = v
		}
	}
	return verdict
}

// keysOfPeriod applies [opsOfPeriod] to each key. Later updates stay as failures, because a key that no operation
// names would pass for somebody else's, and could hold anything.
func keysOfPeriod(keys iter.Seq2[string, []history.Op], outages []Outage, period int) iter.Seq2[string, []history.Op] {
	return func(yield func(string, []history.Op) bool) {
		for key, ops := range keys {
			if period > 0 {
				ops = withoutOldStreams(ops, outages[period-1].To)
			}

			left := opsOfPeriod(ops, outages, period)
			for _, op := range ops {
				if period < len(outages) && op.Start > outages[period].From && !op.WasReadOnly() {
					op.Outcome, op.Out = history.Failed, history.Output{}
					left = append(left, op)
				}
			}
			if !yield(key, left) {
				return
			}
		}
	}
}

// withoutOldStreams returns ops without the operations of lasting watches whose stream may have been opened by the
// given time. A client buffers the events of a stream, so it may report them after the node that sent them has died.
//
// A watch certainly opens a new stream after an error, and if it does not continue where it stood.
func withoutOldStreams(ops []history.Op, until time.Duration) []history.Op {
	type stream struct {
		opened time.Duration
		after  uint64 // the cursor with which the next operation continues it
	}
	streams := map[uint64]stream{} // by watch

	var left []history.Op
	for _, op := range ops {
		if op.In.F != history.Follow {
			left = append(left, op)
			continue
		}

		cursor := op.In.Value.Cursor()
		s, isOpen := streams[cursor.Watch]
		if !isOpen || s.after != cursor.After {
			s = stream{opened: op.Start, after: cursor.After}
		}
		if s.opened > until {
			left = append(left, op)
		}

		for c := range op.Out.Value.Changes() {
			s.after = c.Revision
		}
		streams[cursor.Watch] = s
		if op.Outcome != history.OK {
			delete(streams, cursor.Watch)
		}
	}
	return left
}
