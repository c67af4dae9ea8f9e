package why

import (
	"cmp"
	"context"
	"slices"
	"time"

	"senkei/harness/record"
	"senkei/harness/record/diagnosis"
	"senkei/harness/record/signature"
	"senkei/internal/gosim/trace"
	"senkei/internal/replay/proof"
	"senkei/internal/run/experiment"
	"senkei/internal/run/tally"
)

// This file runs the continuations that a bisection asks for, and says how far its result can be trusted.

const (
	// The bisection ends after runsMax continuations, or when it has used searchPercent of the time.
	runsMax       = 160
	searchPercent = 70
	// tailTime is how long the clients of a continuation go on after the time at which the failure showed.
	// A death needs no operation to show it, and gets deathTailTime.
	tailTime      = 3 * time.Second
	deathTailTime = time.Second
	// shareRuns is the number of continuations behind a share that is quoted or plotted.
	shareRuns = 4
	// plottedFaults is how many faults before the decisive step may get a share of their own.
	plottedFaults = 4
	// significanceLevel is the highest probability with which chance alone may give a rise in failures that counts.
	significanceLevel = 0.01
	// confirmationRuns is the most continuations that a step gets to show such a rise.
	confirmationRuns = 24
)

// search looks for the decisive step, and traces the steps around it.
func (in *investigation) search(ctx context.Context, b *bisection) error {
	if err := in.bisectInTime(ctx, b); err != nil && !isCutShort(ctx, err) {
		return err
	}

	in.chooseStep(b)
	if windows := in.stepWindows(); windows != nil {
		return in.replay(ctx, windows)
	}
	return nil
}

// landmarks returns the first step, and the steps on either side of each fault and each kill.
func (in *investigation) landmarks() []uint64 {
	steps := []uint64{1}
	for _, e := range in.trace.Events {
		if e.Kind == trace.FaultDue || e.Kind == trace.Kill && e.Node != trace.ClientHost {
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

	if err := in.confirmStep(ctx, b); err != nil {
		return err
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

// shorten makes the continuations end soon after the failure showed, or after the store got stuck, unless that hides it.
func (in *investigation) shorten(ctx context.Context, b *bisection) error {
	at, hasShown := in.shownAt()
	if !hasShown {
		at = in.lastSuccess() + stuckTime
	}
	shown, ok := in.firstEvent(func(e trace.Event) bool { return e.Kind == trace.HarnessTurn && e.At >= at })
	if !ok {
		return nil
	}

	tail := tailTime
	if in.failure.Signature().IsOf(signature.Node) {
		tail = deathTailTime
	}
	in.continued = in.continued.EndingAt(shown.At + tail)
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
		if r.TimedOut() {
			return experiment.ErrOutOfTime
		}
		in.others = in.others.With(r.Result.Failures.Beyond(in.run.Result.Failures)...)
		s.At = max(0, r.Trace.BranchedAt)

		switch outcome := tally.OutcomeOf(r.Result.Checks); {
		case in.failure.IsIn(r, experiment.SameSymptom):
			s.Failed++
		case outcome == tally.Passed, outcome == tally.Inconclusive: // it is inconclusive for lack of its faults
			s.Passed++
		default:
			s.Other++
		}
		return nil
	})
	return s, err
}

// confirmStep adds continuations on either side of the step that the bisection has found, until their difference is
// significant or they have had confirmationRuns.
func (in *investigation) confirmStep(ctx context.Context, b *bisection) error {
	for runs := 2 * shareRuns; runs <= confirmationRuns; runs += shareRuns {
		in.chooseStep(b)
		if !in.isExact || isSignificantRise(in.before, in.after) {
			break
		}

		if err := in.sample(ctx, b, in.before.Step, runs); err != nil {
			return err
		}
		if err := in.sample(ctx, b, in.after.Step, min(runs, finalFailures)); err != nil {
			return err
		}
	}
	return nil
}

// isSignificantRise reports whether the share of failures in after is higher than that in before, and well beyond chance.
//
// A bisection always ends at two neighbouring steps, even if the share of failures is the same on both sides. It needs
// only one lucky pass before, and none after.
func isSignificantRise(before, after diagnosis.Share) bool {
	higher := record.Replays{Tries: after.Runs(), Found: after.Failed}
	lower := record.Replays{Tries: before.Runs(), Found: before.Failed}
	return proof.Luck(higher, lower) <= significanceLevel
}

// hasMoment reports whether the search has found both bounds.
func (in *investigation) hasMoment() bool {
	return in.before.Runs() > 0 && in.after.Step > in.before.Step && in.after.Failed > 0
}

// isTested reports whether the upper bound has had all its tests. Until then, a few continuations may have failed by
// chance, long before the failure was certain.
func (in *investigation) isTested() bool {
	return in.hasMoment() && (in.isExact || in.after.Failed >= finalFailures)
}

// isDecisive reports whether the steps between the bounds are known to bring more failures.
func (in *investigation) isDecisive() bool {
	return in.isTested() && isSignificantRise(in.before, in.after)
}

// isSettled reports whether the run is known to have been decided by the upper bound, though perhaps much earlier.
func (in *investigation) isSettled() bool {
	return in.isDecisive() || in.isTested() && isCertain(in.after)
}

// moment returns the earliest time by which the failure is known to have been certain.
func (in *investigation) moment() time.Duration {
	if in.isSettled() {
		return in.after.At
	}
	if at, ok := in.shownAt(); ok {
		return at
	}
	return in.replayEnd()
}
