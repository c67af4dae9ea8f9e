// Package seedsearch looks for violations in a Go store on virtual time, for "senkei sim --system" and "senkei hunt". It
// draws the settings of each seed (seed.go), finds out whether the store takes long values (long_values.go), and plays
// the seeds on an [experiment.Loop].
package seedsearch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"senkei/checker"
	"senkei/harness"
	"senkei/internal/base/cmdline"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/systems"
)

// Sweep describes a series of runs, one for each seed. A seed chooses the faults, and the settings that the sweep leaves
// open.
type Sweep struct {
	// Setup holds the settings of "senkei run" that all runs share. If its Rate or Time is 0, each seed draws one.
	Setup runsetup.Options
	// RateMax, unless it is 0, bounds the rate of each seed.
	RateMax float64
	// Resizable gives some seeds a cluster of a single node, where no peer can hide an early acknowledgement.
	Resizable bool
	// OtherWorkloads share some of the seeds; see drawWorkload.
	OtherWorkloads []string
	// Command is the "senkei run" command line that names the store, and any schedule. A run's replay command extends it.
	Command cmdline.Command
	// The seeds are First+Offset, First+Offset+Stride and so on, up to Last. A Stride of 0 means 1. After the
	// largest seed comes 0.
	First, Last, Offset, Stride uint64
	// Openings names scenes. The first seeds play one each, on the described cluster and with the main workload. They
	// do so even after the loop's deadline, unless a run has overstayed it.
	Openings []string
}

// Validate finds mistakes in the settings, without a build. It resolves the names in Setup.Skip. It loads the schedule, if
// there is one, and returns the notes on how that was read.
func (w *Sweep) Validate(ctx context.Context, sys systems.System) (notes []string, _ error) {
	if _, err := w.Setup.LoadSchedule(); err != nil {
		return nil, err
	}

	setup := w.Setup
	setup.Time = cmp.Or(setup.Time, harness.Duration(lengths[0]))
	if err := setup.Check(sys); err != nil {
		return nil, err
	}
	w.Setup.Skip = setup.Skip
	plan, err := setup.Plan(ctx, sys)
	if err != nil {
		return nil, err
	}
	return plan.Notes, plan.Runtime.CheckReady(ctx, sys)
}

// SeedRun is the run that stands for one seed of a sweep.
type SeedRun struct {
	*experiment.Run
	// Seed differs from that of the run's spec if a probe of long values has taken the seed's place.
	Seed uint64
	// Untested holds a warning on each setting that the seed drew, and had to give up, and on the seeds that the
	// sweep gave up after this run.
	Untested []string
}

// startsTried is how many seeds a sweep tries before it gives up on a cluster that does not start.
const startsTried = 4

// Run plays the seeds of w on the store sys, until they or the loop's budget are used up.
//
// It passes each run to report as it ends. The run's files are removed when report returns, unless it has kept them. A
// seed on which the cluster does not start is reported as unknown. It is an error only if the cluster starts on none of
// the first few seeds. If it starts, but no operation succeeds on the first few seeds, the sweep ends without an error.
//
// After an error, no seed begins, but those under way are still reported. To stop in that way without an error, report
// returns [experiment.ErrStop].
func (w Sweep) Run(ctx context.Context, loop *experiment.Loop, sys systems.System, report func(*SeedRun) error) error {
	s := &sweeper{Sweep: w, loop: loop, system: sys, offset: w.Offset, hasSeeds: w.Offset <= w.Last-w.First}

	err := experiment.Play(ctx, loop, experiment.Series[*SeedRun]{
		Next: s.nextSeed,
		Play: s.runSeed,
		Owed: max(len(w.Openings), startsTried),
		Done: func(seed *SeedRun, run *experiment.Run, err error) error {
			if err != nil {
				return fmt.Errorf("seed %d: %w", seed.Seed, err)
			}
			seed.Run = run
			return s.finishSeed(ctx, seed, report)
		},
	})
	if err == nil && len(s.held) > 0 {
		return s.explainNoStart(ctx)
	}
	return err
}

// sweeper holds the state of one call to [Sweep.Run].
type sweeper struct {
	Sweep
	loop   *experiment.Loop
	system systems.System

	offset   uint64 // of the next seed, from First
	hasSeeds bool   // that seed is in the range

	// Until the cluster has started once, the description may be to blame, and the runs are held back.
	hasStarted bool
	held       []*SeedRun

	service serviceWatch

	singleNodeProbe sync.Once
	singleNodeLack  string // why the store does not serve on a single node, or ""

	valueProbes sync.Map // by valueKind: a func() (*valueProbe, error); see probeValues
}

func (s *sweeper) nextSeed() (*SeedRun, bool) {
	if !s.hasSeeds {
		return nil, false
	}
	seed := &SeedRun{Seed: s.First + s.offset}

	stride := max(s.Stride, 1)
	s.hasSeeds = s.Last-seed.Seed >= stride // a subtraction, because the sum may overflow
	s.offset += stride
	return seed, true
}

// finishSeed reports a seed, and those that were held back, once the cluster is known to start.
func (s *sweeper) finishSeed(ctx context.Context, seed *SeedRun, report func(*SeedRun) error) error {
	// This seed was under way when the sweep gave up. Only a violation is worth more than the reason for that.
	if s.isHopeless() && seed.Result.Checks.Status != checker.Invalid {
		return experiment.ErrStop
	}

	s.held = append(s.held, seed)
	s.hasStarted = s.hasStarted || seed.StartErr == nil
	if !s.hasStarted {
		if s.isHopeless() {
			return experiment.ErrStop
		}
		return nil
	}

	var failure, stop error
	for _, r := range s.held {
		keepErr := s.loop.KeepIfCrossCheckFailed(ctx, r.Run)
		if s.watchService(r) {
			stop = experiment.ErrStop
		}
		err := report(r)
		if errors.Is(err, experiment.ErrStop) {
			stop, err = err, nil
		}
		failure = cmp.Or(failure, err, keepErr)
		r.Discard()
	}
	s.held = nil
	return cmp.Or(failure, stop)
}

// isHopeless reports whether the runs that did not start include the sweep's first few. Later seeds do not count,
// because with many jobs, they may fail sooner than a good one ends.
func (s *sweeper) isHopeless() bool {
	early := 0
	for _, r := range s.held {
		if s.position(r) < startsTried {
			early++
		}
	}
	return early == startsTried
}

// position returns how many of the sweep's seeds come before that of r.
func (s *sweeper) position(r *SeedRun) uint64 { return (r.Seed - s.First) / max(s.Stride, 1) }

// startChecker is a runner that can try on real processes what did not start in the simulation.
type startChecker interface {
	CrossCheckStart(ctx context.Context, spec experiment.Spec, err error) error
}

// explainNoStart returns the error of a sweep whose cluster never started, and keeps its first run for the logs.
func (s *sweeper) explainNoStart(ctx context.Context) error {
	first := slices.MinFunc(s.held, func(a, b *SeedRun) int { return cmp.Compare(a.Seed, b.Seed) })

	err := first.StartErr
	if runner, ok := s.loop.Runner.(startChecker); ok {
		err = runner.CrossCheckStart(ctx, first.Spec, err)
	}
	err = fmt.Errorf("seed %d: %w", first.Seed, err)

	if s.loop.Runner.Keep(ctx, first.Run) == nil {
		err = fmt.Errorf("%w\nThe logs are in %s", err, first.Dir.MergedLog())
	}
	return err
}
