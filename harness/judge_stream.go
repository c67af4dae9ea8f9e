package harness

import (
	"context"
	"errors"
	"iter"

	"senkei/checker"
	"senkei/history"
	"senkei/history/formats"
	"senkei/internal/check/pipeline"
)

// IsLong reports whether the history file at path is too long to be held in memory.
//
// Deprecated: Senkei decides by itself whether to stream a history.
func IsLong(path string) bool { return formats.Weight(path) > pipeline.StreamAbove }

// ErrNotLong is the error with which [JudgeLong] declines to stream a history file. It has nothing to do with
// the file's length. A typical cause is that the events are out of order. The caller should load the whole file
// and use JudgeHistory instead.
var ErrNotLong = errors.New("the history has to be checked as a whole")

// JudgeHistory checks the history h against a property. It needs no run directory.
//
// Deprecated: Use [Judge] for a run, and package senkeitest or the property's Check method for a history.
func JudgeHistory(ctx context.Context, h history.History, property checker.Property, lim checker.Limits) Result {
	// CheckHistory fails only on read errors or bad flags, and neither is possible here.
	r, _ := pipeline.CheckHistory(ctx, h, pipeline.Request{Property: property, Limits: lim})
	return ResultOf(r)
}

// JudgeLong streams a history file, and checks it against the property p. It returns [ErrNotLong] if the file
// cannot be streamed, or if admit returns an error for one of the operations.
//
// If afterCheck is not nil, it receives the result, a history with a sample of the operations, and an iterator
// over all operations.
//
// Deprecated: Use senkeitest.CheckFile or "senkei check", which decide by themselves whether to stream.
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
	r = ResultOf(result)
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
