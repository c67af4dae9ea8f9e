// Package why leads from a simulated failure to the store's code, for "senkei why".
//
// It reports only what it has observed. One traced replay (replay.go) shows the store's stacks and its calls on files at
// the time of the failure; evidence.go lists the kinds of observation. Random continuations of the run then show at which
// step the failure became certain (search.go), and whether a sync prevents it (losses.go).
package why

import (
	"cmp"
	"context"
	"errors"
	"time"

	"senkei/checker"
	"senkei/harness/record/diagnosis"
	"senkei/harness/record/facts"
	"senkei/harness/record/signature"
	"senkei/history"
	"senkei/internal/gosim/trace"
	"senkei/internal/run/experiment"
)

var (
	// ErrDiffers means that the run does not repeat, so that no experiment on it means anything.
	ErrDiffers = errors.New("the run does not repeat exactly")
	// ErrTraceDiffers means that the run has repeated, but not with a trace. The store need not be at fault.
	ErrTraceDiffers = errors.New("the run repeats only without a trace")
	// ErrGone means that the run takes another course on the present build, and does not have its failure there.
	ErrGone = errors.New("the run no longer fails")
	// ErrUnfinished means that the budget or the user ended the first replay, so that nothing was observed.
	ErrUnfinished = errors.New("the replay did not finish")
)

// investigation holds what is known about one failed run.
type investigation struct {
	loop    *experiment.Loop
	run     *experiment.Run
	failure experiment.Target
	ops     []history.Op
	faults  []history.FaultInterval
	facts   facts.Facts
	// read is the operation that showed the failure, and write the one that it missed. Either may be nil.
	read, write *history.Op

	continued experiment.Spec // that of continuations, which may end earlier than the run's
	runs      int
	others    signature.Failures // those that continuations had, apart from the run's own
	trace     trace.Trace
	code      *code

	// The failure was avoidable after the step of before, and certain after that of after. Either may have no runs.
	before, after diagnosis.Share
	isExact       bool // they are neighbours, and after has had all its tests
	// lastChance is set if after is a fault that made the failure only likely. It is the step that the search found.
	lastChance diagnosis.Share

	isInterrupted bool // by the user, and not by the budget
	isExtended    bool // the replay of a hang goes on to the run's end
}

// Diagnose investigates a failed or undecided run, which must have its Result.
// folders holds the sources of the store's packages; see launch.Build.Sources. If ctx ends or the loop's budget is used
// up after the first replay, Diagnose returns what it has found by then.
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
	case isCutShort(ctx, err), err == nil && again.TimedOut():
		return recorded, d, ErrUnfinished
	case err != nil:
		return recorded, d, err
	case !endsAlike(recorded, again):
		return recorded, d, ErrGone
	}

	d, err = investigate(ctx, loop, again, folders)
	return again, d, err
}

// endsAlike reports whether a run has the failure of the recorded one, or is undecided as well.
func endsAlike(recorded, again *experiment.Run) bool {
	if target := targetOf(recorded); !target.IsZero() {
		return target.IsIn(again, experiment.SameSymptom)
	}
	return again.Result.Checks.Status == checker.Unknown
}

// targetOf returns the failure that the verdict on r explains.
func targetOf(r *experiment.Run) experiment.Target {
	return experiment.NewTarget(r.Result.Failures, nil).MovedTo(r.Result.Signature)
}

// isCutShort reports whether err only says that there is no time for further runs.
func isCutShort(ctx context.Context, err error) bool {
	return errors.Is(err, experiment.ErrOutOfTime) || (err != nil && ctx.Err() != nil)
}

// investigate replays and branches a run that must repeat exactly.
func investigate(
	ctx context.Context, loop *experiment.Loop, r *experiment.Run, folders map[string]string,
) (d diagnosis.Diagnosis, _ error) {
	in, err := newInvestigation(loop, r, folders)
	if err != nil {
		return d, err
	}

	// Without this replay there is nothing to say. The experiments after it may be cut short.
	began := time.Now()
	err = in.replay(ctx, nil)
	if isCutShort(ctx, err) {
		return d, ErrUnfinished
	} else if err != nil {
		return d, err
	}

	if err := in.extendReplay(ctx, time.Since(began)); err != nil {
		return d, err
	}

	b := newBisection(in.trace.Steps, in.landmarks())
	if !in.failure.IsZero() {
		if err := in.search(ctx, b); err != nil && !isCutShort(ctx, err) {
			return d, err
		}
	}

	losses, err := in.testLosses(ctx)
	if err != nil && !isCutShort(ctx, err) {
		return d, err
	}
	losses = dropBystanders(losses)

	in.isInterrupted = ctx.Err() != nil
	d = in.conclude(b.sortedShares(), losses)
	d.Log = in.logExcerpt(context.WithoutCancel(ctx))
	d.Places, d.Sections = in.code.present(in.gather(losses))
	d.Folders = in.code.foldersOf(d)
	d.Runs = in.runs
	return d, nil
}

func newInvestigation(loop *experiment.Loop, r *experiment.Run, folders map[string]string) (*investigation, error) {
	h, err := history.ReadFile(r.Dir.History())
	if err != nil {
		return nil, err
	}

	// Name the clients as the verdict does.
	test := r.Spec.Test
	nameClient := history.NameClients(test.Clients, len(test.Roles.For(test.Nodes).ClientNodes()))
	for i := range h.Ops {
		nameClient(&h.Ops[i])
	}

	in := &investigation{
		loop: loop, run: r, failure: targetOf(r), continued: r.Spec, code: newCode(folders),
		ops: h.Ops, faults: h.Faults, facts: *cmp.Or(r.Result.Facts, &facts.Facts{}),
	}
	if core := checker.CoreOf(r.Result.Checks.Evidence); core != nil && !in.failure.Signature().IsOf(signature.Node) {
		proof := facts.OfCore(core)
		in.read, in.write = proof.Witness, proof.Write
	}
	return in, nil
}

// shownAt returns the time by which the failure had shown, if the result has such a moment.
func (in *investigation) shownAt() (at time.Duration, ok bool) {
	if in.read != nil {
		return in.read.End, true
	}
	for _, death := range in.facts.Deaths {
		at = max(at, death.At)
	}
	if at == 0 && in.facts.Window != nil {
		at = in.facts.Window.To
	}
	return at, at > 0
}

// end returns the time of the run's last operation or fault.
func (in *investigation) end() time.Duration { return time.Duration(in.run.Result.Duration) }
