package simulation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness/record/signature"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
	"senkei/workloads"
)

// Shrunk is the result of [Shrink]: the smallest failing plan that it found, and that plan's outcome.
type Shrunk struct {
	Plan    Plan
	Outcome Outcome
	Runs    int // number of runs spent
	// Stopped says why shrinking ended early, in which case a smaller failing plan may exist. It is empty if
	// shrinking ran to completion.
	Stopped Stop
	// Others lists the failures of the smaller plans that were rejected because they failed in another way.
	Others signature.Failures
}

// Stop is a reason why shrinking ended early.
type Stop string

// The values of Stop.
const (
	OutOfTime   Stop = "ran out of time"
	OutOfRuns   Stop = "reached its limit of runs"
	Interrupted Stop = "was interrupted"
	NodeHangs   Stop = "gave up on a hanging node"
)

// Progress returns a one-line progress report: the size of the plan, and the number of runs spent so far.
func (s Shrunk) Progress() string {
	return fmt.Sprintf("Shrinking: %s and %s left after %s", textfmt.Count(len(s.Plan.Operations), "operation"),
		textfmt.Count(len(s.Plan.Faults), "fault"), textfmt.Count(s.Runs, "run"))
}

// Caveat returns a sentence which warns that shrinking ended early. It returns "" if shrinking ran to completion.
func (s Shrunk) Caveat() string {
	if s.Stopped == "" {
		return ""
	}
	return fmt.Sprintf("Shrinking %s after %s, so a smaller run may fail in the same way.",
		s.Stopped, textfmt.Count(s.Runs, "run"))
}

// Shrink searches for a smaller plan that fails in the same way as p. The smaller plan must have the same
// signature. If the checker rejects p's history, it must reject the smaller plan's history too.
//
// Shrink returns false if p does not fail. If ctx ends or the limit o.ShrinkRuns is reached, Shrink returns
// the smallest plan so far and sets Shrunk.Stopped.
//
// The method is delta debugging (Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input",
// 2002). Each pass tries to shorten the run, to turn off noise such as message loss, and to remove faults,
// clients and operations. Passes repeat until the plan stops getting smaller. A new kind of reduction belongs
// in shrinker.pass.
func Shrink(ctx context.Context, p Plan, w workloads.Workload, o Options) (Shrunk, bool) {
	first := Run(p, w, o)
	if first.Class == "" {
		return Shrunk{Plan: p, Outcome: first, Runs: 1}, false
	}
	s := &shrinker{ctx: ctx, workload: w, options: o, best: p, outcome: first, runs: 1}
	s.target = first.Failures().First()
	// A fault may target "the leader", and shrinking the plan can change which node that is. To keep the faults
	// steady, try replacing them with the record of the first run, which has fixed node names and times.
	s.try(func(p *Plan) { p.Faults = Faults(first.Applied) })
	for _, luck := range []int{0, 3, 10} {
		s.extraSeeds = luck
		for before := -1; before != s.size() && s.stopped == ""; {
			before = s.size()
			s.pass()
		}
	}
	return s.result(), true
}

func (s *shrinker) result() Shrunk {
	return Shrunk{Plan: s.best, Outcome: s.outcome, Runs: s.runs, Stopped: s.stopped, Others: s.others}
}

// shrinker holds the state of one call of Shrink. Its best field is the smallest failing plan so far.
type shrinker struct {
	ctx      context.Context
	workload workloads.Workload
	options  Options
	best     Plan
	outcome  Outcome // outcome of the best plan
	target   signature.Signature
	others   signature.Failures
	runs     int
	stopped  Stop // set once a limit has prevented a run
	// extraSeeds is how many other seeds to try before rejecting a smaller plan. Any change to a plan changes
	// which messages are sent, and that shifts all later random choices. A smaller plan may therefore miss
	// the bug by chance with one seed, but hit it with another.
	extraSeeds int
}

func (s *shrinker) pass() {
	s.bisectEnd()
	s.removeNoise()
	s.minimize(len(s.best.Faults), func(p *Plan, from, to int) { p.Faults = slices.Delete(p.Faults, from, to) })
	s.minimize(len(s.best.Interventions), func(p *Plan, from, to int) {
		p.Interventions = slices.Delete(p.Interventions, from, to)
	})
	s.dropClients()
	s.minimize(len(s.best.Final), func(p *Plan, from, to int) { p.Final = slices.Delete(p.Final, from, to) })
	s.minimize(len(s.best.Operations), func(p *Plan, from, to int) {
		p.Operations = slices.Delete(p.Operations, from, to)
	})
	s.replaceCAS()
	s.shortenFaults()
	s.beginEarlier()
}

