package appendlog

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"senkei/checker/models/internal/collection"
	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/prose"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// This file puts violations of the Log model, an append-only log with offsets, into words. The checker first
// narrows a violation down to a few operations whose results contradict each other, and passes them in the
// parameter essential. Each function here recognizes one kind of contradiction. If none matches, the result is
// nil, and the checker uses a generic message.

// Explain puts a violation into words. It recognizes an impossible offset, such as one that was given to two
// appends, and a poll that returned nothing although the log had entries. It also recognizes an entry that
// was returned more often than it was appended.
func Explain(ops, essential []history.Op) *prose.Narrative {
	if told := explainOffsets(ops, essential); told != nil {
		return told
	}
	last := essential[len(essential)-1]
	if last.In.F == history.Append {
		return explainTakenOffset(essential)
	}
	isEmptyPoll := last.In.F == history.Poll && len(inspect.ReturnedElements(last)) == 0
	if len(essential) == 1 || !isEmptyPoll {
		return collection.ExplainDuplicate(ops, essential, "appended")
	}
	// The last operation is an empty poll, which claims that the log had no entry yet at the requested offset. We
	// can explain the violation if all the other operations are appends that ended before the poll began: they show
	// that the log was already longer.
	others := essential[:len(essential)-1]
	if !inspect.AllHaveFunc(others, history.Append) || !inspect.AllBefore(others, last) {
		return nil
	}
	return prose.Tell(fmt.Sprintf(
		"%s returned nothing, but the log was longer: %s had been acknowledged before the poll began",
		last.Request(), prose.ListRequests(others))).About(last).About(prose.ListedOps(others)...)
}

// explainSkip describes a poll that lacks the entry of an acknowledged append, and has the entry v in its place. It
// returns nil if the two operations are of another kind. A poll does not state offsets, so the sentence names none.
func explainSkip(appended, poll history.Op, v history.Value) *prose.Narrative {
	isPair := appended.In.F == history.Append && poll.In.F == history.Poll
	if !isPair || slices.Contains(inspect.ReturnedElements(poll), appended.In.Value) {
		return nil
	}
	return prose.Tell(fmt.Sprintf("%s was acknowledged, but %s's poll%s skipped %s and returned %s instead",
		appended.Request(), poll.ClientName(), poll.On(), appended.In.Value, v))
}

// explainOffsets returns sentences that explain why the operations in essential show impossible log offsets.
// It returns nil unless the violation is of one of these kinds:
//
//   - Two different entries were seen at the same offset.
//   - One entry was seen at two offsets.
//   - An append got an offset that is malformed, negative, or beyond the end of the log.
//   - Two appends got the same offset.
//   - An append got a lower offset than an earlier append.
func explainOffsets(ops, essential []history.Op) *prose.Narrative {
	last := essential[len(essential)-1]
	if len(essential) == 1 && last.In.F == history.Append {
		return explainInvalidOffset(ops, last)
	}
	if len(essential) != 2 {
		return nil
	}
	first := essential[0]
	if inspect.AllHaveFunc(essential, history.Append) {
		return explainAppendOffsets(first, last)
	}

	at, found := entriesOf(first), entriesOf(last)
	for _, offset := range slices.Sorted(maps.Keys(found)) {
		v := found[offset]
		if other, known := at[offset]; known && other != v {
			if told := explainSkip(first, last, v); told != nil {
				return told
			}
			if told := explainSkip(last, first, other); told != nil {
				return told
			}
			return prose.Tell(fmt.Sprintf("offset %d holds two entries: %s there, and %s",
				offset, describeEntry(first, other), describeEntry(last, v)))
		}
	}
	return explainMovedEntry(ops, first, last)
}

// describeEntry returns a clause that says that op appended or polled v, such as "process 1 on n2 found 5".
func describeEntry(op history.Op, v history.Value) string {
	verb := "found"
	if op.In.F == history.Append {
		verb = "put"
	}
	return fmt.Sprintf("%s%s %s %s", op.ClientName(), op.On(), verb, v)
}

