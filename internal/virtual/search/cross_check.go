package search

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"senkei/harness"
	"senkei/internal/base/textfmt"
	"senkei/internal/base/usage"
	"senkei/internal/batch/tally"
	"senkei/internal/virtual/launch"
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
//
// Neither has a kill if the user has left kills out.

const (
	controlSeeds = 3
	controlTime  = 4 * time.Second
	plainTimeMax = time.Minute // real processes take as long as the run lasts
	// realStartTime bounds the wait for real processes that may never get ready.
	realStartTime = 20 * time.Second
)

var controlFaults = nemesis.Schedule{{
	At: 2 * time.Second, For: time.Second / 2, Fault: nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.All}},
}}

// The results of a cross-check, as the run reports them.
var (
	realNodeFailsToo = finding{text: "A node fails on real processes too, with no other faults than kills."}
	realNodesDiffer  = finding{isDoubt: true, text: "Real processes differ: a simulated node fails with no other faults " +
		"than kills, but no real one did. The cause is a race that they seldom hit, or a flaw in the simulation."}
)

const simulationSuspect = "the simulation may be at fault, and not the store: a node fails in every simulated run " +
	"with one plain kill, but not on real processes. Use --runtime local"

// crossChecker holds the results of a search's cross-checks, and the real programs.
type crossChecker struct {
	passed bool // the search repeats a node's failure that has been cross-checked already

	mu       sync.Mutex      // is held during a cross-check
	controls map[int]finding // by the number of nodes; empty if the control run passes in the simulation
	failures map[failureClass]finding
	real     realPrograms
}

// A failureClass groups the failed runs that share one real run.
type failureClass struct {
	signature harness.Signature
	nodes     int
}

func newCrossChecker() crossChecker {
	return crossChecker{controls: map[int]finding{}, failures: map[failureClass]finding{}}
}

func (c *crossChecker) appliesTo(r *Run) bool {
	return !c.passed && r.Test.Runtime == harness.Virtual && r.Result.NodeFailed()
}

// doubtIfControlDiffers makes r unknown if a node failed in it, and the control run fails only in the simulation.
func (s *Search) doubtIfControlDiffers(ctx context.Context, r *Run) error {
	if !s.crossChecker.appliesTo(r) || s.compareControl(ctx, r) != realNodesDiffer {
		return nil
	}
	r.dropSimulatedCrossChecks()
	reason := simulationSuspect + ". In this run, " + tally.Reason(r.Result.Checks)
	if err := editTest(r.Dir, func(t *harness.Test) { t.Unsupported = reason }); err != nil {
		return err
	}
	return s.judge(ctx, r)
}

// compareControl compares the control run for r with real processes, if it fails in the simulation.
func (s *Search) compareControl(ctx context.Context, r *Run) finding {
	c, t := &s.crossChecker, r.Test
	faults := withoutSkipped(controlFaults, t.Skip)
	c.mu.Lock()
	defer c.mu.Unlock()
	f, known := c.controls[len(t.Nodes)]
	if !known && s.alwaysFails(ctx, r, plainTest(t, controlTime), faults, controlSeeds) {
		// In twice the time, real processes get as far even on a busy machine.
		f = s.compare(ctx, r, plainTest(t, 2*controlTime), faults)
	}
	c.controls[len(t.Nodes)] = f
	return f
}

// compareFailure compares r with real processes, if a node failed in it and that needs no other faults than kills.
func (s *Search) compareFailure(ctx context.Context, r *Run) finding {
	c := &s.crossChecker
	if !c.appliesTo(r) {
		return finding{}
	}
	if f := s.compareControl(ctx, r); f.text != "" {
		return f
	}
	applied, err := r.Dir.Schedule(nemesis.Kinds())
	if err != nil {
		return notCompared(err)
	}
	t := plainTest(r.Test, min(time.Duration(r.Test.Time), plainTimeMax))
	faults := withoutSkipped(plainFaults(applied, time.Duration(t.Time)), t.Skip)
	wasPlain := t.Time == r.Test.Time && !slices.ContainsFunc(applied, isHarsh)
	if !wasPlain && !s.alwaysFails(ctx, r, t, faults, 1) {
		return finding{}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	class := failureClass{r.Result.Signature.WithoutCause(), len(t.Nodes)}
	if _, known := c.failures[class]; !known {
		c.failures[class] = s.compare(ctx, r, t, faults)
	}
	return c.failures[class]
}

// compare says how a plain run that failed in the simulation goes on real processes. It is a cross-check of r.
func (s *Search) compare(ctx context.Context, r *Run, t harness.Test, faults nemesis.Schedule) finding {
	if err := s.buildReal(ctx, t); err != nil {
		return notCompared(err)
	}
	check, err := s.runReal(ctx, t, faults)
	if err != nil {
		return notCompared(err)
	}
	r.addCrossCheck(check)

	switch result := check.Result; {
	case result.NodeFailed():
		return realNodeFailsToo
	case result.Counts.OK == 0:
		return notCompared(errors.New("they served no operation"))
	case len(result.Faults) == 0 && len(faults) > 0:
		return notCompared(errors.New("no fault reached them"))
	}
	return realNodesDiffer
}

func notCompared(why error) finding {
	return finding{text: textfmt.Sentence("The failure could not be tried on real processes: " + why.Error()), isDoubt: true}
}

// plainTest returns the settings of t for a plain run of the given length.
func plainTest(t harness.Test, length time.Duration) harness.Test {
	t.Time = harness.Duration(length)
	t.Profile = ""
	t.Expect = nil
	t.Replay = ""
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

// withoutSkipped returns the faults that the user has not left out.
func withoutSkipped(faults nemesis.Schedule, skip nemesis.Skip) nemesis.Schedule {
	return slices.DeleteFunc(slices.Clone(faults), func(step nemesis.Step) bool { return skip.Covers(step.Fault) })
}

// alwaysFails reports whether a node fails in the simulation on each of so many seeds, beginning with that of t. The runs
// are cross-checks of r.
func (s *Search) alwaysFails(ctx context.Context, r *Run, t harness.Test, faults nemesis.Schedule, seeds int) bool {
	for range seeds {
		check, err := s.simulate(ctx, t, faults)
		if err != nil {
			return false
		}
		r.addCrossCheck(check)
		if !check.Result.NodeFailed() {
			return false
		}
		t.Seed++
	}
	return true
}

// CrossCheckStart returns err, the error of a run of t. If the cluster did not start, but real processes do, it adds
// that. No other run of the search may be under way.
func (s *Search) CrossCheckStart(ctx context.Context, t harness.Test, err error) error {
	wasRefused := errors.As(err, new(usage.Error))
	if !errors.As(err, new(launch.StartError)) || wasRefused {
		return err
	}
	switch buildErr := s.buildReal(ctx, t); {
	case errors.Is(buildErr, errNotIsolated):
		return fmt.Errorf("%w\nReal processes were not tried: %w", err, buildErr)
	case buildErr != nil:
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, realStartTime)
	defer cancel()
	check, realErr := s.runReal(ctx, plainTest(t, time.Second), nil)
	if realErr != nil || check.Result.NodeFailed() {
		return err
	}
	if check.Violated() != "" {
		err = fmt.Errorf("%w\nA run on real processes was invalid: %s", err, briefReason(check))
	}
	return fmt.Errorf("%w\nReal processes do start, so the simulation may be at fault, and not the store. "+
		"Use --runtime local", err)
}
