//go:build linux && !portable

package world

import (
	"slices"
	"time"

	"senkei/internal/gosim/trace"
)

// This file follows waits and locks, also outside a probe's windows, where a list of all events would be too long.
//
// It uses no maps. They draw random numbers, which would give a traced run another course.

// markInterval is the least time between two turns of the harness that a profile records.
const markInterval = 100 * time.Millisecond

// processProfile is the part of a profile that is still open for one process.
type processProfile struct {
	goroutines []goroutine // by ID
	holds      []trace.Event
}

// goroutine is what the profile remembers of a goroutine.
type goroutine struct {
	lock      int64 // that it is about to take, or 0
	lockStack int   // where it does so

	// These describe the end of its last step. stack is 0 while it runs, and once it has ended.
	stack int
	step  uint64
	since time.Duration
}

// isProfiled reports whether the profile covers the given time of the world.
func (w *World) isProfiled(at time.Duration) bool {
	until := w.config.Probe.ProfileUntil
	return until > 0 && (w.began == 0 || at-w.began <= until)
}

func (pp *processProfile) goroutine(id int64) *goroutine {
	missing := max(0, int(id)+1-len(pp.goroutines))
	pp.goroutines = append(pp.goroutines, make([]goroutine, missing)...)
	return &pp.goroutines[id]
}

// addToProfile notes that a goroutine asks for a lock, stops or resumes.
func (p *Process) addToProfile(e trace.Event) {
	switch g := p.trace.profile.goroutine(e.Goroutine); {
	case e.Lock != 0:
		g.lock, g.lockStack = e.Lock, e.Stack
	case e.Kind == trace.Stop:
		g.stack, g.step, g.since = e.Stack, e.Step, e.At
	case e.Kind == trace.Resume:
		g.stack = 0
	}
}

// noteLocked records that a goroutine has got the lock that it asked for. A logger's locks were never announced.
func (p *Process) noteLocked(id, lock int64) {
	g := p.trace.profile.goroutine(id)
	if g.lock != lock {
		return
	}
	g.lock = 0

	hold := p.newEvent(trace.Pass)
	hold.Step, hold.Goroutine, hold.Stack, hold.Lock = p.host.world.trace.Steps, id, g.lockStack, lock
	p.trace.profile.holds = append(p.trace.profile.holds, hold)
}

// noteUnlock ends the goroutine's hold on a lock. If it has none, it releases the lock on behalf of the oldest holder.
func (p *Process) noteUnlock(id, lock int64) {
	holds := p.trace.profile.holds
	i := slices.IndexFunc(holds, func(h trace.Event) bool { return h.Lock == lock && h.Goroutine == id })
	if i < 0 {
		i = slices.IndexFunc(holds, func(h trace.Event) bool { return h.Lock == lock })
	}
	if i >= 0 {
		p.trace.profile.holds = slices.Delete(holds, i, i+1)
	}
}

// closeProfile records the waits and the locks with which the process is killed.
func (p *Process) closeProfile() {
	t := &p.host.world.trace
	t.Holds = append(t.Holds, p.trace.profile.holds...)

	for id, g := range p.trace.profile.goroutines {
		if g.stack != 0 {
			wait := p.newEvent(trace.Stop)
			wait.Step, wait.At, wait.Goroutine, wait.Stack, wait.Lock = g.step, g.since, int64(id), g.stack, g.lock
			t.Waits = append(t.Waits, wait)
		}
	}
}
