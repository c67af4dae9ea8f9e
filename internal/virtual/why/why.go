// Package why leads from a simulated failure to the store's code, for "senkei why".
//
// It repeats the run up to some step, and lets it go on at random and without new faults. Such continuations show at
// which step the failure became certain (bisect.go). A traced replay then shows what the goroutines did around that step
// (goroutines.go), who wrote or removed the data that is missing (files.go), who answered the clients (replies.go),
// and what a cluster that never recovers is doing (stuck.go).
package why

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"senkei/checker"
	"senkei/harness"
	"senkei/history"
	"senkei/internal/batch/tally"
	"senkei/internal/check/diagnosis"
	"senkei/internal/check/facts"
	"senkei/internal/run/experiment"
	"senkei/internal/virtual/trace"
)

var (
	// ErrDiffers means that the run does not repeat, so that no experiment on it means anything.
	ErrDiffers = errors.New("the run does not repeat exactly")
	// ErrGone means that the run takes another course on the present build, and does not have its failure there.
	ErrGone = errors.New("the run no longer fails")
)

const (
	// The bisection ends after runsMax continuations, or when it has used searchPercent of the time.
	runsMax       = 160
	searchPercent = 70
	// tailTime is how long the clients of a continuation go on after the time at which the failure showed.
	tailTime = 3 * time.Second
	// shareRuns is the number of continuations behind a share that is quoted or plotted.
	shareRuns = 4
	// plottedFaults is how many faults before the decisive step may get a share of their own.
	plottedFaults = 4
)

// investigation holds what is known about one failed run.
type investigation struct {
	loop    *experiment.Loop
	run     *experiment.Run
	failure experiment.Target
	ops     []history.Op
	faults  []history.Span
	// read is the operation that showed the failure, and write the one that it missed. Either may be nil.
	read, write *history.Op

	continued experiment.Spec // that of continuations, which may end earlier than the run's
	runs      int
	others    harness.Failures // those that continuations had, apart from the run's own
	trace     trace.Trace
	code      *code

	// The failure was avoidable after the step of before, and certain after that of after. Either may have no runs.
	before, after diagnosis.Share
	isExact       bool // they are neighbours, and after has had all its tests
	// lastChance is set if after is a fault that made the failure only likely. It is when the failure became certain.
	lastChance time.Duration
}

// Diagnose investigates a failed run, which must have its Result. folders holds the sources of the store's packages; see
// launch.Build.Sources. If ctx ends or the loop's budget is used up, Diagnose returns what it has found by then.
//
// The store may have changed since the run. If the run then takes another course but still fails, Diagnose keeps the new
// run, and investigates that. It returns the run that it has investigated last, even with an error.
func Diagnose(
	ctx context.Context, loop *experiment.Loop, recorded *experiment.Run, folders map[string]string,
) (*experiment.Run, diagnosis.Diagnosis, error) {
	d, err := investigate(ctx, loop, recorded, folders)
	if !errors.Is(err, ErrDiffers) {
		return recorded, d, err
	}

	again, err := loop.Repeat(ctx, recorded)
	switch {
	case err != nil:
		return recorded, d, err
	case again.HasOverstayed():
		return recorded, outOfTime(), nil
	case !targetOf(recorded).IsIn(again, experiment.SameSymptom):
		return recorded, d, ErrGone
	}

	d, err = investigate(ctx, loop, again, folders)
	return again, d, err
}

// targetOf returns the failure that the verdict on r explains.
func targetOf(r *experiment.Run) experiment.Target {
	return experiment.NewTarget(r.Result.Failures, nil).MovedTo(r.Result.Signature)
}

func outOfTime() diagnosis.Diagnosis {
	const text = "Found nothing: the time was too short to repeat the run. Raise --budget."
	return diagnosis.Diagnosis{Found: diagnosis.Nothing, Summary: []string{text}}
}

// isCutShort reports whether err only says that there is no time for further runs.
func isCutShort(ctx context.Context, err error) bool {
	return errors.Is(err, experiment.ErrOutOfTime) || (err != nil && ctx.Err() != nil)
}

