package reproducer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/bits"
	"os"
	"runtime"
	"time"

	"senkei/harness"
	"senkei/harness/reproduce"
	"senkei/harness/simulation"
	"senkei/internal/base/textfmt"
	"senkei/internal/base/usage"
	"senkei/internal/check/signature"
	"senkei/internal/run/binaries"
	"senkei/internal/run/proof"
	"senkei/internal/run/systems"
)

// Shrinking replays each smaller run up to shrinkTriesMax times. It accepts the run only if the violation appears in
// shrinkFailuresNeeded of those tries.
const shrinkTriesMax, shrinkFailuresNeeded = 5, 3

var errLimit = errors.New("shrinking reached its limit")

// Shrunk is the smallest run that shrinking has accepted.
type Shrunk struct {
	Run     reproduce.Recorded
	Dir     harness.Dir     // a try of that run which found the violation; empty if no run was accepted
	Text    string          // that try's violation
	Runs    int             // the number of tries
	Decided int             // the number of smaller runs that got all the tries that they needed
	Stopped simulation.Stop // why shrinking ended early, if it did

	Target signature.Signature // the failure that was kept
	Others signature.Failures  // those that tries had instead
}

// ExplainNone says why no run was accepted.
func (s Shrunk) ExplainNone() string {
	switch {
	case s.Decided > 0:
		return fmt.Sprintf("Of %s, none failed alike in %d of %d tries.", textfmt.Count(s.Decided, "smaller run"),
			shrinkFailuresNeeded, shrinkTriesMax)
	case s.Stopped == simulation.OutOfTime:
		return fmt.Sprintf("The time is too short to try a smaller run %d times.", shrinkFailuresNeeded)
	case s.Stopped != "":
		return fmt.Sprintf("Shrinking %s before a smaller run had all its tries.", s.Stopped)
	}
	return "The run has no fault, key or client to drop."
}

// Shrink looks for a smaller version of the recorded run, with fewer faults and clients, that still shows the
// violation. Real runs are not deterministic, so Shrink replays each smaller version several times, and keeps it
// if most replays fail.
//
// It stops when ctx ends, after runsMax tries unless that is 0, or as soon as the next version could not be confirmed
// within timeLimit. It then returns the smallest failing run so far. Of several failures, it keeps one that is not known.
func (r *Replayer) Shrink(ctx context.Context, timeLimit time.Duration, runsMax int, known ...string) (Shrunk, error) {
	original, _ := r.original.Dir.ReadResult() // a run that was never judged has no failure
	target := signature.Known(known).Target(original.Failures)
	switch {
	case target.IsZero():
		return Shrunk{}, usage.Errorf("%s shows no violation, so there is nothing to shrink", r.original.Dir)
	case target.IsOf(signature.Expectations):
		return Shrunk{}, usage.Errorf("%s missed an expectation of its schedule, which need not hold under fewer faults; "+
			"shorten the schedule yourself", r.original.Dir)
	}
	r.options.Progress(fmt.Sprintf("Shrinking %v, for at most %v; Ctrl-C ends that.", r.Recorded, timeLimit.Round(time.Second)))
	t := r.original.Test
	s := &shrinker{Replayer: r, deadline: time.Now().Add(timeLimit), runsMax: runsMax, failures: original.Failures, known: known}
	s.best.Target = target
	if !t.Began.IsZero() && !t.Ended.IsZero() {
		s.overhead = max(0, t.Ended.Sub(t.Began)-time.Duration(r.Recorded.Test.Time))
	}
	small, err := reproduce.Shrink(r.Recorded, func(candidate reproduce.Recorded) (bool, error) {
		return s.fails(ctx, candidate)
	})
	s.best.Run = small
	if s.best.Dir != "" {
		_ = s.best.Dir.MarkLatest(r.options.Store) // the user is also shown the run's own path
	}
	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		s.best.Stopped = simulation.OutOfTime
	case ctx.Err() != nil:
		s.best.Stopped = simulation.Interrupted
	case !errors.Is(err, errLimit):
		return s.best, err
	}
	return s.best, nil
}

