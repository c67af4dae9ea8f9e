package why

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"senkei/history"
	"senkei/internal/gosim/trace"
	"senkei/internal/run/experiment"
)

// This file makes the traced replay, and checks that it repeats the recorded run.

// profileMargin is how long the profile goes on after the failure showed. It takes in a turn of the harness.
const profileMargin = 300 * time.Millisecond

// replay repeats the run, and replaces in.trace. The trace has all steps of the watched periods and of the given windows.
func (in *investigation) replay(ctx context.Context, windows []trace.Window) error {
	const forever = 1000 * time.Hour

	probe := trace.Probe{Trace: true, Windows: windows, ProfileUntil: forever}
	for _, p := range in.watchedPeriods() {
		probe.Windows = append(probe.Windows, p.Window)
	}
	if at, ok := in.shownAt(); ok {
		probe.ProfileUntil = at + profileMargin
	}
	if end := in.replayEnd(); end < in.end() {
		probe.EndAt = end
	}

	err := in.loop.Each(ctx, []experiment.Spec{in.run.Spec.WithProbe(probe)}, func(r *experiment.Run) error {
		defer r.Discard()
		in.runs++

		if err := in.checkRepeated(r, probe.EndAt); err != nil {
			return err
		}
		in.setTrace(r.Trace)
		return nil
	})
	if errors.Is(err, ErrDiffers) {
		return in.explainDivergence(ctx)
	}
	return err
}

// extendReplay replaces a replay that ended early with one of the whole run, if the budget allows. A deadlock may form
// long after the last success. took is the real time of the short replay.
func (in *investigation) extendReplay(ctx context.Context, took time.Duration) error {
	if in.replayEnd() == in.end() {
		return nil
	}
	estimate := time.Duration(float64(took) * in.end().Seconds() / in.replayEnd().Seconds())
	if !in.loop.HasTimeFor(estimate) {
		return nil
	}

	short := in.trace
	in.isExtended = true
	err := in.replay(ctx, nil)

	// A truncated trace lacks the final kills, without which no wait is shown.
	if isCutShort(ctx, err) || (err == nil && in.trace.Truncated) {
		in.isExtended = false
		in.trace = short
		in.code.setStacks(short.Stacks)
		return nil
	}
	return err
}

// checkRepeated returns [ErrDiffers] unless r has repeated the run. endAt is as in [trace.Probe].
func (in *investigation) checkRepeated(r *experiment.Run, endAt time.Duration) error {
	switch {
	case r.TimedOut():
		return experiment.ErrOutOfTime
	case r.Digest == in.run.Digest:
		return nil
	case endAt == 0:
		return ErrDiffers
	}

	// A digest covers a whole run. Of a part, we can compare the operations, whose times are exact to the nanosecond.
	h, err := history.ReadFile(r.Dir.History())
	if err != nil {
		return err
	}
	isAnswered := func(op history.Op) bool { return op.Outcome != history.Unknown && op.End < endAt }
	isSame := func(a, b history.Op) bool {
		return a.Start == b.Start && a.End == b.End && a.In == b.In && a.Out == b.Out && a.Outcome == b.Outcome
	}
	if !slices.EqualFunc(filter(in.ops, isAnswered), filter(h.Ops, isAnswered), isSame) {
		return ErrDiffers
	}
	return nil
}

// explainDivergence returns the error for a traced replay that differs from the run.
//
// That alone proves nothing about the store, because the trace may be the cause. So a replay without a trace decides
// between [ErrDiffers] and [ErrTraceDiffers].
func (in *investigation) explainDivergence(ctx context.Context) error {
	plain := in.run.Spec.WithProbe(trace.Probe{}) // the empty probe spares the verdict and the cross-checks
	r, err := in.loop.Once(ctx, plain)
	if err != nil {
		return err
	}
	defer r.Discard()
	in.runs++

	return cmp.Or(in.checkRepeated(r, 0), ErrTraceDiffers)
}

func (in *investigation) setTrace(t trace.Trace) {
	in.trace = t
	in.code.setStacks(t.Stacks)
	in.dropHeldChanges()
}

func (in *investigation) events(keep func(trace.Event) bool) []trace.Event {
	return filter(in.trace.Events, keep)
}

func (in *investigation) firstEvent(matches func(trace.Event) bool) (trace.Event, bool) {
	if i := slices.IndexFunc(in.trace.Events, matches); i >= 0 {
		return in.trace.Events[i], true
	}
	return trace.Event{}, false
}

// filter returns the elements that pass a test, in a new slice.
func filter[T any](all []T, keep func(T) bool) (kept []T) {
	for _, element := range all {
		if keep(element) {
			kept = append(kept, element)
		}
	}
	return kept
}

// groupBy groups the events that have the same key, in the order of each group's first event.
func groupBy[K comparable](events []trace.Event, keyOf func(trace.Event) K) (groups [][]trace.Event) {
	indexes := map[K]int{}
	for _, e := range events {
		key := keyOf(e)
		if _, isKnown := indexes[key]; !isKnown {
			indexes[key] = len(groups)
			groups = append(groups, nil)
		}
		groups[indexes[key]] = append(groups[indexes[key]], e)
	}
	return groups
}

// trueFirst is a comparison for sorting that puts true before false.
func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
