package simulation

import (
	"cmp"
	"errors"
	"iter"
	"slices"
	"time"

	"senkei/harness/cluster/sim"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

// Session carries out a plan little by little, for somebody who watches, and takes more of it
// meanwhile. Whatever the pace, what happens is what Run of its plan does. It belongs to one
// goroutine, and must be closed.
type Session struct {
	plan    Plan
	runner  *runner
	resume  func() (struct{}, bool)
	leave   func()
	to      time.Duration // how far time may go
	outcome *Outcome      // once the run is over
}

// errLeft unwinds a run that is left before it is over.
var errLeft = errors.New("the session was closed")

// Begin founds the cluster of a valid plan. Its time is 0.
func Begin(p Plan, w workloads.Workload, o Options) *Session {
	p.Operations = slices.SortedStableFunc(slices.Values(p.Operations), func(a, b Operation) int { return cmp.Compare(a.At, b.At) })
	p.Faults = Faults(nemesis.Schedule(p.Faults).Sorted())
	s := &Session{plan: p, runner: newRunner(p, w, o)}
	s.runner.operations.lasting = true
	s.resume, s.leave = iter.Pull(s.run)
	return s
}

// run is a coroutine, which waits whenever time has gone as far as it may.
func (s *Session) run(yield func(struct{}) bool) {
	defer func() {
		if r := recover(); r != nil && r != errLeft {
			panic(r)
		}
	}()
	s.runner.pace = func() time.Duration {
		for s.to <= s.runner.world.Now() {
			if !yield(struct{}{}) {
				panic(errLeft)
			}
		}
		return s.to
	}
	o := s.runner.run()
	s.outcome = &o
}

// Close ends the session. Nothing may be called afterwards.
func (s *Session) Close() {
	s.leave()
	_ = s.runner.world.Close() // which never fails
}

// RunTo lets time pass up to a moment, or until the run is over. A moment that is past changes
// nothing.
func (s *Session) RunTo(at time.Duration) {
	s.to = max(s.to, at)
	s.resume()
}

// Now is the time of the run.
func (s *Session) Now() time.Duration { return s.runner.world.Now() }

// World is the simulated cluster, to look at.
func (s *Session) World() *sim.World { return s.runner.world }

// History is what clients did and saw so far. Later events do not change it.
func (s *Session) History() history.History {
	h := s.runner.record.History(s.Now())
	h.Ops, h.Faults, h.Leaders = slices.Clone(h.Ops), slices.Clone(h.Faults), slices.Clone(h.Leaders)
	return h
}

// Settling reports whether the faults are over and a majority is being healed for good.
func (s *Session) Settling() bool { return s.Now() >= s.plan.Safety }

// Outcome returns the run's result, or nil until the run is over.
func (s *Session) Outcome() *Outcome { return s.outcome }

// InForce describes the faults in force.
func (s *Session) InForce() []string { return s.runner.injector.InForce() }

// Intervene adds an intervention, no earlier than now and than those before.
func (s *Session) Intervene(i Intervention) {
	s.plan.Interventions = append(slices.Clip(s.plan.Interventions), i)
	s.runner.meddler.coming = append(s.runner.meddler.coming, i)
}

// Plan is what the session carries out, with all that was added. It must not be changed.
func (s *Session) Plan() Plan { return s.plan }

// Operate adds an operation, no earlier than now and than those before.
func (s *Session) Operate(op Operation) {
	s.plan.Operations = append(slices.Clip(s.plan.Operations), op)
	s.runner.operations.coming = append(s.runner.operations.coming, op)
}

// Refuses says why a fault could not be had now, if so.
func (s *Session) Refuses(f nemesis.Fault) error { return s.runner.injector.Refuses(f) }

// Inject adds a fault, no earlier than now and than those before, and returns its number, from 1.
func (s *Session) Inject(step nemesis.Step) int {
	s.plan.Faults = append(slices.Clip(s.plan.Faults), step)
	s.runner.injector.Add(step)
	return len(s.plan.Faults)
}

// Heal ends the fault with this number at a time, no earlier than now, or as soon as it is in
// force. It is false where the fault is over, or was given up.
func (s *Session) Heal(number int, at time.Duration) bool {
	lasts, ok := s.runner.injector.Shorten(number, at)
	if ok {
		s.plan.Faults = slices.Clone(s.plan.Faults)
		s.plan.Faults[number-1].For = lasts
	}
	return ok
}
