package versioned

import (
	"cmp"
	"fmt"
	"math"

	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/prose"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file puts violations of a WatchedRegister into words. A watch is an operation that returns all
// versions of the register after a given revision.
//
// The functions here start from a few operations whose results contradict each other, whatever the other
// operations did. Each explain function returns nil if those operations do not fit its pattern.

// explainWatch puts into words a violation that involves a watch. The watch may be wrong by itself, for example
// if it returned revision 7 before revision 6. Or it may disagree with another operation, for example by
// skipping a revision that a write returned.
func explainWatch(ops, essential []history.Op) *prose.Narrative {
	for _, op := range essential {
		if told := explainWatchOrder(op); told != nil {
			return told.About(op)
		}
		if told := explainWatchDuplicate(ops, op); told != nil {
			return told.About(op)
		}
	}
	for _, a := range essential {
		for _, b := range essential {
			hasWatch := a.In.F == history.Watch || b.In.F == history.Watch
			if a.ID == b.ID || !hasWatch {
				continue
			}
			if told := explainWatchGap(a, b); told != nil {
				return told.About(a, b)
			}
			if told := explainWatchLag(a, b); told != nil {
				return told.About(a, b)
			}
		}
	}
	return nil
}

// watchName names a watch: "client 3's watch of k1 after revision 5 on n1".
func watchName(op history.Op) string {
	of := ""
	if op.In.Key != "" {
		of = " of " + history.ShowKey(op.In.Key)
	}
	return fmt.Sprintf("%s's watch%s after revision %s%s", op.ClientName(), of, op.In.Value, op.On())
}

// explainWatchOrder describes a watch that returned revisions out of order, or that returned a revision which is not
// later than the watch's starting revision.
func explainWatchOrder(op history.Op) *prose.Narrative {
	if op.In.F != history.Watch || !inspect.IsAcked(op) {
		return nil
	}
	after, _ := inspect.ParseInt(op.In.Value, math.MaxInt64)
	last := uint64(after)
	for v := range op.Out.Value.Versions() {
		switch {
		case v.Revision > last:
		case last == uint64(after):
			return prose.Tell(fmt.Sprintf("%s returned revision %d, which is not later", watchName(op), v.Revision))
		case v.Revision == last:
			return prose.Tell(fmt.Sprintf("%s returned revision %d twice", watchName(op), v.Revision))
		default:
			return prose.Tell(fmt.Sprintf("%s returned revision %d after revision %d",
				watchName(op), v.Revision, last))
		}
		last = v.Revision
	}
	return nil
}

// explainWatchDuplicate describes a watch that returned a value more often than the value was written.
func explainWatchDuplicate(ops []history.Op, watch history.Op) *prose.Narrative {
	if watch.In.F != history.Watch || !inspect.IsAcked(watch) {
		return nil
	}
	at := map[history.Value][]string{}
	for v := range watch.Out.Value.Versions() {
		at[v.Value] = append(at[v.Value], fmt.Sprint(v.Revision))
		written := 0
		for i := range ops {
			op := &ops[i]
			if op.In.Value != v.Value || op.Invoke > watch.Complete {
				continue
			}
			if _, may := inspect.StoredValue(*op); may {
				written++
			}
		}
		switch revisions := at[v.Value]; {
		case len(revisions) <= written:
		case written == 0:
			seen := fmt.Sprintf("%s returned %s at revision %d", watchName(watch), v.Value, v.Revision)
			unwritten := prose.Tell(fmt.Sprintf("%s, but nobody had written %s%s",
				seen, v.Value, prose.KeyPhrase("to", watch)))
			return cmp.Or(prose.ExplainFailedWrite(seen, ops, watch, v.Value), unwritten)
		default:
			return prose.Tell(fmt.Sprintf("%s returned %s at revisions %s, but it had been written %s by then",
				watchName(watch), v.Value, textfmt.Enumerate(revisions), prose.FormatTimes(written)))
		}
	}
	return nil
}

// explainWatchGap describes a watch that disagrees with another operation about one revision. The watch either skipped
// that revision, or returned a different value for it.
func explainWatchGap(watch, other history.Op) *prose.Narrative {
	if watch.In.F != history.Watch || !inspect.IsAcked(watch) {
		return nil
	}
	if other.In.F == history.Watch || other.Out.Revision == 0 {
		return nil
	}
	value, known := inspect.ValueAfter(other)
	after, _ := inspect.ParseInt(watch.In.Value, math.MaxInt64)
	if !known || other.Out.Revision <= uint64(after) {
		return nil
	}
	for v := range watch.Out.Value.Versions() {
		switch {
		case v.Revision == other.Out.Revision && v.Value != value:
			return prose.Tell(fmt.Sprintf("%s returned %s for revision %d, but %s",
				watchName(watch), v.Value, v.Revision, describeRevision(other, value)))
		case v.Revision == other.Out.Revision:
			return nil
		case v.Revision > other.Out.Revision:
			return prose.Tell(fmt.Sprintf("%s returned revision %d and skipped revision %d, but %s",
				watchName(watch), v.Revision, other.Out.Revision, describeRevision(other, value)))
		}
	}
	return nil
}

// explainWatchLag describes two operations whose revisions went backwards. The first operation ended before the second
// began, yet the second shows an older revision.
func explainWatchLag(before, op history.Op) *prose.Narrative {
	newer, older := newestRevision(before), newestRevision(op)
	if op.In.F == history.Watch && inspect.IsAcked(op) {
		after, _ := inspect.ParseInt(op.In.Value, math.MaxInt64)
		older = max(older, uint64(after)) // an empty watch says no revision follows its starting one
	}
	if !inspect.Precedes(before, op) || older == 0 || newer <= older {
		return nil
	}
	name := func(op history.Op) string {
		if op.In.F == history.Watch {
			return watchName(op)
		}
		return op.Request()
	}
	verb := "returned"
	if op.In.F == history.Watch {
		verb = "ended with"
	}
	return prose.Tell(fmt.Sprintf("%s %s revision %d, but %s had returned revision %d %s the %s began",
		name(op), verb, older, name(before), newer, textfmt.RelativeTime(op.Start-before.End, "before"),
		op.In.F.Noun()))
}

// newestRevision returns the newest revision in op's result, or 0 if there is none.
func newestRevision(op history.Op) (last uint64) {
	switch {
	case !inspect.IsAcked(op):
		return 0
	case op.In.F != history.Watch:
		return op.Out.Revision
	}
	for v := range op.Out.Value.Versions() {
		last = v.Revision
	}
	return last
}
