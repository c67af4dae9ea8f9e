// Package why leads from a simulated failure to the store's code, for "senkei why".
//
// One traced replay gives most of the evidence: who answered the clients (replies.go, programs.go, routes.go,
// handlers.go, writes.go), who passed on a write (replication.go), who wrote lost data (losses.go), removed it
// (removals.go) or never wrote it (unsaved.go), which work a kill interrupted (interruptions.go), whose datagrams were
// lost (drops.go), how a node came back (restarts.go), which rules of an election are in doubt (consensus.go), what ran
// before a node died (deaths.go), where a cluster that never recovers waits (stuck.go), and which rare code ran (rare.go).
//
// Then it repeats the run up to some step, and lets it go on at random and without new faults. Such continuations show at
// which step the failure became certain (bisect.go), and so which goroutines decided it (goroutines.go). All evidence goes
// into one ranking of places in the code (rank.go).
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
	"senkei/internal/check/diagnosis"
	"senkei/internal/check/facts"
	"senkei/internal/check/signature"
	"senkei/internal/check/tally"
	"senkei/internal/run/experiment"
	"senkei/internal/virtual/trace"
)

var (
	// ErrDiffers means that the run does not repeat, so that no experiment on it means anything.
	ErrDiffers = errors.New("the run does not repeat exactly")
	// ErrTraceDiffers means that the run has repeated, but not with a trace. The store need not be at fault.
	ErrTraceDiffers = errors.New("the run repeats only without a trace")
	// ErrGone means that the run takes another course on the present build, and does not have its failure there.
	ErrGone = errors.New("the run no longer fails")
)

const (
	// The bisection ends after runsMax continuations, or when it has used searchPercent of the time.
	runsMax       = 160
	searchPercent = 70
	// tailTime is how long the clients of a continuation go on after the time at which the failure showed.
	// A death needs no operation to show it, and gets deathTailTime.
	tailTime      = 3 * time.Second
	deathTailTime = time.Second
	// profileMargin is how long the profile goes on after the failure showed. It takes in a turn of the harness.
	profileMargin = 300 * time.Millisecond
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
	serving []history.NodeID // the nodes of the clients' role
	// read is the operation that showed the failure, and write the one that it missed. Either may be nil.
	read, write *history.Op
	repeated    *history.Op // see findRepeated
	refused     *history.Op // see findRefused
	race        *race       // see findRace
	isLost      bool        // the final reads miss the write too

	continued experiment.Spec // that of continuations, which may end earlier than the run's
	runs      int
	others    harness.Failures // those that continuations had, apart from the run's own
	trace     trace.Trace      // without its drops
	drops     []trace.Event
	profile   profile
	code      *code

	// The failure was avoidable after the step of before, and certain after that of after. Either may have no runs.
	before, after diagnosis.Share
	isExact       bool // they are neighbours, and after has had all its tests
	// lastChance is set if after is a fault that made the failure only likely. It is the step that the search found.
	lastChance diagnosis.Share

	isInterrupted bool // by the user, and not by the budget

	assertedAt time.Duration // when an assertion of a workload program or a client program failed, or 0
}

// Diagnose investigates a failed or undecided run, which must have its Result.
// folders holds the sources of the store's packages; see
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
		return recorded, outOfTime(ctx), nil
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

