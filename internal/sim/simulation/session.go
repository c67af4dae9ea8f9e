package simulation

import (
	"cmp"
	"errors"
	"iter"
	"slices"
	"time"

	"senkei/history"
	"senkei/internal/sim"
	"senkei/nemesis"
	"senkei/workloads"
)

// Session runs a plan a little at a time, for interactive use. The caller advances the run with RunTo, and
// may add operations, faults and interventions in between. Pausing does not affect the result: passing the
// session's final Plan to Run gives the same outcome.
//
// A Session must be used from one goroutine, and must be closed.
type Session struct {
	plan    Plan
	runner  *runner
	resume  func() (struct{}, bool)
	stop    func()
	to      time.Duration // the time up to which the run may advance
	outcome *Outcome      // set when the run is over
}

// errSessionClosed is the panic value that unwinds an unfinished run on Close.
var errSessionClosed = errors.New("the session was closed")

// Begin starts a session at time 0. The plan must be valid.
func Begin(p Plan, w workloads.Workload, o Options) *Session {
	p.Operations = slices.SortedStableFunc(slices.Values(p.Operations), func(a, b Operation) int {
		return cmp.Compare(a.At, b.At)
	})
	p.Faults = Faults(nemesis.Schedule(p.Faults).Sorted())
	s := &Session{plan: p, runner: newRunner(p, w, o)}
	s.runner.operations.openEnded = true
	s.resume, s.stop = iter.Pull(s.run)
	return s
}

// run executes the plan as a coroutine. Whenever the virtual time reaches the caller's target, s.to, it
// yields until the caller sets a later target.
func (s *Session) run(yield func(struct{}) bool) {
	defer func() {
		if r := recover(); r != nil && r != errSessionClosed {
			panic(r)
		}
	}()
	s.runner.pace = func() time.Duration {
		for s.to <= s.runner.world.Now() {
			if !yield(struct{}{}) {
				panic(errSessionClosed)
			}
		}
		return s.to
	}
	o := s.runner.run()
	s.outcome = &o
}

// Close ends the session, which must not be used afterwards.
func (s *Session) Close() {
	s.stop()
	_ = s.runner.world.Close() // Close never fails
}

// RunTo advances the run to the given time, or to its end if that comes first. A time in the past
// has no effect.
func (s *Session) RunTo(at time.Duration) {
	s.to = max(s.to, at)
	s.resume()
}

// Now returns the virtual time.
func (s *Session) Now() time.Duration { return s.runner.world.Now() }

// World returns the simulated cluster, for inspection only.
func (s *Session) World() *sim.World { return s.runner.world }

// History returns a copy of the history so far.
func (s *Session) History() history.History {
	h := s.runner.recorder.History(s.Now())
	h.Ops = slices.Clone(h.Ops)
	h.Faults = slices.Clone(h.Faults)
	h.Leaders = slices.Clone(h.Leaders)
	return h
}

// Settling reports whether the run has entered its last phase, in which a majority of the nodes is healed and
// must converge. That phase follows the phase with faults, whose length is Plan.Safety.
func (s *Session) Settling() bool { return s.Now() >= s.plan.Safety }

// Outcome returns the run's result, or nil until the run is over.
func (s *Session) Outcome() *Outcome { return s.outcome }

// Intervene adds an intervention. The intervention's time must not be before the current time, or before any
// intervention that is already in the plan.
func (s *Session) Intervene(i Intervention) {
	s.plan.Interventions = append(slices.Clip(s.plan.Interventions), i)
	s.runner.interventions.pending = append(s.runner.interventions.pending, i)
}

// Plan returns the session's plan, including the operations, faults and interventions that have been added since
// the session began. The caller must not modify it.
func (s *Session) Plan() Plan { return s.plan }

// Operate adds a client operation to the session's plan, to be started at op.At. That time must not be before
// the current time, or before any operation that is already in the plan.
func (s *Session) Operate(op Operation) {
	s.plan.Operations = append(slices.Clip(s.plan.Operations), op)
	s.runner.operations.pending = append(s.runner.operations.pending, op)
}

// Refuses returns the reason why f cannot be injected now, or nil.
func (s *Session) Refuses(f nemesis.Fault) error { return s.runner.injector.Refuses(f) }

// Inject adds a fault and returns its position in the plan, counted from 1. The fault's time must not be before the
// current time, or before any fault that is already in the plan.
func (s *Session) Inject(step nemesis.Step) int {
	s.plan.Faults = append(slices.Clip(s.plan.Faults), step)
	s.runner.injector.Add(step)
	return len(s.plan.Faults)
}

// Heal ends a fault at the given time, which must not be in the past. number is the value that
// [Session.Inject] returned for the fault. If the fault has not started yet, it still starts, but ends
// immediately.
//
// Heal returns false if the fault has already ended, or could not be injected.
func (s *Session) Heal(number int, at time.Duration) bool {
	lasts, ok := s.runner.injector.Shorten(number, at)
	if ok {
		s.plan.Faults = slices.Clone(s.plan.Faults)
		s.plan.Faults[number-1].For = lasts
	}
	return ok
}