// explainMovedEntry explains two operations that show an entry at different offsets, although it had only one append.
func explainMovedEntry(ops []history.Op, first, last history.Op) *prose.Narrative {
	appends := map[history.Value]int{}
	for _, op := range ops {
		if op.In.F == history.Append && op.Outcome != history.Failed && op.Invoke < max(first.Complete, last.Complete) {
			appends[op.In.Value]++
		}
	}

	at, found := entriesOf(first), entriesOf(last)
	offsetOf := map[history.Value]int64{}
	for _, offset := range slices.Sorted(maps.Keys(at)) {
		offsetOf[at[offset]] = offset
	}
	for _, offset := range slices.Sorted(maps.Keys(found)) {
		v := found[offset]
		if other, known := offsetOf[v]; known && other != offset && appends[v] == 1 {
			return prose.Tell(fmt.Sprintf(
				"%s at offset %d, and %s at offset %d, but it had been appended only once by then",
				describeEntry(first, v), other, describeEntry(last, v), offset))
		}
	}
	return nil
}

// explainAppendOffsets explains two appends that got the same offset, or offsets in the wrong order.
func explainAppendOffsets(first, last history.Op) *prose.Narrative {
	x, isOffset := inspect.ParseInt(first.Out.Value, math.MaxInt64)
	y, isOffsetToo := inspect.ParseInt(last.Out.Value, math.MaxInt64)
	offsets := isOffset && isOffsetToo
	if offsets && x == y {
		return prose.Tell(fmt.Sprintf("offset %d was given twice: to %s and to %s",
			x, first.Request(), last.Request()))
	}
	if offsets && y < x && inspect.Precedes(first, last) {
		return prose.Tell(fmt.Sprintf("%s got offset %d after %s had got offset %d",
			last.Request(), y, first.Request(), x))
	}
	return nil
}

// explainTakenOffset explains an append that returned an offset which was already taken. A log assigns the
// offsets 0, 1, 2 and so on, without gaps. So if two appends had ended before a third began, offsets 0 and 1
// were taken, and the third cannot have got either.
func explainTakenOffset(essential []history.Op) *prose.Narrative {
	last, others := essential[len(essential)-1], essential[:len(essential)-1]
	offset, isOffset := inspect.ParseInt(last.Out.Value, math.MaxInt64)
	followsAppends := inspect.AllHaveFunc(others, history.Append) && inspect.AllBefore(others, last)
	if !isOffset || offset >= int64(len(others)) || !followsAppends {
		return nil
	}
	return prose.Tell(fmt.Sprintf(
		"%s got offset %d, but the log was longer: %s had been acknowledged before the append began",
		last.Request(), offset, prose.ListRequests(others))).About(last).About(prose.ListedOps(others)...)
}

// explainInvalidOffset explains an append that returned a malformed or negative offset. It also explains an
// offset that is too high, such as offset 5 when only two other appends can have come first.
func explainInvalidOffset(ops []history.Op, op history.Op) *prose.Narrative {
	offset, isOffset := inspect.ParseInt(op.Out.Value, math.MaxInt64)
	others := 0
	for _, other := range ops {
		mayAppend := other.In.F == history.Append && other.Outcome != history.Failed
		if mayAppend && other.ID != op.ID && other.Invoke < op.Complete {
			others++
		}
	}
	switch {
	case !isOffset || offset < 0:
		return prose.Tell(fmt.Sprintf("%s got offset %s, but offsets are whole numbers from 0 on",
			op.Request(), op.Out.Value))
	case offset > int64(others):
		return prose.Tell(fmt.Sprintf("%s got offset %d, but at most %s can have been there before",
			op.Request(), offset, textfmt.Count(int(others), "entry")))
	default:
		return nil
	}
}

// entriesOf returns the log entries that op's result reveals, keyed by offset. For an append, that is the
// appended entry. For a poll, it is all entries that the poll returned.
func entriesOf(op history.Op) map[int64]history.Value {
	at := map[int64]history.Value{}
	if offset, ok := inspect.ParseInt(op.Out.Value, math.MaxInt64); ok && op.In.F == history.Append {
		at[offset] = op.In.Value
	}
	if offset, ok := inspect.ParseInt(op.In.Value, math.MaxInt64); ok && op.In.F == history.Poll {
		for v := range op.Out.Value.Elements() {
			at[offset] = v
			offset++
		}
	}
	return at
}
