package search

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/internal/base/textfmt"
	"senkei/internal/base/usage"
	"senkei/internal/batch/tally"
	"senkei/internal/run/binaries"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
	"senkei/nemesis"
)

// A node that crashes, or cannot restart, may be the victim of a flaw in the simulation. So before a search blames the
// store, it looks for a plain run that fails too, and repeats that on real processes. A plain run has no other faults
// than kills and restarts, which mean the same on both runtimes. There are two candidates:
//
//   - The control run kills all nodes once. If a node fails in it on every seed, but not on real processes, the
//     simulation is the likely cause, and every run in which a node fails becomes unknown.
//   - The failed run itself, without its other faults. Here a difference is only a warning, because real processes
//     seldom repeat a race.

const (
	controlSeeds = 3
	controlTime  = 4 * time.Second
	plainTimeMax = time.Minute // real processes take as long as the run lasts
)

var controlFaults = nemesis.Schedule{{
	At: 2 * time.Second, For: time.Second / 2, Fault: nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.All}},
}}

// The results of a cross-check, as the run reports them.
const (
	realNodeFailsToo = "A node fails on real processes too, with no other faults than kills."
	realNodesDiffer  = "Real processes differ: under the same kills, no node failed there. " +
		"The cause is either a race that they seldom hit, or a flaw in the simulation."
	simulationSuspect = "the simulation may be at fault, and not the store: a node fails in every simulated run with " +
		"one plain kill, but not on real processes. Use --runtime local"
)

// A comparison says how a plain run that failed in the simulation went on real processes.
type comparison struct {
	ofControl bool
	differs   bool
	err       error // they could not be tried
}

// A failureClass groups the runs that share a comparison.
type failureClass struct {
	property string
	nodes    int
}

// crossCheck compares r with real processes if a node failed in it, and records the result in r. Its calls must not
// overlap.
func (s *Search) crossCheck(ctx context.Context, r *Run) error {
	if !r.Result.NodeFailed() {
		return nil
	}
	class := failureClass{r.Violated(), len(r.Test.Nodes)}
	c, known := s.comparisons[class]
	if !known {
		c = s.compare(ctx, r)
		s.comparisons[class] = c
	}
	concernsAnotherRun := known && c != nil && !c.ofControl
	if c == nil || concernsAnotherRun || ctx.Err() != nil {
		return nil
	}
	return s.amend(ctx, r, func(t *harness.Test) {
		switch {
		case c.err != nil:
			t.Notes = append(t.Notes, textfmt.Sentence("The failure could not be tried on real processes: "+c.err.Error()))
		case c.differs && c.ofControl:
			t.Unsupported = simulationSuspect + ". In this run, " + tally.Reason(r.Result.Checks)
		case c.differs:
			t.Notes = append(t.Notes, realNodesDiffer)
		default:
			t.Notes = append(t.Notes, realNodeFailsToo)
			t.Remarks = append(t.Remarks, realNodeFailsToo)
		}
	})
}

// compare returns nil if the failure of r needs other faults than kills.
func (s *Search) compare(ctx context.Context, r *Run) *comparison {
	t, faults := plainTest(r.Test, controlTime), controlFaults
	c := &comparison{ofControl: s.alwaysFails(ctx, t, faults, controlSeeds)}
	if c.ofControl {
		t.Time *= 2 // real processes get as far even on a busy machine
	} else {
		t = plainTest(r.Test, min(time.Duration(r.Test.Time), plainTimeMax))
		applied, err := r.Dir.Schedule(nemesis.Kinds())
		if err != nil {
			return &comparison{err: err}
		}
		faults = plainFaults(applied, time.Duration(t.Time))
		wasPlain := t.Time == r.Test.Time && !slices.ContainsFunc(applied, isHarsh)
		if !wasPlain && !s.alwaysFails(ctx, t, faults, 1) {
			return nil
		}
	}
	result, err := s.runReal(ctx, t, faults)
	switch {
	case err != nil:
		c.err = err
	case result.NodeFailed():
	case result.Counts.OK == 0:
		c.err = errors.New("they served no operation")
	case len(result.Faults) == 0 && len(faults) > 0:
		c.err = errors.New("no fault reached them")
	default:
		c.differs = true
	}
	return c
}

