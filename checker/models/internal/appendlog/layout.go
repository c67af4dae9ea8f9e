package appendlog

import (
	"math"

	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// Layout records which entry belongs at each offset of a log, as the results of one history show it. With a Layout,
// the log's length alone determines whether an operation is legal.
type Layout struct {
	entries    map[int]history.Value // the known entries, by offset
	spare      map[history.Value]int // by entry: how many of its appends have no known offset
	pollBounds map[int]lengthBounds  // by ID, for acknowledged polls
}

// lengthBounds bounds the log's length at the time of a poll.
type lengthBounds struct{ least, most int }

// InferLayout collects the offsets in the results of ops. It returns false if they are invalid or contradictory.
func InferLayout(ops []history.Op) (Layout, bool) {
	l := Layout{
		entries:    map[int]history.Value{},
		spare:      map[history.Value]int{},
		pollBounds: map[int]lengthBounds{},
	}
	for i := range ops {
		op := &ops[i]
		if op.In.F == history.Append {
			l.spare[op.In.Value]++
		}
		if inspect.IsAcked(*op) && !l.recordOffsets(op) {
			return Layout{}, false
		}
	}
	for _, v := range l.entries {
		l.spare[v]--
	}
	return l, true
}

// recordOffsets records the offsets that op reveals. It returns false if an offset is invalid, or is already known to
// hold a different entry.
func (l *Layout) recordOffsets(op *history.Op) bool {
	if op.In.F == history.Append {
		offset, ok := inspect.ParseInt(op.Out.Value, math.MaxInt32)
		if op.Out.Value == history.Absent {
			return true
		}
		return ok && offset >= 0 && l.place(int(offset), op.In.Value)
	}
	from, ok := inspect.ParseInt(op.In.Value, math.MaxInt32)
	ok = ok && inspect.IsListOrAbsent(op.Out.Value)
	offset := int(from)
	for v := range op.Out.Value.Elements() {
		ok = ok && l.place(offset, v)
		offset++
	}
	l.pollBounds[op.ID] = lengthBounds{least: offset, most: math.MaxInt}
	if offset == int(from) {
		l.pollBounds[op.ID] = lengthBounds{most: offset}
	}
	return ok
}

func (l *Layout) place(offset int, v history.Value) bool {
	before, known := l.entries[offset]
	l.entries[offset] = v
	return !known || before == v
}

// AllowsPoll reports whether the poll op is legal in a log of the given length.
func (l *Layout) AllowsPoll(length int, op *history.Op) bool {
	r, reveals := l.pollBounds[op.ID]
	inRange := r.least <= length && length <= r.most
	return !reveals || inRange
}

// AllowsAppend reports whether the append op may extend a log of the given length.
func (l *Layout) AllowsAppend(length int, op *history.Op) bool {
	there, known := l.entries[length]
	takesUnknownOffset := !known && l.spare[op.In.Value] > 0
	if there != op.In.Value && !takesUnknownOffset {
		return false
	}
	return !inspect.IsAcked(*op) || op.Out.Value == history.Absent || op.Out.Value == history.Int(int64(length))
}
