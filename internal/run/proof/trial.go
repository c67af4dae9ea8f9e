// Package proof decides whether a change has fixed a failure, by one rule for all kinds of run.
//
// Any change may give a run another course, so one pass proves nothing. A [Trial] therefore plays the failure's
// scenario many times. On the failing build it measures a rate, the baseline. On another build it confirms a fix if no
// try fails, and the baseline makes that unlikely to be luck. A try that starves or fails in a known way is no pass, and may
// hide the failure; see hiddenTries.
package proof

import (
	"cmp"
	"context"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/cluster/live"
)

// These decide how many tries a trial makes if the user gives no number.
const (
	baselineFailures = 10 // a measurement ends at so many failures
	triesMin         = 20
	relapsesMax      = 3 // so many failures are enough to show that the bug is still there
)

// ReservedSeed is the first of the seeds on which scenarios are chosen. No trial counts them.
const ReservedSeed = 1 << 40

// Limits bounds a trial. With the zero value, it makes as many tries as its verdict needs.
type Limits struct {
	Count       int       // of tries
	First, Last uint64    // the seeds, if Last is not 0
	Deadline    time.Time // no try begins after it, except the first
}

// Trial plays a scenario many times on one build.
type Trial struct {
	// Failure is the signature of the recorded failure, or empty if the run had none.
	Failure string
	// Known lists other failures that do not stand in the way of a fix. It never excuses Failure.
	Known []string
	// Before is the stored baseline. Without a failure in it, there is none.
	Before harness.Replays
	// IsFailingBuild is set if the build is known to be the one that failed.
	IsFailingBuild bool
	// Build identifies the build, or is empty. The build of the baseline is a failing one too.
	Build string
	// Repeat is the try of the recorded seed, if one was made. That seed was picked because it fails, so it is not
	// counted. But its failure rules out a fix.
	Repeat *Try
	// Samples holds those tries that chose the scenario, and failed in another way. They are not part of the rate either.
	Samples []Try
	// Play makes one try. Jobs calls of it may overlap; 0 means 1.
	Play func(ctx context.Context, seed uint64) (Try, error)
	Jobs int
	// Keep stores a new baseline. It is nil if the baseline cannot change.
	Keep func(harness.Replays) error
}

// Run makes the tries, and calls progress after each. As in package tally, a violation outranks a later error.
func (t Trial) Run(ctx context.Context, limits Limits, progress func(*Result)) (*Result, error) {
	t.IsFailingBuild = t.isBuildOfBaseline() && (t.IsFailingBuild || t.Before.Found > 0)
	r := &Result{Before: t.Before, Repeat: t.Repeat, Samples: slices.Clone(t.Samples), failure: t.Failure, isFailingBuild: t.IsFailingBuild}
	r.IsMeasurement = t.IsFailingBuild || t.Before.Found == 0
	if r.Repeat != nil {
		r.Repeat.excuse(t.Known)
	}
	for i := range r.Samples {
		r.Samples[i].excuse(t.Known)
	}

	first := uint64(1)
	switch {
	case limits.Last != 0:
		first = limits.First
	case t.isBuildOfBaseline():
		first = t.Before.LastSeed + 1
	}
	next := first
	for {
		var batch []uint64
		for size := min(max(t.Jobs, 1), t.triesLeft(r, limits)); len(batch) < size; next++ {
			if limits.Last != 0 && next > limits.Last {
				break
			}
			if t.Repeat == nil || next != t.Repeat.Seed {
				batch = append(batch, next)
			}
		}
		if len(batch) == 0 {
			break
		}
		err := t.playAll(ctx, batch, r, progress)
		if ctx.Err() != nil {
			r.Interrupted = true
			break
		}
		if err != nil && r.Tally().Verdict().Status != checker.Invalid {
			return r, err
		}
		if err != nil {
			r.Warnings = append(r.Warnings, "The replay ended early: "+err.Error())
			break
		}
	}
	r.Now.Build = t.Build
	r.Now.LastSeed = next - 1
	if r.IsMeasurement && t.Failure != "" && t.Keep != nil {
		r.Before = t.newBaseline(r.Now, first)
		if err := t.Keep(r.Before); err != nil {
			r.Before = t.Before
			r.Warnings = append(r.Warnings, "This count was not saved with the run: "+err.Error())
		}
	}
	return r, nil
}

func (t Trial) isBuildOfBaseline() bool {
	return t.IsFailingBuild || t.Build != "" && t.Build == t.Before.Build
}

func (t Trial) playAll(ctx context.Context, seeds []uint64, r *Result, progress func(*Result)) error {
	tries, err := live.Gather(seeds, func(seed uint64) (*Try, error) {
		try, err := t.Play(ctx, seed)
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return nil, err
		}
		try.excuse(t.Known)
		return &try, nil
	})
	for _, try := range slices.DeleteFunc(tries, func(try *Try) bool { return try == nil }) {
		r.Tries = append(r.Tries, *try)
		try.addTo(&r.Now)
		progress(r)
	}
	return err
}

// triesLeft returns how many more tries may begin at once.
func (t Trial) triesLeft(r *Result, limits Limits) int {
	played := len(r.Tries)
	switch {
	case played > 0 && !limits.Deadline.IsZero() && time.Now().After(limits.Deadline):
		return 0
	case limits.Last != 0:
		return TriesMax
	case limits.Count > 0:
		return limits.Count - played
	case played >= TriesMax, played >= triesMin && 10*r.Now.Tries < played: // hardly any try tests the failure
		return 0
	case t.IsFailingBuild || r.IsMeasurement && r.Now.Found > 0:
		return baselineFailures - r.Now.Found
	case r.IsMeasurement: // no number of passes could confirm a fix
		return triesMin - played
	case r.Now.Found >= relapsesMax:
		return 0
	}

	wanted := max(triesMin, passesNeeded(t.Before, luckWanted))
	if r.Now.Found == 0 && r.Now.Tries >= wanted && r.MayHideFailure() {
		wanted *= 2 // the rise may be chance, which more tries would show
	}
	return wanted - r.Now.Tries
}

// newBaseline combines the stored counts with those of a measurement that began at the seed first.
func (t Trial) newBaseline(now harness.Replays, first uint64) harness.Replays {
	switch {
	case !t.IsFailingBuild && now.Found == 0 && t.Build == "": // these passes may be those of a fix
		return t.Before
	case !t.isBuildOfBaseline():
		return now
	case first > t.Before.LastSeed:
		now.Tries += t.Before.Tries
		now.Found += t.Before.Found
		now.Starved += t.Before.Starved
		now.Other += t.Before.Other
	case now.Tries < t.Before.Tries: // the seeds may overlap, so only the larger sample counts
		return t.Before
	}
	return now
}
