// Package proof decides whether a change has fixed a failure, by one rule for all kinds of run.
//
// Any change may give a run another course, so one pass proves nothing. A [FixCheck] therefore plays the failure's
// scenario many times. On the failing build it measures a rate, the baseline. On another build it confirms a fix if no
// try fails, and the baseline makes that unlikely to be luck. A try that is inconclusive or fails in a known way is no pass, and may
// hide the failure; see hiddenTries. The passes must also have met the same attack; see firings.go and places.go.
package proof

import (
	"cmp"
	"context"
	"slices"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/internal/run/experiment"
	"senkei/internal/run/tally"
)

// These decide how many tries a fix check makes if the user gives no number.
const (
	baselineFailures = 10 // a measurement ends at so many failures
	triesMin         = 20
	relapsesMax      = 3 // so many failures are enough to show that the bug is still there
)

// ReservedSeed is the first of the seeds on which scenarios are chosen. No fix check counts them.
const ReservedSeed = 1 << 40

// Limits says which tries a fix check makes. With the zero value, it makes as many as its verdict needs.
type Limits struct {
	Count       int    // of tries
	First, Last uint64 // the seeds, if Last is not 0
}

// FixCheck plays a scenario many times on one build.
type FixCheck struct {
	// Loop has the build and the budget. The first try begins even if the budget is used up.
	Loop *experiment.Loop
	// Spec is the scenario. Each try gives it another seed, unless it repeats recorded operations.
	Spec experiment.Spec
	// Target is the recorded failure. It is zero if the run had none.
	Target experiment.Target

	// Before is the stored baseline. Without a failure in it, there is none.
	Before record.Replays
	// SaveBaseline stores a new baseline for the scenario. It is nil if the baseline cannot change.
	SaveBaseline func(scenario experiment.Spec, baseline record.Replays) error

	// IsFailingBuild is set if the build is known to be the one that failed.
	IsFailingBuild bool
	// Build identifies the build, or is empty. The build of the baseline is a failing one too.
	Build string
	// Bug names the built-in bug of the recorded run, if this build has it too. No fix is then confirmed.
	Bug string

	// Outdated is a stored baseline that cannot confirm a fix, because it was measured under other rules. It only
	// says how many tries the failure may need. MeasureCommand is the command line that replaces it.
	Outdated       record.Replays
	MeasureCommand string
	// Caveats holds warnings that go with a confirmation.
	Caveats []string

	// Repeat is the try of the recorded seed, if one was made. That seed was picked because it fails, so it is not
	// counted. But its failure rules out a fix.
	Repeat *Try
	// Samples holds those tries that chose the scenario, and failed in another way or overstayed the budget. They are not
	// part of the rate either.
	Samples []Try
	// SampleCount is the number of all runs that chose the scenario.
	SampleCount int
}

// RepeatRecorded makes a simulated run again, to learn whether the fix check is on the build that failed. It sets t.Repeat and
// t.IsFailingBuild, and needs t.Before. The caller must discard the new run.
func (t *FixCheck) RepeatRecorded(ctx context.Context, recorded *experiment.Run) (*experiment.Run, error) {
	again, err := t.Loop.Once(ctx, recorded.Spec)
	if err != nil {
		return nil, err
	}
	if err := t.Loop.KeepIfCrossCheckFailed(ctx, again); err != nil {
		return nil, err
	}

	// An exact repetition shows nothing that the recorded run does not.
	isExact := again.Digest == recorded.Digest
	if !isExact && newTry(again, t.Target).Outcome != tally.Passed {
		if err := t.Loop.Runner.Keep(ctx, again); err != nil {
			return nil, err
		}
	}
	t.Repeat = new(newTry(again, t.Target))

	// A build on which the run takes another course has changed. If there is a baseline, the change may be an attempt at a
	// fix, whose tries must not be added to that baseline.
	t.IsFailingBuild = t.Repeat.CameBack && (isExact || t.Before.Found == 0)
	return again, nil
}

