package parallel

import (
	"context"
	"errors"
	"time"

	"senkei/checker"
)

// This file enforces a check's limits on time and memory. Both limits end the check's context. A model's code
// or a blocked read may ignore the context, so Await and RunWithContext can abandon work that does not
// return.

var (
	// ErrCheckTimeout means that the check's time limit expired before the history had been read.
	ErrCheckTimeout = errors.New("--check-time ran out before the history was read; raise it")
	// ErrInterrupted means that the user ended the work.
	ErrInterrupted = errors.New("it was interrupted")
)

// Ended returns ErrCheckTimeout if the deadline of ctx has passed, and ErrInterrupted if ctx was cancelled. Otherwise
// it returns nil.
func Ended(ctx context.Context) error {
	switch ctx.Err() {
	case nil:
		return nil
	case context.DeadlineExceeded:
		return ErrCheckTimeout
	default:
		return ErrInterrupted
	}
}

// Exhausted returns a message for the user after ctx has ended. The message says whether time or memory ran out, and
// which flag raises that limit.
func Exhausted(ctx context.Context) string {
	if errors.Is(context.Cause(ctx), checker.ErrMemory) {
		return "the memory ran out; raise --memory"
	}
	return "the time ran out; raise --check-time"
}

// OutOfBudget returns the Unknown verdict of a check that was abandoned because ctx ended.
func OutOfBudget(ctx context.Context, property, key string) checker.Verdict {
	v := checker.Verdict{
		Property: property, Key: key, Summary: checker.SummaryUnknown, Reason: "the time ran out", Remedy: checker.MoreTime,
	}
	if errors.Is(context.Cause(ctx), checker.ErrMemory) {
		v.Reason, v.Remedy = "the memory ran out", checker.MoreMemory
	}
	return v
}

// RunWithContext runs a function that cannot be cancelled, such as a read from a pipe that nobody writes to.
// If ctx ends first, RunWithContext returns Ended(ctx) at once, and leaves the function running in its
// goroutine.
func RunWithContext[T any](ctx context.Context, work func() (T, error)) (T, error) {
	type answer struct {
		value T
		err   error
	}
	a, done := await(ctx, func() time.Duration { return 0 }, func() answer {
		value, err := work()
		return answer{value, err}
	})
	if !done {
		return a.value, Ended(ctx)
	}
	return a.value, a.err
}

// gracePeriod is the longest that a checker may take to return its partial result once it has run out of time
// or memory. A checker that takes longer counts as stuck, and is abandoned.
const gracePeriod = 500 * time.Millisecond

// marginMin is the shortest time that work is given to wind down after its deadline (see WithTimeLimit). With
// less, a mere scheduling delay could make healthy work look stuck.
const marginMin = 100 * time.Millisecond

// startupAllowanceMax is the most that WithTimeLimit takes off a time limit, to allow for the program's startup
// and exit.
const startupAllowanceMax = 100 * time.Millisecond

// windDown is the extra time that work gets after its context's deadline, so that it can stop and return a
// partial result. WithTimeLimit stores it in the context.
type windDown struct {
	margin       time.Duration
	hardDeadline time.Time // the deadline plus the margin; work that is still running then is abandoned
}

type windDownKey struct{}

// WithTimeLimit is like context.WithTimeout, but is meant for the time limit of a whole check. It differs in
// two ways.
//
// First, the context ends slightly early, to leave time for the program's startup and exit.
//
// Second, work that is still running when the context ends gets a margin in which to return a partial result,
// before [Await] abandons it. All stages of the check share this one margin.
func WithTimeLimit(parent context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	deadline := time.Now().Add(limit - min(limit/10, startupAllowanceMax))
	margin := max(limit/10, marginMin)
	ctx := context.WithValue(parent, windDownKey{}, windDown{margin, deadline.Add(margin)})
	return context.WithDeadline(ctx, deadline)
}

// WithTimeShare returns a context for one stage of a check. The context ends when the stage has used the given
// percentage of the remaining time.
func WithTimeShare(ctx context.Context, percent int) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return ctx, func() {}
	}
	if left := time.Until(deadline); left > 0 {
		deadline = deadline.Add(-left / 100 * time.Duration(100-percent))
	}
	if limit, ok := ctx.Value(windDownKey{}).(windDown); ok {
		// Work that overruns its deadline gets a margin in which to stop. This work is only one stage of the
		// check, and others follow, such as writing the report. Give it half of the usual margin, so that time
		// is left for them.
		limit.margin /= 2
		ctx = context.WithValue(ctx, windDownKey{}, windDown{limit.margin, deadline.Add(limit.margin)})
	}
	return context.WithDeadline(ctx, deadline)
}

// graceOf returns how much longer to wait for work to return, once its context has ended.
func graceOf(ctx context.Context) time.Duration {
	limit, ok := ctx.Value(windDownKey{}).(windDown)
	if !ok {
		return gracePeriod
	}
	return min(gracePeriod, limit.margin, time.Until(limit.hardDeadline))
}

// UntilHardDeadline returns a context for writing out the result of a check, which is needed even if the check
// ran out of time.
//
// [WithTimeLimit] sets two deadlines: the one at which ctx ends, and a slightly later hard deadline, at which
// unfinished work is abandoned. The new context outlives ctx, and ends at the hard deadline. If no time limit
// was set, it never ends by itself.
func UntilHardDeadline(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx = context.WithoutCancel(ctx)
	if limit, ok := ctx.Value(windDownKey{}).(windDown); ok {
		return context.WithDeadline(ctx, limit.hardDeadline)
	}
	return ctx, func() {}
}

// Await runs work that should return soon after ctx ends, and protects the caller in case it does not. Once ctx
// has ended, Await waits for at most gracePeriod, and less if the check's time limit requires it. It then
// abandons the work and reports false.
//
// If ctx has already ended and there is no time left to wait, Await reports false without starting the work.
func Await[T any](ctx context.Context, work func() T) (T, bool) {
	return await(ctx, func() time.Duration { return graceOf(ctx) }, work)
}

func await[T any](ctx context.Context, grace func() time.Duration, work func() T) (value T, done bool) {
	if ctx.Err() != nil && grace() <= 0 {
		return value, false
	}
	result := make(chan T, 1) // abandoned work must not block
	go func() { result <- work() }()
	select {
	case value = <-result:
		return value, true
	case <-ctx.Done():
	}
	wait := grace()
	if wait <= 0 {
		return value, false
	}
	select {
	case value = <-result:
		return value, true
	case <-time.After(wait):
		return value, false
	}
}
