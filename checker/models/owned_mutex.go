package models

import (
	"cmp"
	"errors"

	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// OwnedMutex is a Mutex that only its owner may release. It follows Knossos' owner-aware mutex. The mutex
// starts free and is not reentrant.
//
// Each acquire and release carries the owner's name as its value. The process cannot serve as the owner,
// because a client that times out continues as a new process.
//
// Some histories name the owner only once an operation has succeeded. The owner of an acquire is then its result, and
// an indeterminate operation may be that of any owner.
type OwnedMutex struct{}

// OwnedMutexState holds the owner, which is Absent if the mutex is free.
type OwnedMutexState struct{ Owner history.Value }

// anyOwner is the owner of an operation that names none. It is no valid JSON, so it differs from every name.
const anyOwner history.Value = "an unknown owner"

// ownerOf returns the owner in whose name op acquires or releases the mutex.
func ownerOf(op history.Op) history.Value { return cmp.Or(op.In.Value, op.Out.Value, anyOwner) }

// mayBeHeldBy reports whether the mutex is held, and its holder may be the given owner.
func (s OwnedMutexState) mayBeHeldBy(owner history.Value) bool {
	if s.Owner == history.Absent {
		return false
	}
	return s.Owner == owner || s.Owner == anyOwner || owner == anyOwner
}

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
		return OwnedMutexState{ownerOf(op)}, true
	case op.In.F == history.Release && s.mayBeHeldBy(ownerOf(op)):
		return OwnedMutexState{}, true
	case op.In.F != history.Acquire && op.In.F != history.Release:
		panic(unsupportedFunc("owned mutex", op.In))
	}
	return s, !inspect.IsAcked(op)
}

// Why returns the reason that Step refused op. It reports the mutex's actual state.
func (OwnedMutex) Why(s OwnedMutexState, op history.Op) string {
	if op.In.F == history.Acquire {
		return ownerOf(op).String() + " acquired the mutex although that was " + s.String()
	}
	return ownerOf(op).String() + " released the mutex although that was " + s.String()
}
