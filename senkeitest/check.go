package senkeitest

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"senkei/checker"
	"senkei/checker/pipeline"
	"senkei/history"
)

// CheckTime is the default time limit of a check. If the test has a deadline (go test -timeout),
// a check also takes at most nine tenths of the remaining time.
const CheckTime = time.Minute

// Check checks the history recorded so far, and fails the test unless it is proved valid. An
// undecided or empty history fails too. A failed test keeps its history and an HTML report; see
// Artifacts. Check may be called repeatedly, and while operations are in progress.
func (r *Recorder) Check() checker.Verdict {
	r.t.Helper()
	position := r.next.Load()
	r.mu.Lock()
	r.checked = position
	r.mu.Unlock()
	h := r.historyBefore(position)
	return runCheck(r.t, r.property, r.Time, r.Limits, "",
		func(ctx context.Context, req pipeline.Request) (*pipeline.Result, error) {
			return pipeline.CheckHistory(ctx, h, req)
		})
}

// CheckFile is like [Recorder.Check], but reads the history from a file. The file may come from a failed
// test, or be any other history that "senkei check" accepts.
//
// Senkei skips the parts of a file that it does not understand, such as unknown fields. If it finds no
// violation, but a skipped part could have revealed one, the verdict is unknown instead of valid.
func CheckFile(t testing.TB, path string, p checker.Property) checker.Verdict {
	t.Helper()
	return runCheck(t, p, 0, checker.Limits{}, path,
		func(ctx context.Context, req pipeline.Request) (*pipeline.Result, error) {
			return pipeline.Check(ctx, path, req)
		})
}

// checkMu serializes checks, because the memory limit of a check applies to the whole process.
var checkMu sync.Mutex

// runCheck calls check, and fails the test unless the verdict is valid. path is the file that the history
// is read from. It is empty if the history was recorded in memory.
func runCheck(t testing.TB, p checker.Property, limit time.Duration, lim checker.Limits, path string,
	check func(context.Context, pipeline.Request) (*pipeline.Result, error),
) checker.Verdict {
	t.Helper()
	checkMu.Lock()
	ctx, cancel := withTimeLimit(t, limit)
	result, err := check(ctx, pipeline.Request{
		Property: p, Limits: lim, Read: pipeline.ReadOptions{Admit: operationValidator(p)},
	})
	cancel()
	checkMu.Unlock()
	if err != nil {
		t.Errorf("senkeitest: %s", describeError(err))
		return checker.Verdict{Property: p.Name(), Summary: checker.SummaryUnknown, Reason: err.Error()}
	}
	defer result.Close()
	if result.Reservation != "" {
		result.Verdict = checker.Verdict{
			Property: p.Name(), Summary: checker.SummaryUnknown,
			Reason: result.Reservation + ", which could change the verdict",
		}
	}
	if result.Verdict.Status != checker.Valid {
		t.Errorf("senkeitest: %s", describeFailure(t, p, result, path))
	}
	return result.Verdict
}

// operationValidator returns a function that rejects operations that p cannot check, so that a mistake in
// recording is reported as an error and not as a violation.
func operationValidator(p checker.Property) func(*history.Op) error {
	known := history.Funcs()
	keyed, _ := p.(checker.Keyed)
	return func(op *history.Op) error {
		if !slices.Contains(known, op.In.F) {
			return fmt.Errorf("operation %d, %s: no history has the function %q; use one of %v",
				op.ID, op, op.In.F, known)
		}
		if keyed == nil {
			return nil
		}
		// The property's model may support only some functions. A register has no enqueue, for example.
		if err := keyed.Admit(op.In); err != nil {
			return fmt.Errorf("operation %d, %s, does not fit %s: %w", op.ID, op, p.Name(), err)
		}
		return nil
	}
}

// withTimeLimit returns a context that expires after limit, or after CheckTime if limit is 0. The limit
// is capped at 90% of the time left until the test's deadline, except inside a testing/synctest bubble.
func withTimeLimit(t testing.TB, limit time.Duration) (context.Context, func()) {
	if limit == 0 {
		limit = CheckTime
	}
	if now := time.Now(); now == now.Round(0) {
		// This time has no monotonic reading, so we are inside a testing/synctest bubble. The bubble's clock
		// stands still while any goroutine runs, so an ordinary timeout would never fire. Use real time
		// instead.
		return wallClockContext{context.Background(), wallTime().Add(limit)}, func() {}
	}
	if d, ok := t.(interface{ Deadline() (time.Time, bool) }); ok {
		if end, limited := d.Deadline(); limited {
			limit = min(limit, time.Until(end)*9/10)
		}
	}
	return context.WithTimeout(context.Background(), limit)
}

// wallClockContext is a context whose deadline is in real time, even inside a testing/synctest bubble. When
// the deadline passes, Err starts to return an error, but the Done channel is not closed. That is enough,
// because the checkers poll Err.
type wallClockContext struct {
	context.Context
	until time.Time
}

// Err returns the embedded context's error, or DeadlineExceeded once the deadline has passed.
func (c wallClockContext) Err() error {
	if err := c.Context.Err(); err != nil || wallTime().Before(c.until) {
		return err
	}
	return context.DeadlineExceeded
}

// wallTime returns the real time, even inside a testing/synctest bubble.
func wallTime() time.Time {
	var now syscall.Timeval
	if err := syscall.Gettimeofday(&now); err != nil {
		panic("senkeitest: " + err.Error())
	}
	return time.Unix(now.Unix())
}
