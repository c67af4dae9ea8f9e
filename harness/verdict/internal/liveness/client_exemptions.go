package liveness

import (
	"fmt"
	"iter"
	"time"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record/recovery"
	"senkei/history"
)

// This file finds the exemptions that lie with Senkei and its clients: they did not ask the store to write, or did not get
// its answer.

func (r Evidence) unclearAnswer(f Failure) string {
	switch {
	case f.Demand&duringFaults != 0:
		return UnclearWrite(r.Keys, f.From, f.To)
	case f.IsUnclear:
		return "The description or the client may be at fault"
	default:
		return ""
	}
}

func (Evidence) fewAttempts(f Failure) string {
	if f.Attempts >= recovery.FailuresMin {
		return ""
	}
	return "These are too few to blame the store"
}

// UnclearWrite looks for a write that overlaps the interval and got a reply that Senkei could not parse. The store may
// have acknowledged such a write. The result describes the write, or is "" if there is none.
func UnclearWrite(keys iter.Seq2[string, []history.Op], from, to time.Duration) string {
	for op := range writes(keys) {
		overlaps := op.Start < to && op.End >= from
		if overlaps && cluster.Marked(*op, cluster.ErrMayServe) {
			return "an answer could not be understood; " + checker.Cause(*op)
		}
	}
	return ""
}

// writes yields the operations that were meant to change the store, whatever their outcome.
func writes(keys iter.Seq2[string, []history.Op]) iter.Seq[*history.Op] {
	return func(yield func(*history.Op) bool) {
		for _, ops := range keys {
			for i := range ops {
				if !ops[i].In.ReadOnly() && !yield(&ops[i]) {
					return
				}
			}
		}
	}
}

// silentClient looks for a write whose client program was silent, which may be why no write succeeded. That is no exemption
// if the store also failed a write of a program that did answer.
func (r Evidence) silentClient(f Failure) (exemption string) {
	for op := range writes(r.Keys) {
		overlaps := op.Start < f.To && op.End >= f.From
		switch {
		case !overlaps || op.Outcome == history.OK:
		case op.EndedWith(history.ClientSilent):
			exemption = "the client program may be at fault; " + checker.Cause(*op)
		case op.Ended():
			return ""
		}
	}
	return exemption
}

// longWait is how long a request must wait for its answer to show that the store does not serve.
const longWait = 500 * time.Millisecond

// idleClients says so if no request failed or waited in the interval. Reads count too, because clients that all wait for a
// read send no write.
func (r Evidence) idleClients(f Failure) string {
	waitMin := min(longWait, (f.To-f.From)/2)
	toHitNodes, hasWaited, othersServed := 0, false, false

	for _, ops := range r.Keys {
		for i := range ops {
			op := &ops[i]
			overlaps := op.Start < f.To && (op.End >= f.From || !op.Ended())
			if !overlaps {
				continue
			}

			isSlow := op.End-op.Start >= waitMin || !op.Ended()
			isHit := r.isHit(op.Node, op.Start) || r.isHit(op.Node, op.End)
			switch {
			case op.Outcome == history.OK && !isSlow:
				othersServed = othersServed || !isHit && op.Start > f.From && op.End < f.To
			case !isHit:
				return ""
			default:
				toHitNodes++
				hasWaited = hasWaited || isSlow
			}
		}
	}

	// At a low rate, a few requests go to a node under a fault by chance. If many do, or the clients are stuck there, it is the
	// store that has sent them there.
	if toHitNodes >= ampleWritesPerNode || hasWaited && !othersServed {
		return ""
	}
	return fmt.Sprintf("no client tried to write at a healthy node between %s and %s", formatTime(f.From), formatTime(f.To))
}