// size returns a rough measure of the size of the best plan. [Shrink] compares sizes to tell whether a pass
// made progress.
//
// A compare-and-set counts double. That way the plan also gets smaller when replaceCAS turns a
// compare-and-set into a write.
func (s *shrinker) size() int {
	conditions := len(s.best.Interventions)
	for _, op := range s.best.Operations {
		if op.F == history.CAS {
			conditions++
		}
	}
	return conditions + len(s.best.Operations) + len(s.best.Faults) + len(s.best.Final) +
		int(s.best.Safety/time.Millisecond)
}

// try applies a change to a copy of s.best, the smallest failing plan so far, and runs the copy. If the copy
// still fails in the same way, it replaces s.best, and the result is true.
func (s *shrinker) try(change func(*Plan)) bool {
	p := s.best
	p.Operations = slices.Clone(p.Operations)
	p.Faults = slices.Clone(p.Faults)
	p.Final = slices.Clone(p.Final)
	p.Interventions = slices.Clone(p.Interventions)
	change(&p)
	for range s.extraSeeds + 1 {
		s.stopped = s.stopReason()
		if s.stopped != "" {
			return false
		}
		o := Run(p, s.workload, s.options)
		s.runs++
		fails := s.failsAlike(o)
		if fails {
			s.best, s.outcome = p, o
		} else {
			s.others = s.others.With(o.Failures().Others(s.target)...)
		}
		if s.options.ShrinkProgress != nil {
			s.options.ShrinkProgress(s.result())
		}
		if fails {
			return true
		}
		p.Seed++
	}
	return false
}

// stopReason returns the reason why shrinking has to stop now, such as a timeout. It returns "" if shrinking can
// go on.
func (s *shrinker) stopReason() Stop {
	switch err := s.ctx.Err(); {
	case errors.Is(err, context.DeadlineExceeded):
		return OutOfTime
	case err != nil:
		return Interrupted
	case s.options.ShrinkRuns > 0 && s.runs >= s.options.ShrinkRuns:
		return OutOfRuns
	default:
		return ""
	}
}

// failsAlike reports whether o shows the same failure as the smallest failing plan so far. The two outcomes
// must have the same signature. In addition, if that plan's history is invalid, o's history must be invalid too.
func (s *shrinker) failsAlike(o Outcome) bool {
	seen := s.outcome.Verdict.Status != checker.Invalid || o.Verdict.Status == checker.Invalid
	return o.Class == s.outcome.Class && seen && o.Failures().First() == s.target
}

// bisectEnd cuts off as much of the end of the plan as it can. It uses binary search to find the earliest time
// at which operations and faults can stop, with the plan still failing.
func (s *shrinker) bisectEnd() {
	low, high := time.Duration(0), s.best.Safety
	for high-low > s.best.Safety/50+time.Millisecond {
		middle := (low + high) / 2
		if s.try(func(p *Plan) { p.endAt(middle) }) {
			high = middle
		} else {
			low = middle
		}
	}
}

// endAt shortens the plan, so that the part of the run with operations and faults ends at the given time. It
// removes everything that would start then or later.
func (p *Plan) endAt(at time.Duration) {
	p.Safety = at
	p.Operations = slices.DeleteFunc(p.Operations, func(op Operation) bool { return op.At >= at })
	p.Faults = slices.DeleteFunc(p.Faults, func(step nemesis.Step) bool { return step.At >= at })
	p.Interventions = slices.DeleteFunc(p.Interventions, func(i Intervention) bool { return i.At >= at })
}

