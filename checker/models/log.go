package models

import (
	"errors"
	"fmt"
	"math"

	"senkei/checker/model"
	"senkei/checker/models/internal/appendlog"
	"senkei/checker/models/internal/dict"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

// Log is an append-only list of entries. An append may return the offset of its entry. Offsets count from 0
// without gaps. A poll returns any number of consecutive entries, starting at a given offset. If the log has
// an entry at that offset, the poll must return at least that entry.
//
// The state is an immutable map from offsets to entries. Checking an append costs one update of that map, and
// checking a poll costs one lookup per entry.
type Log struct{}

var (
	_ model.Hinter[LogState]  = Log{}
	_ model.Decider[LogState] = Log{}
)

// LogState holds the entries by offset.
type LogState struct{ dict dict.Map }

func (s LogState) length() int64 { return int64(s.dict.Len()) }

// String returns the entries in their order, such as "[1, 2]".
func (s LogState) String() string {
	var items []history.Value
	for offset := range s.length() {
		items = append(items, s.dict.At(offset))
	}
	return formatElements("[", items, "]")
}

func (Log) ID() string   { return "log" }
func (Log) Name() string { return "log" }

// Admit accepts append, and poll from a non-negative integer offset.
func (Log) Admit(in history.Input) error {
	if offset, ok := inspect.ParseInt(in.Value, math.MaxInt64); in.F == history.Poll && (!ok || offset < 0) {
		return errors.New("an offset is a whole number that is not negative")
	}
	return admitOnly(in, history.Append, history.Poll)
}

func (l Log) Hints() model.Hints[LogState] {
	return model.Hints[LogState]{
		Kind:       kindWithReads(history.Poll),
		StateBytes: func(s LogState) int { return s.dict.Bytes() },
		Prepare:    l.prepare,
		Removable:  removableReads(history.Poll),
	}
}

func (Log) Init() LogState { return LogState{} }

func (Log) Step(s LogState, op history.Op) (next LogState, ok bool) {
	switch op.In.F {
	case history.Append:
		here := history.Int(s.length())
		next = LogState{s.dict.Put(here, op.In.Value)}
		return next, !inspect.IsAcked(op) || op.Out.Value == history.Absent || op.Out.Value == here
	case history.Poll:
		return s, !inspect.IsAcked(op) || s.matchesPoll(op)
	default:
		panic(unsupportedFunc("log", op.In))
	}
}

// matchesPoll reports whether the entries that a poll returned match the log. An empty result matches only if the
// poll's offset is at or past the end of the log.
func (s LogState) matchesPoll(op history.Op) bool {
	offset, _ := inspect.ParseInt(op.In.Value, math.MaxInt64)
	first := offset
	if !inspect.IsListOrAbsent(op.Out.Value) {
		return false
	}
	for v := range op.Out.Value.Elements() {
		if offset >= s.length() || v != s.dict.At(offset) {
			return false
		}
		offset++
	}
	return offset > first || first >= s.length()
}

// Why returns the reason that Step refused op. It reports where the log differs from op's result.
func (Log) Why(s LogState, op history.Op) string {
	if op.In.F == history.Append {
		return fmt.Sprintf("it was given offset %s but the log had %s",
			op.Out.Value, textfmt.Count(int(s.length()), "entry"))
	}
	if !inspect.IsListOrAbsent(op.Out.Value) {
		return fmt.Sprintf("it returned %s, which is not a list of entries", op.Out.Value)
	}
	offset, _ := inspect.ParseInt(op.In.Value, math.MaxInt64)
	for v := range op.Out.Value.Elements() {
		if offset >= s.length() {
			return fmt.Sprintf("it returned %s at offset %d but the log had %s",
				v, offset, textfmt.Count(int(s.length()), "entry"))
		}
		if v != s.dict.At(offset) {
			return fmt.Sprintf("it returned %s at offset %d but that held %s", v, offset, s.dict.At(offset))
		}
		offset++
	}
	return fmt.Sprintf("it returned no entry from offset %d although the log had %d", offset, s.length())
}

// Decide implements [model.Decider]. It takes O(n log n) time plus time linear in the size of the results, and
// requires that no entry was appended twice.
func (Log) Decide(ops []history.Op) (model.Decision, bool) { return appendlog.Decide(ops) }

// Order returns a linearization of a history that Decide has found legal.
func (Log) Order(ops []history.Op) []int { return appendlog.Order(ops) }

// lengthLog is a variant of Log that speeds up the search of one history. The history's results already say
// which entry belongs at each offset, so the state only has to track the log's length.
//
// Say that a poll showed "a" at offset 3. Step then refuses to append "b" at offset 3. Log.Step would accept
// the append, and fail later at the poll. The verdict is the same, but the search backtracks sooner.
type lengthLog struct {
	Log
	layout appendlog.Layout
}

var _ model.Hinter[LogState] = (*lengthLog)(nil)

// prepare implements model.Hints.Prepare. It speeds up the search by returning a model that knows in advance
// which entry belongs at each offset (a lengthLog). It returns l unchanged if ops has invalid or
// contradictory offsets.
func (l Log) prepare(ops []history.Op) model.Model[LogState] {
	layout, ok := appendlog.InferLayout(ops)
	if !ok {
		return l
	}
	return &lengthLog{layout: layout}
}

func (l *lengthLog) Hints() model.Hints[LogState] {
	return model.Hints[LogState]{Kind: func(op *history.Op) model.Kind {
		switch {
		case op.In.F == history.Poll:
			return model.Finds
		case op.Out.Value == history.Absent:
			return model.Extends
		default:
			return model.Transforms
		}
	}}
}

// Step applies op. The state s tracks only the length of the log. The entries need no tracking, because Log.prepare
// has already collected them, by offset, from the history's results.
func (l *lengthLog) Step(s LogState, op history.Op) (next LogState, ok bool) {
	length := s.dict.Len()
	if op.In.F == history.Poll {
		return s, l.layout.AllowsPoll(length, &op)
	}
	return LogState{dict.Placeholder(length + 1)}, l.layout.AllowsAppend(length, &op)
}
