package models

import (
	"fmt"

	"senkei/checker/model"
	"senkei/checker/models/internal/lock"
	"senkei/history"
)

// Lease is a lock that expires on its own (Gray and Cheriton, "Leases", 1989). The checker does not trust clocks, so it
// cannot know when a lease expired. An acquire may therefore find the lease free at any time, and overlapping holders
// are never reported.
//
// Only the tokens are checked, as for a FencedLock. Each token must be greater than all earlier tokens. Only the latest
// token can release the lease, and it can do so only once.
type Lease struct{}

func (Lease) ID() string   { return "lease" }
func (Lease) Name() string { return "lease" }

// Admit accepts acquire, and release with an optional integer token.
func (Lease) Admit(in history.Input) error { return FencedLock{}.Admit(in) }

// Init returns a free lease that has issued no token. The first token is at least 1.
func (Lease) Init() FencedLockState { return FencedLockState{} }

// Step applies op. An acquire may succeed even while the lease is held, because the lease could have expired
// at any time.
func (Lease) Step(s FencedLockState, op history.Op) (next FencedLockState, ok bool) {
	if op.In.F == history.Acquire {
		s.Held = false
	}
	return FencedLock{}.Step(s, op)
}

// Why explains why Step refuses op in state s, by contrasting op with the lease's actual holder or last token.
func (Lease) Why(s FencedLockState, op history.Op) string {
	switch {
	case op.In.F == history.Acquire:
		return fmt.Sprintf("it was given token %s although %d or a greater one had been given before",
			op.Out.Value, s.Token)
	case !s.Held:
		return fmt.Sprintf("it released the lease with token %s although that was free", op.In.Value)
	default:
		return fmt.Sprintf("it released the lease with token %s but that was %s", op.In.Value, s)
	}
}

var _ model.Decider[FencedLockState] = Lease{}

// Decide implements [model.Decider]. It takes O(n log n) time, and requires that every acknowledged acquire and
// release carries its token.
func (Lease) Decide(ops []history.Op) (model.Decision, bool) { return lock.DecideLease(ops) }

// Order returns a linearization of a history that Decide has found legal.
func (Lease) Order(ops []history.Op) []int { return lock.OrderLease(ops) }