// removeNoise tries to turn off the settings that make a run hard to follow, such as random message loss,
// reordering and varying delays. It first tries to turn off many of them at once, and then one at a time.
func (s *shrinker) removeNoise() {
	for _, quieter := range []func(*Settings){
		func(t *Settings) {
			t.Network.Loss = 0
			t.Network.Duplicate = 0
			t.Network.Reorder = 0
			t.Network.Jitter = 0
			t.Client.Loss = 0
			t.Network.Late, t.Network.CutsSpare = 0, false
			t.Network.DelayMax = t.Network.DelayMin
			t.Disk.SyncMax = t.Disk.SyncMin
			t.Client.DelayMax = t.Client.DelayMin
			t.Rates, t.WorkMax = nil, 0
		},
		func(t *Settings) { t.Network.Loss = 0 },
		func(t *Settings) { t.Network.Duplicate = 0 },
		func(t *Settings) { t.Network.Reorder = 0 },
		func(t *Settings) { t.Network.Late, t.Network.LateBy, t.Network.LateKind = 0, 0, "" },
		func(t *Settings) { t.Network.CutsSpare = false },
		// If duplication or reordering is still on after the attempts above, then the failure probably needs it.
		// In that case try making it frequent, because a regular event is easier to follow in a trace than a
		// rare one. A rate that is already 0 stays 0.
		func(t *Settings) { t.Network.Duplicate = min(1, t.Network.Duplicate) * 10_000 },
		func(t *Settings) { t.Network.Reorder = min(1, t.Network.Reorder) * 5000 },
		func(t *Settings) { t.Network.Jitter = 0 },
		func(t *Settings) { t.Network.DelayMax = t.Network.DelayMin },
		func(t *Settings) { t.Client.Loss = 0 },
		func(t *Settings) { t.Client.DelayMax = t.Client.DelayMin },
		func(t *Settings) { t.Disk.SyncMax = t.Disk.SyncMin },
		func(t *Settings) { t.Rates = nil },
		func(t *Settings) { t.WorkMax = 0 },
		func(t *Settings) { t.Client.RetryAfter = 0 },
		func(t *Settings) { t.Client.Sessions, t.Client.RetryAfter = false, 0 },
	} {
		s.try(func(p *Plan) { quieter(&p.Settings) })
	}
	// Try to turn off four more settings. Each try costs a whole run, and these settings are off in most plans
	// anyway, so we try only those that are on.
	if s.best.Settings.Network.Echo > 0 {
		s.try(func(p *Plan) { p.Settings.Network.Echo = 0 })
	}
	if s.best.Settings.Disk.Fatal > 0 {
		s.try(func(p *Plan) { p.Settings.Disk.Fatal = 0 })
	}
	if s.best.Settings.Visitors.Operator > 0 {
		s.try(func(p *Plan) { p.Settings.Visitors.Operator = 0 })
	}
	if s.best.Settings.Visitors.Count > 0 {
		s.try(func(p *Plan) { p.Settings.Visitors.Count = 0 })
	}
	s.try(func(p *Plan) { p.Final = nil })
}

func (s *shrinker) dropClients() {
	for client := range s.best.Clients {
		s.try(func(p *Plan) {
			p.Operations = slices.DeleteFunc(p.Operations, func(op Operation) bool { return op.Client == client })
		})
	}
}

// shortenFaults halves each fault's duration for as long as the plan still fails.
func (s *shrinker) shortenFaults() {
	for i := range s.best.Faults {
		for s.best.Faults[i].For > time.Millisecond && s.try(func(p *Plan) { p.Faults[i].For /= 2 }) {
			continue
		}
	}
}

// replaceCAS tries to replace each compare-and-set by a plain write. A compare-and-set depends on the earlier
// write that stored its expected value. A plain write does not, so a later pass may be able to remove that
// earlier write.
func (s *shrinker) replaceCAS() {
	for i := len(s.best.Operations) - 1; i >= 0; i-- {
		if s.best.Operations[i].F == history.CAS {
			s.try(func(p *Plan) { p.Operations[i].F, p.Operations[i].Expect = history.Write, history.Absent })
		}
	}
}

// beginEarlier tries to remove the idle time at the start of the plan.
func (s *shrinker) beginEarlier() {
	first := timeMax
	for _, at := range s.best.times() {
		first = min(first, *at)
	}
	for by := first; by > 100*time.Millisecond; by /= 2 {
		if s.try(func(p *Plan) { p.shift(by) }) {
			return
		}
	}
}

// shift moves every time in the plan earlier by the given duration.
func (p *Plan) shift(by time.Duration) {
	for _, at := range p.times() {
		*at -= by
	}
}

// times returns pointers to p.Safety and to the start time of each operation, fault and intervention.
func (p *Plan) times() []*time.Duration {
	all := []*time.Duration{&p.Safety}
	for i := range p.Operations {
		all = append(all, &p.Operations[i].At)
	}
	for i := range p.Faults {
		all = append(all, &p.Faults[i].At)
	}
	for i := range p.Interventions {
		all = append(all, &p.Interventions[i].At)
	}
	return all
}

// minimize removes unneeded items from one of the plan's lists, such as its faults, using the ddmin algorithm
// of delta debugging. The list has n items, and the drop callback must delete the items [from, to) from p.
// minimize first tries to drop the whole list, then halves, then quarters, and so on down to single items.
func (s *shrinker) minimize(n int, drop func(p *Plan, from, to int)) {
	for chunk := n; chunk >= 1; {
		dropped := false
		for from := 0; from < n; {
			to := min(from+chunk, n)
			if s.try(func(p *Plan) { drop(p, from, to) }) {
				n -= to - from
				dropped = true
			} else {
				from = to
			}
		}
		if !dropped || chunk > n {
			chunk = min(chunk, n+1) / 2
		}
	}
}
