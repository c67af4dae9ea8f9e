//go:build linux && !portable

package world

import (
	"slices"
	"time"
)

// A round is a set of turns that cannot affect each other: they are on different hosts, and all begin before a packet
// from the first could arrive. So one system call can wake their processes, and the kernel may run them in any order.
// The coordinator takes their messages in the order of the round, and the run is the same as if they had taken turns.
//
// For example, a leader's message makes n2 due at 10.1 ms and n3 at 10.4 ms. Whatever n2 sends arrives no earlier than
// 10.6 ms, so n3 joins its round. The kernel then switches three times, not four, and there are three system calls.
type round struct {
	turns []turn
	end   time.Duration // nothing that is due from then on can join; never if there are no turns
}

// turn is a process whose port has been prepared.
type turn struct {
	process *Process
	horizon time.Duration
}

// admits reports whether p, which is due before the round's end, can join it.
func (r *round) admits(p *Process) bool {
	sharesHost := func(t turn) bool { return t.process.host == p.host }
	return p != p.host.world.driver && !slices.ContainsFunc(r.turns, sharesHost)
}

// joinRound prepares a turn of a node at the world's time.
func (w *World) joinRound(p *Process) {
	p.inRound = true
	horizon := w.horizon(p)
	if len(w.round.turns) == 0 {
		w.round.end = w.now + minLatency
	}
	p.prepare(horizon)
	w.round.turns = append(w.round.turns, turn{p, horizon})
}

// runRound returns when all processes of the round are idle or have ended.
func (w *World) runRound() {
	if len(w.round.turns) == 0 {
		return
	}
	released := w.affinity.beforeHandOver()
	together := !w.isObserved()
	if together {
		var bits uint32
		for _, t := range w.round.turns {
			bits |= t.process.giveTurn()
		}
		w.bell.ring(bits)
	}
	for _, t := range w.round.turns {
		p := t.process
		if !together {
			p.publishCourse(t.horizon)
			p.handOver()
		}
		p.await()
		p.inRound = false
	}
	w.round = round{turns: w.round.turns[:0], end: never}
	if released {
		w.affinity.pin(w.processes)
	}
}

// isObserved reports whether the turns of a round must really follow each other. A probe numbers their steps in one
// sequence, and a debugger holds the whole world.
func (w *World) isObserved() bool {
	hasBreakpoint := func(t turn) bool { return t.process.breakpoint != nil }
	return w.config.Probe.CountsSteps() || slices.ContainsFunc(w.round.turns, hasBreakpoint)
}