// plainTest returns the settings of t for a plain run of the given length.
func plainTest(t harness.Test, length time.Duration) harness.Test {
	t.Time = harness.Duration(length)
	t.Profile = ""
	t.Expect = nil
	return t
}

// isHarsh reports whether a plain run cannot have the step.
func isHarsh(step nemesis.Step) bool {
	switch step.Fault.(type) {
	case nemesis.Kill, nemesis.Terminate, nemesis.Restart:
		return false
	}
	return true
}

// plainFaults returns the applied faults that stopped a process before the given end. Power cuts and crash points
// become kills.
func plainFaults(applied nemesis.Schedule, end time.Duration) nemesis.Schedule {
	var plain nemesis.Schedule
	for _, step := range applied {
		switch fault := step.Fault.(type) {
		case nemesis.Power:
			step.Fault = nemesis.Kill(fault)
		case nemesis.Crash:
			step.Fault = nemesis.Kill{Targets: fault.Targets}
		}
		if !isHarsh(step) && step.At < end {
			plain = append(plain, nemesis.Step{At: step.At, For: min(step.For, end-step.At), Fault: step.Fault})
		}
	}
	return plain
}

// alwaysFails reports whether a node fails in the simulation on each of so many seeds, beginning with that of t.
func (s *Search) alwaysFails(ctx context.Context, t harness.Test, faults nemesis.Schedule, seeds int) bool {
	for range seeds {
		r, err := s.try(ctx, t, faults)
		if err != nil {
			return false
		}
		r.discard()
		if !r.Result.NodeFailed() {
			return false
		}
		t.Seed++
	}
	return true
}

// CrossCheckStart returns err, the reason why the cluster of t did not start. If a node exited, but real processes do
// start, it adds that.
func (s *Search) CrossCheckStart(ctx context.Context, t harness.Test, err error) error {
	if !errors.Is(err, cluster.ErrExited) {
		return err
	}
	result, realErr := s.runReal(ctx, plainTest(t, time.Second), nil)
	if realErr != nil || result.NodeFailed() || ctx.Err() != nil {
		return err
	}
	return fmt.Errorf("%w\nReal processes do start, so the simulation may be at fault, and not the store. "+
		"Use --runtime local", err)
}

// runReal builds the simulated packages as ordinary programs, and judges one run of them as local processes.
func (s *Search) runReal(ctx context.Context, t harness.Test, faults nemesis.Schedule) (harness.Result, error) {
	s.Progress("A simulated node failed. Trying the same on real processes.")
	sys := s.system
	programs, err := binaries.BuildAllPackages(ctx, &sys)
	defer programs.Remove()
	if err != nil {
		return harness.Result{}, err
	}
	local, _, err1 := runtimes.Choose(ctx, sys, "local")
	workload, err2 := usage.FindWorkload(t.Workload)
	dir, err3 := s.build.TempRun()
	if err := errors.Join(err1, err2, err3); err != nil {
		return harness.Result{}, err
	}
	setup := runsetup.Options{Test: t}
	launcher, err := setup.NewLauncher(ctx, sys, local)
	if err != nil {
		return harness.Result{}, err
	}
	defer launcher.Close()
	t.Runtime = local.Name
	t.Started = time.Now().UTC()
	t.Nemesis = faults.Kinds()
	parts := harness.Parts{Workload: workload, Schedule: faults}
	if err := launcher.Run(ctx, t, parts, dir, runsetup.Silent{}); err != nil {
		return harness.Result{}, err
	}
	return s.Judge(ctx, dir)
}