func outOfTime(ctx context.Context) diagnosis.Diagnosis {
	text := "Found nothing: the time was too short to repeat the run. Raise --budget."
	if ctx.Err() != nil {
		text = "Found nothing: the replay was interrupted."
	}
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

	// Name the clients as the verdict does.
	test := r.Spec.Test
	serving := test.Roles.For(test.Nodes).ClientNodes()
	nameClient := history.NameClients(test.Clients, len(serving))
	for i := range h.Ops {
		nameClient(&h.Ops[i])
	}

	in := &investigation{
		loop: loop, run: r, failure: targetOf(r), continued: r.Spec, code: newCode(folders), serving: serving,
		ops: h.Ops, faults: h.Faults,
	}
	if recorded, err := r.Dir.ReadTest(); err == nil {
		in.assertedAt = time.Duration(recorded.ProgramOutcome.FailedAt)
	}
	if core := checker.CoreOf(r.Result.Checks.Evidence); core != nil && !in.failure.Signature().IsOf(signature.Node) {
		proof := facts.OfCore(core)
		in.read, in.write, in.isLost = proof.Witness, proof.Write, core.Loss != nil
		in.findSuspectWrites(proof.Operations)
	}

	// Without this first trace there is nothing to say. Each later step may be cut short, and only makes the answer
	// more exact.
	err = in.retrace(ctx, nil)
	if isCutShort(ctx, err) && len(in.trace.Visits) == 0 {
		return outOfTime(ctx), nil
	} else if err != nil && !isCutShort(ctx, err) {
		return d, err
	}

	b := newBisection(in.trace.Steps, in.landmarks())
	if err == nil && !in.failure.IsZero() {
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
	all := in.gather(losses)
	d.Places = in.code.rank(all)
	for _, ev := range all {
		if len(ev.Items) > 0 {
			d.Sections = append(d.Sections, ev.Section)
		}
	}
	d.Folders = in.code.foldersOf(d)
	d.Runs = in.runs
	return d, nil
}

// search looks for the decisive step, and traces the steps around it.
func (in *investigation) search(ctx context.Context, b *bisection) error {
	if err := in.bisectInTime(ctx, b); err != nil && !isCutShort(ctx, err) {
		return err
	}

	in.chooseStep(b)
	if windows := in.stepWindows(); windows != nil {
		return in.retrace(ctx, windows)
	}
	return nil
}

// gather returns all kinds of evidence, in the order of their sections.
func (in *investigation) gather(losses []*loss) []*evidence {
	read, write, repeated := in.replyTo(in.read), in.replyTo(in.write), in.replyTo(in.repeated)
	refused, raced := in.replyTo(in.refused), in.replyTo(in.raced())
	if in.read == in.refused {
		read = nil
	}

	// The culprit is the node that showed the failure, by a wrong answer or by its death.
	var culprit string
	if crashes := in.crashes(); read != nil {
		culprit = cmp.Or(read.node(), string(read.op.Node))
	} else if len(crashes) > 0 {
		culprit = string(crashes[0].Node)
	}

	readRoute, readHandler := in.readEvidence(read, write)
	writeRoute, writeHandler := in.writeEvidence(write)
	refusalRoute, refusalHandler := in.refusalEvidence(refused)
	raceRoute, raceHandler := in.raceEvidence(raced)
	repeatRoute := in.repeatEvidence(repeated)
	senders, receivers := in.replicationEvidence(cmp.Or(raced, write, repeated, in.replyTo(in.lastUpdate())))
	poolClues(readRoute, writeRoute, refusalRoute, raceRoute, repeatRoute, senders)
	poolClues(writeHandler, refusalHandler, raceHandler, in.disputeEvidence(repeated))

	return []*evidence{
		{Section: in.faultSection()},
		in.deathEvidence(), in.originEvidence(), in.writerEvidence(), in.precursorEvidence(),
		in.runningEvidence(), in.consequenceEvidence(), in.stalledEvidence(),
		in.lossEvidence(losses, culprit), in.interruptionEvidence(losses, culprit),
		in.removalEvidence(losses, culprit), in.recoveryEvidence(losses, culprit),
		readHandler, writeHandler, readRoute, writeRoute, refusalRoute, raceRoute, repeatRoute,
		in.retryEvidence(repeated), in.resendEvidence(repeated),
		senders, receivers, in.successionEvidence(write), in.joinEvidence(), in.redialEvidence(),
		in.unwrittenEvidence(write), in.unsavedEvidence(), in.dropEvidence(),
		in.holderEvidence(), in.waitEvidence(), in.electionEvidence(), in.busyEvidence(), in.starvedEvidence(),
		in.rareEvidence(read, write),
	}
}

// shownAt returns the time by which an operation, a death or a program's assertion had shown the failure, if one did.
func (in *investigation) shownAt() (at time.Duration, ok bool) {
	if in.read != nil {
		return in.read.End, true
	}
	for _, death := range in.deaths() {
		at = max(at, death.At)
	}
	at = cmp.Or(at, in.assertedAt)
	return at, at > 0
}

// retrace repeats the run, and replaces in.trace. The trace has all steps of the operations that show the failure, or of
// the end of a run that is stuck, and of the given windows.
func (in *investigation) retrace(ctx context.Context, windows []trace.Window) error {
	const forever = 1000 * time.Hour

	probe := trace.Probe{Trace: true, Windows: append(in.replyWindows(), windows...), ProfileUntil: forever}
	if at, ok := in.shownAt(); ok {
		probe.ProfileUntil = at + profileMargin
	}
	if in.isStuck() {
		probe.Windows = append(probe.Windows, trace.Window{From: in.end() - busyTime, To: in.end()})
	}

	err := in.loop.Each(ctx, []experiment.Spec{in.run.Spec.WithProbe(probe)}, func(r *experiment.Run) error {
		defer r.Discard()
		in.runs++

		// A run that the budget has ended has no digest. Its beginning is still better than no trace.
		switch {
		case r.HasOverstayed() && in.trace.Steps == 0:
			in.setTrace(r.Trace)
			return experiment.ErrOutOfTime
		case r.HasOverstayed():
			return experiment.ErrOutOfTime
		case r.Digest != in.run.Digest:
			return ErrDiffers
		}

		in.setTrace(r.Trace)
		return nil
	})
	if errors.Is(err, ErrDiffers) {
		return in.explainDivergence(ctx)
	}
	return err
}

func (in *investigation) setTrace(t trace.Trace) {
	// A drop has its sender's stack, but the sender does not run in that step.
	isDrop := func(e trace.Event) bool { return e.Kind == trace.Drop }
	in.drops = filter(t.Events, isDrop)
	t.Events = slices.DeleteFunc(t.Events, isDrop)

	in.trace = t
	in.code.setStacks(t.Stacks)
	for _, change := range in.events(func(e trace.Event) bool { return isChange(e) && in.isServing(e) }) {
		in.code.learnWriter(in.code.stackOf(change))
	}
	in.profile = newProfile(t, in.code)
	in.dropHeldChanges()
}

// end returns the time of the run's last operation or fault.
func (in *investigation) end() time.Duration { return time.Duration(in.run.Result.Duration) }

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
		at = in.onset()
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

// isTested reports whether the upper bound has had all its tests. Until then, a few continuations may have failed by
// chance, long before the failure was certain.
func (in *investigation) isTested() bool {
	return in.hasMoment() && (in.isExact || in.after.Failed >= finalFailures)
}

// isDecisive reports whether the steps between the bounds are known to bring more failures. Only then may they give clues.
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
	return in.end()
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
