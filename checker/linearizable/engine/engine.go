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
	Silent                  // the engine finished without an answer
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

// Between is roughly how many search states an engine processes between two checks of its time and memory
// budgets.
const Between = 64

// These constants keep a search from overflowing its 32-bit indices.
const (
	// CountMax is the most entries that any table of a search may hold. It is well below the largest 32-bit
	// index, because a table keeps growing until the next budget check.
	CountMax = 1 << 30
	// Beyond is a number of bytes that is beyond any memory budget. A table with more than CountMax entries
	// reports this as its size, so the next budget check stops the search. A few of these values can be
	// summed without overflow.
	Beyond = int64(1) << 60
)

// Spent checks whether a search has used up its budget, and returns Undecided if the search may continue. It
// returns OutOfMemory if the memory in use, `held`, exceeds the limit `bytes`. If ctx is done, it returns the
// reason, as [Ended] does.
func Spent(ctx context.Context, held, bytes int64) Answer {
	if held > bytes {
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