// investigate branches a run that must repeat exactly.
func investigate(
	ctx context.Context, loop *experiment.Loop, r *experiment.Run, folders map[string]string,
) (d diagnosis.Diagnosis, _ error) {
	h, err := history.ReadFile(r.Dir.History())
	if err != nil {
		return d, err
	}
	proof := facts.OfCore(checker.CoreOf(r.Result.Checks.Evidence))
	in := &investigation{
		loop: loop, run: r, failure: targetOf(r), continued: r.Spec, code: newCode(folders),
		ops: h.Ops, faults: h.Faults, read: proof.Witness, write: proof.Write,
	}

	// Without this first trace there is nothing to say. Each later step may be cut short, and only makes the answer
	// more exact.
	if err := in.retrace(ctx, in.replyWindows()); isCutShort(ctx, err) {
		return outOfTime(), nil
	} else if err != nil {
		return d, err
	}

	b := newBisection(in.trace.Steps, in.landmarks())
	if err := in.bisectInTime(ctx, b); err != nil && !isCutShort(ctx, err) {
		return d, err
	}
	in.chooseStep(b)
	if err := in.retrace(ctx, append(in.replyWindows(), in.stepWindows()...)); err != nil && !isCutShort(ctx, err) {
		return d, err
	}

	losses, err := in.testLosses(ctx)
	if err != nil && !isCutShort(ctx, err) {
		return d, err
	}

	losses = dropBystanders(losses)
	d = in.conclude(b.sortedShares(), losses)
	d.Sections = slices.DeleteFunc([]diagnosis.Section{
		in.faultSection(), in.panicSection(), in.runningSection(), in.stalledSection(), in.lossSection(losses),
		in.interruptionSection(losses), in.removalSection(losses), in.replySection(in.read), in.replySection(in.write),
		in.blockedSection(), in.busySection(),
	}, func(s diagnosis.Section) bool { return len(s.Items) == 0 })
	d.Folders = in.code.foldersOf(d.Sections)
	d.Runs = in.runs
	return d, nil
}

// retrace repeats the run, and replaces in.trace.
func (in *investigation) retrace(ctx context.Context, windows []trace.Window) error {
	traced := in.run.Spec.WithProbe(trace.Probe{Trace: true, Windows: windows})

	return in.loop.Each(ctx, []experiment.Spec{traced}, func(r *experiment.Run) error {
		defer r.Discard()
		in.runs++
		switch {
		case r.HasOverstayed():
			return experiment.ErrOutOfTime
		case r.Digest != in.run.Digest:
			return ErrDiffers
		}

		in.trace = r.Trace
		in.dropHeldChanges()
		in.code.setStacks(r.Trace.Stacks)
		return nil
	})
}

// landmarks returns the first step, and the steps on either side of each fault and each kill.
func (in *investigation) landmarks() []uint64 {
	steps := []uint64{1}
	for _, e := range in.trace.Events {
		if e.Kind == trace.FaultDue || e.Kind == trace.Kill {
			steps = append(steps, e.Step-1, e.Step)
		}
	}
	slices.Sort(steps)
	return slices.Compact(steps)
}

// bisectInTime bisects within its share of the budget, so that the later steps have time too.
func (in *investigation) bisectInTime(ctx context.Context, b *bisection) error {
	if in.loop.Deadline.IsZero() {
		return in.bisect(ctx, b)
	}
	share := time.Until(in.loop.Deadline) / 100 * searchPercent
	return in.loop.Within(share, func() error { return in.bisect(ctx, b) })
}

