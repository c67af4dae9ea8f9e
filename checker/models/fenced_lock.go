package models

import (
	"errors"
	"fmt"
	"math"

	"senkei/checker/models/internal/inspect"
	"senkei/checker/models/internal/lock"
	"senkei/history"
)

// FencedLock is a lock that gives each holder a fencing token, an integer greater than all earlier tokens (Kleppmann,
// "How to do distributed locking", 2016). The lock starts free. A release may name a token, which must be the token of
// the current holder. If the lock expires, the history must record a release.
type FencedLock struct{}

// FencedLockState records whether the lock is held, and its last token.
type FencedLockState struct {
	Held bool
	// Token is the last token that was issued. If the acquire did not return its token, for example because
	// it timed out, this field holds only a lower bound.
	Token int64
	Exact bool // whether the lock is held and Token is the holder's actual token
}

// String returns "free" or "held with token 33".
func (s FencedLockState) String() string {
	switch {
	case !s.Held:
		return "free"
	case s.Exact:
		return fmt.Sprintf("held with token %d", s.Token)
	default:
		return "held with a token that nobody was told"
	}
}

func (FencedLock) ID() string   { return "fenced-lock" }
func (FencedLock) Name() string { return "fenced lock" }

// Admit accepts the operations "acquire" and "release". A release may name a token, which must be an integer.
func (FencedLock) Admit(in history.Input) error {
	if _, ok := inspect.ParseInt(in.Value, math.MaxInt64); in.F == history.Release && in.Value != history.Absent && !ok {
		return errors.New("a token is a whole number")
	}
	return admitOnly(in, history.Acquire, history.Release)
}

// Init returns a free lock that has issued no token. The first token is at least 1.
func (FencedLock) Init() FencedLockState { return FencedLockState{} }

func (l FencedLock) Step(s FencedLockState, op history.Op) (next FencedLockState, ok bool) {
	switch op.In.F {
	case history.Acquire:
		return l.acquire(s, op)
	case history.Release:
		token, fits := s.release(op.In.Value)
		if !fits {
			return s, !inspect.IsAcked(op)
		}
		return FencedLockState{Token: token}, true
	default:
		panic(unsupportedFunc("fenced lock", op.In))
	}
}

func (FencedLock) acquire(s FencedLockState, op history.Op) (next FencedLockState, ok bool) {
	if s.Held {
		return s, !inspect.IsAcked(op)
	}
	token, isToken := inspect.ParseInt(op.Out.Value, math.MaxInt64)
	switch {
	case op.Out.Value == history.Absent:
		return FencedLockState{Held: true, Token: s.Token + 1}, true
	case !isToken || token <= s.Token:
		return s, false
	default:
		return FencedLockState{Held: true, Token: token, Exact: true}, true
	}
}

// release reports whether a release with token v is legal in state s. The lock must be held, and v must be a token
// that the holder can have. If v is Absent, the client named no token, and any holder matches.
//
// It also returns the token that the next acquire must exceed. That is v, or s.Token if v is Absent.
func (s FencedLockState) release(v history.Value) (token int64, fits bool) {
	if v == history.Absent {
		return s.Token, s.Held
	}
	token, isToken := inspect.ParseInt(v, math.MaxInt64)
	// If the acquire never returned its token, s.Token is only a lower bound. The holder may then have any
	// higher token too.
	possible := token == s.Token || (!s.Exact && token > s.Token)
	return token, s.Held && isToken && possible
}

// Why returns the reason that Step refused op. It reports the lock's actual state.
func (FencedLock) Why(s FencedLockState, op history.Op) string {
	switch {
	case op.In.F == history.Release && !s.Held:
		return "it released the lock although that was free"
	case op.In.F == history.Release:
		return fmt.Sprintf("it released the lock with token %s but that was %s", op.In.Value, s)
	case s.Held:
		return fmt.Sprintf("it acquired the lock although that was %s", s)
	default:
		return fmt.Sprintf("it was given token %s although %d or a greater one had been given before",
			op.Out.Value, s.Token)
	}
}

// Rival returns the latest acquire that ended before op began, and got a token that is no less than that of op.
func (FencedLock) Rival(ops []history.Op, op history.Op) (rival history.Op, found bool) {
	return lock.FindRival(ops, op)
}
