package harness

import (
	"context"
	"errors"
	"iter"

	"senkei/checker"
	"senkei/history"
	"senkei/history/formats"
	"senkei/internal/pipeline"
)

// IsLong reports whether the history file at path is too long to be held in memory.
func IsLong(path string) bool { return formats.Weight(path) > pipeline.StreamAbove }

// ErrNotLong is the error with which [JudgeLong] declines to stream a history file. It has nothing to do with
// the file's length. A typical cause is that the events are out of order. The caller should load the whole file
// and use JudgeHistory instead.
var ErrNotLong = errors.New("the history has to be judged as a whole")

// JudgeLong checks a long history file against the property p. It streams the file instead of holding it in
// memory. If it finds a violation, it may load the whole file afterwards, to see which weaker consistency models
// the history satisfies.
//
// Streaming is not always possible. JudgeLong returns [ErrNotLong] in that case, and also if `admit` returns an
// error for one of the operations. The caller should then load the whole file and use JudgeHistory.
//
// If afterCheck is not nil, it is called after the check, typically to write a report. It receives:
//
//   - r, the result;
//   - sample, a history with only some of the operations, but with every fault, leader change and note;
//   - all, an iterator over all operations, by key.
func JudgeLong(ctx context.Context, path string, o formats.Options, p checker.Keyed, admit func(*history.Op) error,
	lim checker.Limits,
	afterCheck func(r Result, sample history.History, all iter.Seq2[string, []history.Op]) error,
) (r Result, notes []string, err error) {
	read := pipeline.ReadOptions{Options: o, MustStream: true, Admit: func(op *history.Op) error {
		if admit(op) != nil {
			return ErrNotLong
		}
		return nil
	}}
	result, err := pipeline.Check(ctx, path, pipeline.Request{Read: read, Property: p, Limits: lim})
	if errors.Is(err, history.ErrNotStreamed) || errors.Is(err, ErrNotLong) {
		err = ErrNotLong
	}
	if err != nil {
		return Result{}, nil, err
	}
	r = resultOf(result)
	if afterCheck != nil {
		page := result.Page()
		err = afterCheck(r, page.History, page.All)
	}
	return r, result.Notes, errors.Join(err, result.Ops.Err(), result.Close())
}

// FindLines annotates the violation in v with the line number at which each of its operations begins. It reads the
// history file at path again to find them. If the file cannot be read, the line numbers stay unknown.
func FindLines(ctx context.Context, path string, o formats.Options, v checker.Verdict) {
	pipeline.FindLines(ctx, path, o, v)
}
