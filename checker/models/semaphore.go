package models

import (
	"errors"
	"fmt"

	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// Semaphore admits as many clients at a time as it has permits (Dijkstra, "Cooperating sequential processes", 1965). An
// acquire takes a permit. A release returns a permit, no matter which client took it. Clients cannot return more
// permits than were taken.
//
// The semaphore begins with one permit. A write of a number, or the --initial flag, sets the number of permits and
// makes all of them free.
type Semaphore struct{}

// permitsMax is the largest allowed number of permits.
const permitsMax = 1 << 40

// SemaphoreState holds the numbers of free and total permits.
type SemaphoreState struct{ Free, Permits int64 }

// String returns "2 of 3 permits free".
func (s SemaphoreState) String() string {
	return fmt.Sprintf("%d of %d permits free", s.Free, s.Permits)
}

func (Semaphore) ID() string   { return "semaphore" }
func (Semaphore) Name() string { return "semaphore" }

// Admit accepts acquire and release, each of which moves one permit. It also accepts write, which sets the
// number of permits.
func (Semaphore) Admit(in history.Input) error {
	n, isNumber := inspect.ParseInt(in.Value, permitsMax)
	movesPermit := in.F == history.Acquire || in.F == history.Release
	switch {
	case in.F == history.Write && (!isNumber || n < 1):
		return fmt.Errorf("a semaphore has 1 to %d permits, not %s", int64(permitsMax), in.Value)
	case movesPermit && isNumber && n != 1:
		return errors.New("a semaphore takes and gives one permit at a time")
	default:
		return admitOnly(in, history.Acquire, history.Release, history.Write)
	}
}

// Init returns a semaphore with one free permit.
func (Semaphore) Init() SemaphoreState { return SemaphoreState{1, 1} }

// Step applies op. An indeterminate acquire has no effect if no permit is free. An indeterminate release has no effect
// if all permits are free.
func (Semaphore) Step(s SemaphoreState, op history.Op) (next SemaphoreState, ok bool) {
	next = s
	switch op.In.F {
	case history.Acquire:
		next.Free--
	case history.Release:
		next.Free++
	case history.Write:
		n, _ := inspect.ParseInt(op.In.Value, permitsMax)
		return SemaphoreState{n, n}, true
	default:
		panic(unsupportedFunc("semaphore", op.In))
	}
	if next.Free < 0 || next.Free > s.Permits {
		return s, !inspect.IsAcked(op)
	}
	return next, true
}

// Why returns the reason that Step refused op. An acquire is refused because all permits were taken, and a
// release because all were free.
func (Semaphore) Why(s SemaphoreState, op history.Op) string {
	if op.In.F == history.Acquire {
		return fmt.Sprintf("it acquired a permit although all %d were taken", s.Permits)
	}
	return fmt.Sprintf("it released a permit although all %d were free", s.Permits)
}
