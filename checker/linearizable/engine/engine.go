package engine

import (
	"context"
	"errors"
	"senkei/checker"
)

// Answer is the result of a search.
type Answer uint8

const (
	Undecided Answer = iota // the search has not finished
	GaveUp                  // the engine finished without an answer
	OutOfTime
	OutOfMemory
	Illegal
	Legal
)

// Engine is one way to decide whether operations can be put into a legal order. It works in
// turns, so that several can compete.
type Engine interface {
	Name() string
	// Turn runs the search for about the given number of model steps (calls of the model's Step method). It
	// returns the final answer if the search has ended, and Undecided otherwise. The search also ends if ctx
	// is done, or if it holds more than the given number of bytes. Turn is not called again after the search
	// has ended.
	Turn(ctx context.Context, steps int, bytes int64) Answer
	// Reached returns the number of events (invocations and completions) for which the search has
	// found a legal order, or Unreached if the engine does not track this.
	Reached() int
}

// MaxSteps is an effectively unlimited step budget.
const MaxSteps = 1 << 62

// Progress records how far an engine has advanced through the history. It is updated after each round, in
// which every engine gets one turn.
type Progress struct {
	Events int // the result of Engine.Reached
	Over   bool
}

// The constant Between is the number of search states that an engine visits, roughly, between two checks of its
// time and memory limits.
const Between = 64

// These constants keep a search from overflowing its 32-bit indices.
const (
	// CountMax is the limit on the number of entries in any table of a search. The limit is checked only now
	// and then, so a table can overshoot it. It is set well below the largest 32-bit index to leave room for
	// that.
	CountMax = 1 << 30
	// The constant Beyond is a sentinel for "infinitely many bytes". A table that outgrows CountMax entries
	// reports it as its memory use, so that the search stops at its next memory check. A few of these values
	// can be summed without overflow.
	Beyond = int64(1) << 60
)

// Spent tells a search whether it has to stop. It returns:
//
//   - OutOfMemory if usedBytes exceeds maxBytes, or if ctx was cancelled for lack of memory.
//   - OutOfTime if ctx is done for any other reason.
//   - Undecided if the search may continue.
func Spent(ctx context.Context, usedBytes, maxBytes int64) Answer {
	if usedBytes > maxBytes {
		return OutOfMemory
	}
	return Ended(ctx)
}

// Ended returns Undecided while ctx is not done. Once ctx is done, it returns OutOfMemory if the cause is
// checker.ErrMemory, and OutOfTime otherwise.
func Ended(ctx context.Context) Answer {
	switch {
	case ctx.Err() == nil:
		return Undecided
	case errors.Is(context.Cause(ctx), checker.ErrMemory):
		return OutOfMemory
	default:
		return OutOfTime
	}
}

// Unreached is the result of Reached for an engine that does not track its progress.
const Unreached = -1
