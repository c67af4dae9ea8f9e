package probing

import (
	"time"

	"senkei/harness/record/recovery"
	"senkei/history"
)

// This file recognizes stores that can fail any number of attempts by chance, so that their gaps prove nothing.

// reliability finds out whether a store fails most requests throughout the run.
//
// The share of failures would not tell, because a store that breaks for good has many too. But that store's successes
// follow each other, whereas an unreliable store's mostly follow a failure on the same node.
type reliability struct {
	hasJustFailed map[attempt]bool
	successes     int
	afterFailure  int // the successes that followed a failure
}

func (r *reliability) add(a attempt, op history.Op) {
	if isRoutineRefusal(op) {
		return
	}
	if op.Outcome == history.OK {
		r.successes++
		if r.hasJustFailed[a] {
			r.afterFailure++
		}
	}
	r.hasJustFailed[a] = op.Outcome != history.OK
}

// IsUnreliable reports whether two thirds of the store's successes have followed a failure.
func (b *Baseline) IsUnreliable() bool {
	r := b.reliability
	return r.afterFailure >= recovery.FailuresMin && 3*r.afterFailure >= 2*r.successes
}

// intermittence finds out whether a store fails and serves by turns during a probe, as one does that keeps deposing its
// leader.
//
// It counts episodes, in which a node failed a step on a key, and later served that very step. A store that is damaged
// for good has none. One that recovers late has one, however many scripts were waiting for it.
type intermittence struct {
	failedAt map[stepAttempt]time.Duration // when the latest attempt began, if it failed
	episodes int
	lastEnd  time.Duration // of the latest episode

	lastServed   time.Duration // when an operation last succeeded, or else when the probe began
	longestPause time.Duration // between two such times
}

type stepAttempt struct {
	step *step
	node history.NodeID
	key  string
}

// add takes in op, which was an attempt at the step s.
func (i *intermittence) add(s *step, op history.Op) {
	switch a := (stepAttempt{s, op.Node, op.In.Key}); {
	case op.Outcome == history.OK:
		i.longestPause, i.lastServed = max(i.longestPause, op.End-i.lastServed), op.End
		if i.failedAt[a] > i.lastEnd {
			i.episodes++
			i.lastEnd = op.End
		}
	case !isRoutineRefusal(op):
		i.failedAt[a] = op.Start
	}
}

// isEvident reports whether there have been more episodes than a late recovery explains.
func (i *intermittence) isEvident() bool { return i.episodes > 1 }

// Patience returns how long after its last progress a store that has paused in this probe may just be pausing again.
func (p *Probe) Patience() time.Duration {
	const pauses = 4

	if p.intermittence.isEvident() { // more time would not make a gap prove anything
		return 0
	}
	return pauses * p.intermittence.longestPause
}
