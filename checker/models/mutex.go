package models

import (
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// Mutex is a lock that one client at a time can hold. As in Knossos, any client may release it. It
// begins free.
type Mutex struct{}

// MutexState is true if the mutex is held.
type MutexState bool

// String returns "held" or "free".
func (s MutexState) String() string {
	if s {
		return "held"
	}
	return "free"
}

func (Mutex) ID() string   { return "mutex" }
func (Mutex) Name() string { return "mutex" }

// Admit accepts acquire and release.
func (Mutex) Admit(in history.Input) error {
	return admitOnly(in, history.Acquire, history.Release)
}

// Init returns a free mutex.
func (Mutex) Init() MutexState { return false }

// Step applies op. An indeterminate acquire has no effect if the mutex is held. An indeterminate release has no effect
// if the mutex is free.
func (Mutex) Step(s MutexState, op history.Op) (next MutexState, ok bool) {
	switch op.In.F {
	case history.Acquire:
		return true, !bool(s) || !inspect.IsAcked(op)
	case history.Release:
		return false, bool(s) || !inspect.IsAcked(op)
	default:
		panic(unsupportedFunc("mutex", op.In))
	}
}

// Why returns the reason that Step refused op. It reports the mutex's actual state.
func (Mutex) Why(s MutexState, op history.Op) string {
	if op.In.F == history.Acquire {
		return "it acquired the mutex although that was held"
	}
	return "it released the mutex although that was free"
}