// Run makes the tries, and calls progress after each. As in package tally, a violation outranks a later error.
func (t FixCheck) Run(ctx context.Context, limits Limits, progress func(*Result)) (*Result, error) {
	t.IsFailingBuild = t.isBuildOfBaseline() && (t.IsFailingBuild || t.Before.Found > 0)
	r := &Result{
		Before: t.Before, Repeat: t.Repeat, Samples: t.Samples, IsMeasurement: t.IsFailingBuild || t.Before.Found == 0,
		failure: t.Target.Line, isFailingBuild: t.IsFailingBuild, faults: t.Spec.Faults, Bug: t.Bug, MeasureCommand: t.MeasureCommand,
		IsVerbatim: t.Spec.Test.Verbatim,
	}

	// More tries of the baseline's build extend the baseline, so they take seeds that it has not had.
	first := uint64(1)
	switch {
	case limits.Last != 0:
		first = limits.First
	case t.isBuildOfBaseline():
		first = t.Before.LastSeed + 1
	}

	p := &player{FixCheck: t, limits: limits, result: r, firedInAny: firings{}}
	err := p.trySeeds(ctx, first, progress)
	if err == nil && ctx.Err() == nil && p.moveUnreachedStep() {
		err = p.trySeeds(ctx, first, progress)
	}
	if err == nil {
		err = p.tryPlaces(ctx, progress)
	}

	switch {
	case ctx.Err() != nil:
		r.Interrupted = true
	case err != nil && r.Tally().Verdict().Status != checker.Invalid:
		return r, err
	case err != nil:
		r.Warnings = append(r.Warnings, "The replay ended early: "+err.Error())
	}

	if r.Verdict().Status == checker.Valid {
		r.Warnings = slices.Concat(r.Warnings, p.caveats(), t.Caveats)
	}

	r.Now.Fired = r.fired.String()
	r.Now.Build = t.Build
	r.Now.LastSeed = p.nextSeed - 1
	if r.IsMeasurement && !t.Target.IsZero() && t.SaveBaseline != nil {
		r.Before = t.newBaseline(r.Now, first)
		if err := t.SaveBaseline(t.Spec, r.Before); err != nil {
			r.Before = t.Before
			r.Warnings = append(r.Warnings, "This count was not saved with the run: "+err.Error())
		}
	}
	return r, nil
}

func (t FixCheck) isBuildOfBaseline() bool {
	return t.IsFailingBuild || (t.Build != "" && t.Build == t.Before.Build)
}

// player holds the state of one call to [FixCheck.Run].
type player struct {
	FixCheck
	limits Limits
	result *Result

	nextSeed uint64
	underWay int
	examples []tryKind // the kinds of which a run has been kept

	// firedInAny counts the firings in all tries, whatever their outcome.
	firedInAny firings
	// shortened is the function whose step moveUnreachedStep has moved, or "".
	shortened string
}

// tryKind groups the tries of which the user needs to see only one.
type tryKind struct {
	outcome   tally.Outcome
	signature string
}

// trySeeds makes the tries that the rate counts, from the seed first on. They replace any earlier ones.
func (p *player) trySeeds(ctx context.Context, first uint64, progress func(*Result)) error {
	r := p.result
	r.Tries, r.Now, r.fired = nil, record.Replays{}, firings{}
	p.nextSeed, p.underWay, p.examples = first, 0, nil

	err := experiment.Play(ctx, p.Loop, experiment.Series[uint64]{
		Next: p.next,
		Play: p.play,
		Owed: 1,
		Done: func(_ uint64, run *experiment.Run, err error) error {
			p.underWay--
			if err := cmp.Or(err, ctx.Err()); err != nil {
				return err
			}
			err = p.count(ctx, run)
			progress(r)
			return err
		},
	})
	slices.SortStableFunc(r.Tries, func(a, b Try) int { return cmp.Compare(a.Seed, b.Seed) })
	return err
}

// next returns the seed of the next try, if the verdict needs one whatever becomes of those under way.
func (p *player) next() (seed uint64, ok bool) {
	if p.underWay >= p.triesLeft(p.result, p.limits) {
		return 0, false
	}

	seed = p.nextSeed
	if p.Repeat != nil && seed == p.Repeat.Seed {
		seed++
	}
	if p.limits.Last != 0 && seed > p.limits.Last {
		return 0, false
	}

	p.nextSeed = seed + 1
	p.underWay++
	return seed, true
}

