package search

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"senkei/harness"
	"senkei/internal/base/cmdline"
	"senkei/internal/batch/seedloop"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/systems"
)

// Sweep describes a series of runs, one for each seed. A seed chooses the faults, and the settings that the sweep leaves
// open.
type Sweep struct {
	// Setup holds the settings of "senkei run" that all runs share. If its Rate or Time is 0, each seed draws one.
	Setup runsetup.Options
	// Resizable gives some seeds a cluster of a single node, where no peer can hide an early acknowledgement.
	Resizable bool
	// OtherWorkloads share some of the seeds; see drawWorkload.
	OtherWorkloads []string
	// Command is the "senkei run" command line that names the store. A run's replay command extends it.
	Command cmdline.Command
	// The seeds are First+Offset, First+Offset+Stride and so on, up to Last. A Stride of 0 means 1. After the
	// largest seed comes 0.
	First, Last, Offset, Stride uint64
	// Openings names scenes. The first seeds play one each, on the described cluster and with the main workload.
	Openings []string
}

// Validate finds mistakes in the settings, without a build. It resolves the names in Setup.Skip.
func (w *Sweep) Validate(ctx context.Context, sys systems.System) error {
	setup := w.Setup
	setup.Time = cmp.Or(setup.Time, harness.Duration(lengths[0]))
	if err := setup.Check(sys); err != nil {
		return err
	}
	w.Setup.Skip = setup.Skip
	_, err := setup.Plan(ctx, sys)
	return err
}

// Sweep runs the seeds of w, and passes each run to report as it ends. The calls of report do not overlap. The run's files
// are removed when report returns, unless it has called [Search.Keep]. The first run whose cross-check finds some further
// failure is kept in any case.
//
// A seed on which the cluster does not start is reported as unknown. It is an error only if the cluster starts on none
// of the first few seeds.
//
// After an error, no seed begins, but those under way are still reported. To stop in that way without an error,
// report returns [seedloop.ErrStop].
func (s *Search) Sweep(ctx context.Context, w Sweep, report func(*Run) error) error {
	var reporting sync.Mutex
	var failure error // seedloop.Each would drop it if a lower seed stops the sweep
	var held []*Run   // the runs that did not start, until one does
	started := false
	err := seedloop.Each(ctx, w.Offset, w.Last-w.First, w.Stride, s.Jobs, func(offset uint64) error {
		seed := w.First + offset
		r, err := s.runSeed(ctx, w, seed)
		reporting.Lock()
		defer reporting.Unlock()
		if err != nil {
			failure = cmp.Or(failure, fmt.Errorf("seed %d: %w", seed, err))
			return failure
		}
		r.Seed = seed
		if w.isHopeless(held) && r.Violated() == "" { // this seed was under way
			return seedloop.ErrStop
		}
		started = started || r.startErr == nil
		held = append(held, r)
		switch {
		case started:
		case w.isHopeless(held):
			return seedloop.ErrStop
		default:
			return nil
		}
		for _, r := range held {
			keepErr := s.keepIfCrossCheckFailed(ctx, r, true)
			err = cmp.Or(err, report(r), keepErr)
			r.discard()
		}
		held = nil
		return err
	})
	if err == nil && len(held) > 0 {
		first := slices.MinFunc(held, func(a, b *Run) int { return cmp.Compare(a.Seed, b.Seed) })
		err = fmt.Errorf("seed %d: %w", first.Seed, s.CrossCheckStart(ctx, first.Test, first.startErr))
		if s.Keep(ctx, first) == nil {
			err = fmt.Errorf("%w\nThe logs are in %s", err, first.Dir.MergedLog())
		}
	}
	return cmp.Or(err, failure)
}

// startsTried is how many seeds a sweep tries before it gives up on a cluster that does not start.
const startsTried = 4

// isHopeless reports whether the runs that did not start include the sweep's first few. Later seeds do not count,
// because with many jobs, they may fail sooner than a good one ends.
func (w Sweep) isHopeless(unstarted []*Run) bool {
	early := 0
	for _, r := range unstarted {
		if position := (r.Seed - w.First) / max(w.Stride, 1); position < startsTried {
			early++
		}
	}
	return early == startsTried
}
