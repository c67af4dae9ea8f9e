package models

import (
	"errors"

	"senkei/history"
)

// OwnedMutex is a Mutex that only its owner may release. It follows Knossos' owner-aware mutex. The mutex
// starts free and is not reentrant.
//
// Each acquire and release carries the owner's name as its value. The process cannot serve as the owner,
// because a client that times out continues as a new process.
type OwnedMutex struct{}

// OwnedMutexState holds the owner, which is Absent if the mutex is free.
type OwnedMutexState struct{ Owner history.Value }

// String returns "free" or "held by "c1"".
func (s OwnedMutexState) String() string {
	if s.Owner == history.Absent {
		return "free"
	}
	return "held by " + s.Owner.String()
}

func (OwnedMutex) ID() string   { return "owned-mutex" }
func (OwnedMutex) Name() string { return "owned mutex" }

// Admit accepts acquire and release, each with an owner's name.
func (OwnedMutex) Admit(in history.Input) error {
	if err := admitOnly(in, history.Acquire, history.Release); err != nil {
		return err
	}
	if in.Value == history.Absent {
		return errors.New("an owner is missing: write who asks into the value of the invoke, such as a client's name")
	}
	return nil
}

// Init returns a free mutex.
func (OwnedMutex) Init() OwnedMutexState { return OwnedMutexState{} }

// Step applies op. An indeterminate acquire has no effect if the mutex is held. An indeterminate release has no effect
// unless it comes from the owner.
func (OwnedMutex) Step(s OwnedMutexState, op history.Op) (next OwnedMutexState, ok bool) {
	switch {
	case op.In.F == history.Acquire && s.Owner == history.Absent:
		return OwnedMutexState{op.In.Value}, true
	case op.In.F == history.Release && s.Owner == op.In.Value:
		return OwnedMutexState{}, true
	case op.In.F != history.Acquire && op.In.F != history.Release:
		panic(unsupportedFunc("owned mutex", op.In))
	}
	return s, !isAcked(op)
}

// Why returns the reason that Step refused op. It reports the mutex's actual state.
func (OwnedMutex) Why(s OwnedMutexState, op history.Op) string {
	if op.In.F == history.Acquire {
		return op.In.Value.String() + " acquired the mutex although that was " + s.String()
	}
	return op.In.Value.String() + " released the mutex although that was " + s.String()
}