// ShrinkTime estimates how long it takes to shrink a run with so many faults, if it took the given time.
func ShrinkTime(runTime time.Duration, faults int) time.Duration {
	// Faults, keys and clients take a candidate each, and more faults take more. A candidate has about half the length.
	candidates := 3 + bits.Len(uint(faults))
	return runTime * time.Duration(candidates*shrinkFailuresNeeded) / 2
}

// shrinker holds the state of one call to [Replayer.Shrink].
type shrinker struct {
	*Replayer
	deadline time.Time
	runsMax  int
	failures signature.Failures // of the original
	known    signature.Known
	overhead time.Duration // the time that the latest run took beyond its main phase
	best     Shrunk
}

// fails tries a candidate until the violation has appeared shrinkFailuresNeeded times, or until too few tries are left
// for that to happen.
func (s *shrinker) fails(ctx context.Context, candidate reproduce.Recorded) (bool, error) {
	length := time.Duration(candidate.Test.Time)
	var last proof.Try
	target := s.best.Target // as the last try has it
	found, tries := 0, 0
	for ; found < shrinkFailuresNeeded && tries-found <= shrinkTriesMax-shrinkFailuresNeeded; tries++ {
		switch needed := time.Duration(shrinkFailuresNeeded-found) * (length + s.overhead); {
		case s.runsMax > 0 && s.best.Runs == s.runsMax:
			s.best.Stopped = simulation.OutOfRuns
			return false, errLimit
		case time.Until(s.deadline) < needed:
			s.best.Stopped = simulation.OutOfTime
			return false, errLimit
		}
		err := s.prepare(ctx)
		if err != nil {
			return false, err
		}
		began := time.Now()
		if last, err = s.try(ctx, candidate); err != nil {
			return false, err
		}
		s.overhead = time.Since(began) - length
		s.best.Runs++
		result, _ := last.Dir.ReadResult() // there is none if the check ran out of time
		f, isBack := s.known.Recurrence(result.Failures, s.best.Target.String())
		_, isMatched := result.Failures.Find(s.best.Target.String()) // real power cuts break a journal's order by chance
		switch {
		case isBack:
			found++
			target = f.Signature
		case isMatched, result.Failures.Repeats(s.best.Target, s.failures):
			found++
		default:
			s.best.Others = s.best.Others.With(result.Failures.Others(s.best.Target)...)
		}
		s.best.Others = s.best.Others.With(result.Failures.Beyond(s.failures)...) // it may have come along with the target
	}
	s.best.Decided++
	s.options.Progress(fmt.Sprintf("  %v: the failure in %d of %d tries", candidate, found, tries))
	if found < shrinkFailuresNeeded {
		return false, nil
	}
	s.best.Target = target
	s.best.Dir = last.Dir
	s.best.Text = last.Reason
	return true, nil
}

// Bundle adds executables and scripts to s.Dir, so that the shrunk run can be reproduced on another machine.
func (r *Replayer) Bundle(s Shrunk) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	sys, bins := r.launcher.System, r.launcher.Binaries
	parts := reproduce.Parts{
		Binaries: []string{self}, Programs: sys.Executables.Programs, Upgrades: sys.Executables.Upgrades,
	}
	linux := binaries.Platform{OS: "linux", Arch: runtime.GOARCH} // the other machine may need the agent for Docker
	if agent := cmp.Or(bins.Agent, binaries.Sibling(linux.FileName("senkei-agent"))); agent != "" {
		parts.Binaries = append(parts.Binaries, agent)
	}
	if sys.IsReference() {
		parts.Binaries, parts.Nodes = append(parts.Binaries, bins.Node), len(s.Run.Test.Nodes)
	} else if name := r.original.Setup.System; systems.IsDescriptionFile(name) {
		parts.System = name
	}
	return reproduce.Bundle(s.Dir, parts)
}
