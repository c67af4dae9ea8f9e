package shrink

import (
	"context"
	"fmt"
	"time"

	"senkei/internal/base/textfmt"
	"senkei/internal/run/experiment"
	"senkei/internal/run/reproduce"
	"senkei/internal/sim/simulation"
)

// A candidate on real nodes gets up to triesMax tries. It is accepted only if the failure appears in failuresNeeded of them.
const (
	triesMax       = 5
	failuresNeeded = 3
)

// Live shrinks a run on real nodes. recorded.Spec must repeat its operations, and violation says where it went wrong.
// overhead is how long the run took beyond its main phase.
//
// Package reproduce proposes the candidates, which have fewer faults, keys and clients. Live stops as soon as the next
// one could not be confirmed within the budget.
func Live(
	ctx context.Context, loop *experiment.Loop, recorded *experiment.Run, violation reproduce.Violation,
	overhead time.Duration, o Options,
) (Result, error) {
	failures := recorded.Result.Failures
	s := &liveShrinker{overhead: overhead}
	s.shrinker = shrinker{Options: o, loop: loop, target: experiment.NewTarget(failures, o.Known), original: failures}
	if err := CheckTarget(recorded.Dir, s.target.Signature()); err != nil {
		return Result{}, err
	}

	whole := recorded.Spec.Recorded()
	whole.Violation = violation
	_, err := reproduce.Shrink(whole, func(candidate reproduce.Recorded) (bool, error) {
		return s.failsOften(ctx, experiment.Repeating(candidate))
	})
	return s.finish(ctx, err)
}

type liveShrinker struct {
	shrinker
	overhead time.Duration // the time that the latest run took beyond its main phase
}

// failsOften tries a candidate until it has failed often enough, or too few tries are left for that. If it has, it becomes
// the best run.
func (s *liveShrinker) failsOften(ctx context.Context, candidate experiment.Spec) (bool, error) {
	var witness *experiment.Run
	target := s.target
	found, missed := 0, 0

	for found < failuresNeeded && missed <= triesMax-failuresNeeded {
		run, err := s.try(ctx, candidate, failuresNeeded-found)
		if err != nil {
			return false, err
		}

		// Real power cuts break a journal's order by chance, so a try need not have the very same signature.
		f, likeness := s.target.Match(run.Result.Failures)
		s.noteOthers(run, likeness >= experiment.SameFailure)
		if likeness < experiment.SameFailure {
			missed++
			continue
		}

		found++
		witness = run
		if likeness == experiment.SameOrGraver {
			target = target.MovedTo(f.Signature)
		}
	}

	s.Decided++
	s.progress("  %v: the failure in %d of %d tries", candidate.Recorded(), found, found+missed)
	if found < failuresNeeded {
		return false, nil
	}

	s.Best = witness
	s.target = target
	return true, nil
}

// try makes one run of a candidate, if the limits leave room for as many as it still needs.
func (s *liveShrinker) try(ctx context.Context, candidate experiment.Spec, needed int) (*experiment.Run, error) {
	length := time.Duration(candidate.Test.Time)
	switch {
	case s.runsLeft(1) == 0:
		return nil, errOutOfRuns
	case !s.loop.HasTimeFor(time.Duration(needed) * (length + s.overhead)):
		return nil, experiment.ErrOutOfTime
	}

	began := time.Now()
	run, err := s.loop.Once(ctx, candidate)
	if err != nil {
		return nil, err
	}

	s.overhead = time.Since(began) - length
	s.Runs++
	return run, nil
}

// ExplainNone says why [Live] has accepted no run.
func (r Result) ExplainNone() string {
	switch {
	case r.Decided > 0:
		return fmt.Sprintf("Of %s, none failed alike in %d of %d tries.", textfmt.Count(r.Decided, "smaller run"),
			failuresNeeded, triesMax)
	case r.Stopped == simulation.OutOfTime:
		return fmt.Sprintf("The time is too short to try a smaller run %d times.", failuresNeeded)
	case r.Stopped != "":
		return fmt.Sprintf("Shrinking %s before a smaller run had all its tries.", r.Stopped)
	}
	return "The run has no fault, key or client to drop."
}
