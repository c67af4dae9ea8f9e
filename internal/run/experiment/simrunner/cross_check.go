package simrunner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/harness/record/signature"
	"senkei/internal/base/textfmt"
	"senkei/internal/gosim/launch"
	"senkei/internal/run/experiment"
	"senkei/internal/run/tally"
	"senkei/nemesis"
)

// A node that crashes, or cannot restart, may be the victim of a flaw in the simulation. So before a runner blames the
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
	plainTimeMax = time.Minute // real processes take as long as the run lasts
	// realStartTime bounds the wait for real processes that may never get ready.
	realStartTime = 20 * time.Second
)

// The results of a cross-check, as the run reports them.
var (
	realNodeFailsToo = finding{text: "A node fails on real processes too, with no other faults than kills."}
	realNodesDiffer  = finding{isDoubt: true, text: "Real processes differ: a simulated node fails with no other faults " +
		"than kills, but no real one did. The cause is a race that they seldom hit, or a flaw in the simulation."}
)

const simulationSuspect = "the simulation may be at fault, and not the store: a node fails in every simulated run " +
	"with one plain kill, but not on real processes. Use --runtime local"

// crossChecker holds the results of a runner's cross-checks, and the real programs.
type crossChecker struct {
	mu       sync.Mutex      // is held during a cross-check
	controls map[int]finding // by the number of nodes; empty if the control run passes in the simulation
	failures map[failureClass]finding
	real     realPrograms
}

// A failureClass groups the failed runs that share one real run.
type failureClass struct {
	signature signature.Signature
	nodes     int
}

func newCrossChecker() crossChecker {
	return crossChecker{controls: map[int]finding{}, failures: map[failureClass]finding{}}
}

// needsCrossCheck reports whether a node of r has failed in a simulation of real programs.
func (s *Runner) needsCrossCheck(r *experiment.Run) bool {
	return !s.IsCrossChecked && r.Spec.Test.Runtime == record.GoSim && r.Result.NodeFailed()
}

// doubtIfControlDiffers makes r unknown if a node failed in it, and the control run fails only in the simulation.
func (s *Runner) doubtIfControlDiffers(ctx context.Context, r *experiment.Run) error {
	if !s.needsCrossCheck(r) || s.compareControl(ctx, r) != realNodesDiffer {
		return nil
	}

	// The simulation itself is in doubt now, so its other runs prove nothing either.
	r.CrossChecks = slices.DeleteFunc(r.CrossChecks, func(check *experiment.Run) bool { return check.Spec.IsSimulated() })

	reason := simulationSuspect + ". In this run, " + tally.Reason(r.Result.Checks)
	if err := r.EditTest(func(t *record.Record) { t.Unsupported = reason }); err != nil {
		return err
	}
	return s.check(ctx, r)
}

// compareControl compares the control run for r with real processes, if it fails in the simulation.
func (s *Runner) compareControl(ctx context.Context, r *experiment.Run) finding {
	c := &s.crossChecker
	c.mu.Lock()
	defer c.mu.Unlock()

	nodes := len(r.Spec.Test.Nodes)
	control := r.Spec.Control()
	f, isKnown := c.controls[nodes]
	if !isKnown && s.alwaysFails(ctx, r, control, controlSeeds) {
		// In twice the time, real processes get as far even on a busy machine.
		f = s.compare(ctx, r, control.Plain(2*experiment.ControlTime, control.Faults))
	}
	c.controls[nodes] = f
	return f
}

// compareFailure compares r with real processes, if a node failed in it and that needs no other faults than kills.
func (s *Runner) compareFailure(ctx context.Context, r *experiment.Run) finding {
	if !s.needsCrossCheck(r) {
		return finding{}
	}
	if f := s.compareControl(ctx, r); f.text != "" {
		return f
	}

	applied, err := r.Dir.Schedule(nemesis.Kinds())
	if err != nil {
		return notCompared(err)
	}
	length := min(time.Duration(r.Spec.Test.Time), plainTimeMax)
	plain := r.Spec.Plain(length, plainFaults(applied, length))

	// Real processes can be compared only if the plain run fails in the simulation too.
	wasPlain := plain.Test.Time == r.Spec.Test.Time && !slices.ContainsFunc(applied, isHarsh)
	if !wasPlain && !s.alwaysFails(ctx, r, plain, 1) {
		return finding{}
	}

	c := &s.crossChecker
	c.mu.Lock()
	defer c.mu.Unlock()
	class := failureClass{r.Result.Signature.WithoutCause(), len(plain.Test.Nodes)}
	if _, isKnown := c.failures[class]; !isKnown {
		c.failures[class] = s.compare(ctx, r, plain)
	}
	return c.failures[class]
}

// compare says how a plain run that failed in the simulation goes on real processes. It is a cross-check of r.
func (s *Runner) compare(ctx context.Context, r *experiment.Run, plain experiment.Spec) finding {
	if err := s.buildReal(ctx, plain.Test, "A simulated node failed."); err != nil {
		return notCompared(err)
	}
	check, err := s.runReal(ctx, plain)
	if err != nil {
		return notCompared(err)
	}
	r.AddCrossCheck(check)

	switch result := check.Result; {
	case result.NodeFailed():
		return realNodeFailsToo
	case result.Counts.OK == 0 && len(result.Assertions) == 0:
		return notCompared(errors.New("they served no operation"))
	case len(result.Faults) == 0 && len(plain.Faults) > 0:
		return notCompared(errors.New("no fault reached them"))
	}
	return realNodesDiffer
}

func notCompared(why error) finding {
	return finding{text: textfmt.Sentence("The failure could not be tried on real processes: " + why.Error()), isDoubt: true}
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

// alwaysFails reports whether a node fails in the simulation on each of so many seeds, beginning with that of spec. The
// runs are cross-checks of r.
func (s *Runner) alwaysFails(ctx context.Context, r *experiment.Run, spec experiment.Spec, seeds int) bool {
	for range seeds {
		check, err := s.simulate(ctx, spec)
		if err != nil {
			return false
		}
		r.AddCrossCheck(check)
		if !check.Result.NodeFailed() {
			return false
		}
		spec = spec.WithSeed(spec.Test.Seed + 1)
	}
	return true
}

// CrossCheckStart returns err, the error of a run of spec. If the cluster did not start, but real processes do, it
// adds that. No other run of the runner may be under way.
func (s *Runner) CrossCheckStart(ctx context.Context, spec experiment.Spec, err error) error {
	if startErr, ok := errors.AsType[launch.StartError](err); !ok || startErr.HasCause {
		return err
	}
	switch buildErr := s.buildReal(ctx, spec.Test, "The simulated run did not start."); {
	case errors.Is(buildErr, errNotIsolated):
		return fmt.Errorf("%w\nReal processes were not tried: %w", err, buildErr)
	case buildErr != nil:
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, realStartTime)
	defer cancel()
	check, realErr := s.runReal(ctx, spec.Plain(time.Second, nil))
	if realErr != nil || check.Result.NodeFailed() {
		return err
	}
	if check.Result.Checks.Status == checker.Invalid {
		err = fmt.Errorf("%w\nA run on real processes was invalid: %s", err, check.BriefReason())
	}
	return fmt.Errorf("%w\nReal processes do start, so the simulation may be at fault, and not the store. "+
		"Use --runtime local", err)
}