func (p *player) play(ctx context.Context, seed uint64) (*experiment.Run, error) {
	if p.Spec.Test.Verbatim {
		seed = p.Spec.Test.Seed
	}
	return p.Loop.Runner.Run(ctx, p.Spec.WithSeed(seed), experiment.NopObserver{})
}

// count adds a run to the result, even if it cannot be kept.
func (p *player) count(ctx context.Context, run *experiment.Run) error {
	defer run.Discard()
	try, err := p.classify(ctx, run)

	p.firedInAny.add(p.Spec.Faults, run.Result.Fired)
	p.result.Tries = append(p.result.Tries, try)
	try.addTo(&p.result.Now)
	if try.CameBack || try.Outcome == tally.Passed {
		p.result.fired.add(p.Spec.Faults, run.Result.Fired)
		if run.Result.Failover {
			p.result.Now.Failovers++
		}
	}
	return err
}

// classify returns the try of a run, even with an error. It keeps the first run of each kind that does not pass.
func (p *player) classify(ctx context.Context, run *experiment.Run) (Try, error) {
	err := p.Loop.KeepIfCrossCheckFailed(ctx, run)
	try := newTry(run, p.Target)

	kind := tryKind{try.Outcome, try.Signature}
	if err == nil && try.Outcome != tally.Passed && !slices.Contains(p.examples, kind) {
		p.examples = append(p.examples, kind)
		err = p.Loop.Runner.Keep(ctx, run)
		if run.IsKept() {
			try.Dir = run.Dir
		}
	}
	return try, err
}

// triesLeft returns how many more tries the result needs at least.
func (t FixCheck) triesLeft(r *Result, limits Limits) int {
	played := len(r.Tries)
	switch {
	case limits.Last != 0:
		return TriesMax
	case limits.Count > 0:
		return limits.Count - played
	case played >= TriesMax:
		return 0
	case r.IsMeasurement && r.Now.Found > 0:
		return baselineFailures - r.Now.Found
	case played >= triesMin && 10*r.Now.Tries < played: // hardly any try tests the failure
		return 0
	case t.IsFailingBuild:
		return baselineFailures - r.Now.Found
	case r.IsMeasurement && t.Outdated.Found > 0:
		return max(triesMin, triesNeeded(t.Outdated, luckWanted)) - played
	case r.IsMeasurement: // no number of passes could confirm a fix
		return triesMin - played
	case r.Now.Found >= relapsesMax:
		return 0
	}

	passes := max(triesMin, passesNeeded(t.Before, luckWanted))
	tries := triesNeeded(t.Before, luckWanted)
	if r.Now.Tries >= passes && r.missingStep() != "" {
		return 3*passes - r.Now.Tries // the step may merely be rare
	}
	if r.Now.Found == 0 && r.MayHideFailure() {
		passes *= 2 // the rise may be chance, which more tries would show
		tries *= 2
	}
	return max(passes-r.Now.Tries, tries-played)
}

// newBaseline combines the stored counts with those of a measurement that began at the seed first.
func (t FixCheck) newBaseline(now record.Replays, first uint64) record.Replays {
	switch {
	case !t.IsFailingBuild && now.Found == 0 && t.Build == "": // these passes may be those of a fix
		return t.Before
	case !t.isBuildOfBaseline():
		return now
	case first > t.Before.LastSeed:
		fired := firingsOf(now, t.Spec.Faults)
		for k, count := range firingsOf(t.Before, t.Spec.Faults) {
			fired[k] += count
		}
		now.Fired = fired.String()
		now.Tries += t.Before.Tries
		now.Found += t.Before.Found
		now.Failovers += t.Before.Failovers
		now.Inconclusive += t.Before.Inconclusive
		now.Other += t.Before.Other
		now.Undecided += t.Before.Undecided
	case now.Tries < t.Before.Tries: // the seeds may overlap, so only the larger sample counts
		return t.Before
	}
	return now
}