func (in *investigation) bisect(ctx context.Context, b *bisection) error {
	if err := in.shorten(ctx, b); err != nil {
		return err
	}
	for step, ok := b.next(); ok && in.runs < runsMax; step, ok = b.next() {
		if err := in.sample(ctx, b, step, b.share(step).Runs()+b.batchSize(step)); err != nil {
			return err
		}
	}
	if b.avoidable == 0 {
		return nil
	}
	// The bisection leaves a step at its first pass, which says little about its share.
	if err := in.sample(ctx, b, b.avoidable, 2*shareRuns); err != nil {
		return err
	}
	// Go back from fault to fault, to one before which nothing fails.
	due := in.events(func(e trace.Event) bool { return e.Kind == trace.FaultDue && e.Step <= b.avoidable })
	due = slices.DeleteFunc(due, func(e trace.Event) bool { return in.faultsAt(e.At) == "" })
	earliest := b.avoidable
	for _, e := range slices.Backward(due[max(0, len(due)-plottedFaults):]) {
		if b.share(earliest).Failed == 0 {
			break
		}
		earliest = e.Step - 1
		if err := cmp.Or(in.sample(ctx, b, e.Step, shareRuns), in.sample(ctx, b, earliest, shareRuns)); err != nil {
			return err
		}
	}
	return in.sample(ctx, b, 1, shareRuns/2)
}

// sample gives a step at least so many continuations.
func (in *investigation) sample(ctx context.Context, b *bisection, step uint64, runs int) error {
	share, err := in.branch(ctx, b.share(step), runs-b.share(step).Runs(), trace.Probe{})
	if err == nil {
		b.update(share)
	}
	return err
}

// shorten makes the continuations end soon after the read that showed the failure, unless that hides it.
func (in *investigation) shorten(ctx context.Context, b *bisection) error {
	if in.read == nil {
		return nil
	}
	shown, ok := in.firstEvent(func(e trace.Event) bool { return e.Kind == trace.HarnessTurn && e.At >= in.read.End })
	if !ok {
		return nil
	}
	in.continued = in.continued.EndingAt(shown.At + tailTime)
	share, err := in.branch(ctx, b.share(shown.Step), firstFailures, trace.Probe{})
	if share.Failed == firstFailures && share.At == shown.At {
		b.update(share)
	} else {
		in.continued = in.run.Spec
	}
	return err
}

// branch runs so many further continuations after the step of s, with the syncs of p, and returns the new counts.
func (in *investigation) branch(ctx context.Context, s diagnosis.Share, runs int, p trace.Probe) (diagnosis.Share, error) {
	const oddMultiplier = 0xd1342543de82ef95 // so a salt is never zero
	p.BranchAfter = s.Step
	var continuations []experiment.Spec
	for i := range runs {
		p.Salt = (s.Step<<16 + uint64(s.Runs()+i) + 1) * oddMultiplier
		continuations = append(continuations, in.continued.WithProbe(p))
	}

	err := in.loop.Each(ctx, continuations, func(r *experiment.Run) error {
		defer r.Discard()
		in.runs++
		if r.HasOverstayed() {
			return experiment.ErrOutOfTime
		}
		in.others = in.others.With(r.Result.Failures.Beyond(in.run.Result.Failures)...)
		s.At = max(0, r.Trace.BranchedAt)

		switch outcome := tally.OutcomeOf(r.Result.Checks); {
		case in.failure.IsIn(r, experiment.SameSymptom):
			s.Failed++
		case outcome == tally.Passed, outcome == tally.Starved: // it starves for lack of its faults
			s.Passed++
		default:
			s.Other++
		}
		return nil
	})
	return s, err
}

// hasMoment reports whether the search has found both bounds.
func (in *investigation) hasMoment() bool {
	return in.before.Runs() > 0 && in.after.Step > in.before.Step && in.after.Failed > 0
}

// moment returns the earliest time by which the failure is known to have been certain.
func (in *investigation) moment() time.Duration {
	switch {
	case in.hasMoment():
		return in.after.At
	case in.read != nil:
		return in.read.End
	}
	return time.Duration(in.run.Result.Duration)
}

func (in *investigation) events(keep func(trace.Event) bool) []trace.Event {
	var kept []trace.Event
	for _, e := range in.trace.Events {
		if keep(e) {
			kept = append(kept, e)
		}
	}
	return kept
}

func (in *investigation) firstEvent(matches func(trace.Event) bool) (trace.Event, bool) {
	if i := slices.IndexFunc(in.trace.Events, matches); i >= 0 {
		return in.trace.Events[i], true
	}
	return trace.Event{}, false
}
