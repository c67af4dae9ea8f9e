// Package shrink looks for a smaller run that has the failure of a recorded one.
//
// It has a strategy for each kind of clock. On virtual time, a run repeats exactly, but any change gives it another
// course. So [Simulated] tries each candidate on many seeds, and one failure is enough. On real nodes, a failure comes back
// only in some of the tries. So [Live] tries few candidates, and accepts one only if most of its tries fail.
//
// Plans for the simulator of state machines have their own shrinker, in package simulation.
package shrink

import (
	"context"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"time"

	"senkei/harness"
	"senkei/harness/record/signature"
	"senkei/internal/run/experiment"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/internal/sim/simulation"
	"senkei/nemesis"
)

// Options are the settings of one search. Its budget is that of the loop.
type Options struct {
	RunsMax int             // 0 is no limit
	Known   signature.Known // a run with several failures keeps one that is not among these
	// Progress receives a line on each smaller run.
	Progress func(line string)
}

// Result is the outcome of a search.
type Result struct {
	// Best is the smallest run that has the failure. It is nil if no try on real nodes was accepted. The caller must keep
	// or discard it.
	Best *experiment.Run
	// Runs counts the runs of candidates, and Decided the candidates on real nodes that got all the tries they needed.
	Runs, Decided int
	// Stopped says why the search ended early, if it did.
	Stopped simulation.Stop

	Target signature.Signature // the failure that was kept, as Best has it
	Others signature.Failures  // those that candidates had besides
}

// IsSmallerThan reports whether the best run of [Simulated] has fewer faults or choices than the recorded one.
func (r Result) IsSmallerThan(recorded *experiment.Run) bool {
	best := r.Best.Spec
	return len(best.Faults) < len(recorded.Spec.Faults) || len(best.Test.Chosen) < len(recorded.Spec.Test.Chosen)
}

// CheckTarget returns a usage error if the failure of the run in dir cannot be shrunk.
func CheckTarget(dir harness.Dir, target signature.Signature) error {
	switch {
	case target.IsZero():
		return usage.Errorf("%s shows no violation, so there is nothing to shrink", dir)
	case target.IsOf(signature.Expectations): // see experiment.Spec.WithoutExpectations
		return usage.Errorf("%s missed an expectation of its schedule, which need not hold under fewer faults; "+
			"shorten the schedule yourself", dir)
	}
	return nil
}

var errOutOfRuns = errors.New("shrinking reached its limit of runs")

// shrinker holds the state that both strategies share.
type shrinker struct {
	Options
	Result

	loop     *experiment.Loop
	target   experiment.Target
	original signature.Failures // all failures of the recorded run
}

// runsLeft returns how many of the wanted runs the limit allows.
func (s *shrinker) runsLeft(wanted int) int {
	if s.RunsMax == 0 {
		return wanted
	}
	return min(wanted, s.RunsMax-s.Runs)
}

// noteOthers records what the user should know about a run of a candidate, apart from the target.
func (s *shrinker) noteOthers(run *experiment.Run, hasTarget bool) {
	// The failures that came along with the target in the recorded run are no news.
	others := run.AllFailures()
	if hasTarget {
		others = others.Beyond(s.original)
	}
	s.Others = s.Others.With(others...)
}

// finish returns the result of a search that has ended with err. A search that reached a limit has the best run so far.
func (s *shrinker) finish(ctx context.Context, err error) (Result, error) {
	s.Target = s.target.Signature()
	s.Others = s.Others.Others(s.Target)

	switch {
	case ctx.Err() != nil:
		s.Stopped = simulation.Interrupted
	case errors.Is(err, experiment.ErrOutOfTime):
		s.Stopped = simulation.OutOfTime
	case errors.Is(err, errOutOfRuns):
		s.Stopped = simulation.OutOfRuns
	case err != nil:
		return Result{}, err
	}
	return s.Result, nil
}

// AppliedFaults returns the faults that came into force in a run. It returns none if they cannot be read.
func AppliedFaults(dir harness.Dir) nemesis.Schedule {
	if dir == "" {
		return nil
	}
	applied, _ := dir.Schedule(systems.FaultKinds())
	return slices.DeleteFunc(applied, func(s nemesis.Step) bool { return s.Fault == nil })
}

// SimulatedTime estimates how long [Simulated] takes for a run with so many faults, if one run takes the given time.
func SimulatedTime(runTime time.Duration, faults, jobs int) time.Duration {
	// The run is repeated, bisected and confirmed. The second stage takes about fifty runs of half the length.
	const secondStageRuns = 25
	return runTime * time.Duration(2+bits.Len(uint(faults))+secondStageRuns/jobs)
}

// LiveTime estimates how long [Live] takes for a run with so many faults, if it took the given time.
func LiveTime(runTime time.Duration, faults int) time.Duration {
	// Faults, keys and clients take a candidate each, and more faults take more. A candidate has about half the length.
	candidates := 3 + bits.Len(uint(faults))
	return runTime * time.Duration(candidates*failuresNeeded) / 2
}

func (s *shrinker) progress(format string, args ...any) { s.Progress(fmt.Sprintf(format, args...)) }
