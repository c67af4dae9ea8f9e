package verdict

import (
	"context"
	"slices"
	"time"

	"senkei/checker"
	"senkei/checker/changes"
	"senkei/checker/parallel"
	"senkei/checker/pipeline"
	"senkei/checker/promise"
	"senkei/checker/violation"
	"senkei/harness/record"
	"senkei/harness/record/recovery"
	"senkei/harness/verdict/internal/liveness"
	"senkei/history"
	"senkei/nemesis"
)

// This file makes the verdict on a run from the verdicts of its checks. One invalid check makes the run invalid.
// Otherwise, one unknown check makes it unknown.
//
// So a linearizable history is not enough for a valid run. These are all the causes that leave such a run unknown:
//
//  1. Senkei or its machine failed: a part of the runtime broke, the disk was full, or a node could not be simulated.
//     Nothing is checked then (infrastructureFailure).
//  2. The search for a linearization or for lost writes did not finish, as for lack of time or memory
//     (checkLinearizable). Under a weaker promise, its own checks may be undecided too (checkWeak).
//  3. One of the run's own checks is unknown (checkProperties). standardChecks, in properties.go, lists them,
//     and says when each is. The caller may add more in [Options].
//  4. Porcupine and Senkei's checker disagree on a key (addSecondOpinion). A key that Porcupine merely cannot finish
//     keeps its verdict.
//  5. The operations after the final reads cannot be read from their file, were not all checked, or got a wrong answer
//     under a user's own workload, whose rules they may not suit (merge).
//  6. The history could hardly have shown a violation: no operation or no read succeeded, nobody read a set after an
//     add, no poll of a log returned an entry, many answers were not understood, the store hardly served, or the
//     compressed history lacks its end.
//     [parallel.Evidence.Missing] has the thresholds, which checkProperties and [pipeline.Run.Conclude] apply.
//  7. An answer that counts as a result had no readable value (addAnswerCheck).
//
// Two histories that are not linearizable leave the run unknown too: that of a store which quotes each value
// (exemptQuotedValues), and that of one which fails only with different lists of peers (exemptPeerLists).

// verdicts holds the verdicts of a run's checks.
type verdicts struct {
	strict     checker.Verdict   // on the workload's property itself; a certificate proves this one
	promised   checker.Verdict   // forgives the anomalies that the store's promise allows; this one counts
	durability checker.Verdict   // on lost writes
	others     []checker.Verdict // on the rest of the run, such as crashes, recovery and the faults' effects
}

// check returns the verdict on the whole run, and that on the workload's property alone. It may set r.Consistency.
func (rc *runChecker) check(
	ctx context.Context, r *pipeline.Result, lim checker.Limits,
) (run, strict checker.Verdict, err error) {
	t, h := rc.test, r.Ops
	r.MainPhase = time.Duration(t.Time)
	r.DeletesAreApart = slices.Contains(t.With, history.Delete) && !t.Guarantees().IsWeak()
	for i, fault := range h.Faults {
		h.Faults[i].Text = violation.PlainCrash(fault.Text)
		h.Faults[i].StaysDown = t.Crash == record.CrashStop && record.IsCrash(fault.Kind, t.Defined)
	}

	if unknown, hasFailed := infrastructureFailure(t); hasFailed {
		return checker.Merge("run", unknown), unknown, nil
	}

	// The other files of a run that ended describe all of its history, and would contradict a part of it.
	if r.Account.IsTruncated() && !t.Ended.IsZero() {
		unknown := unproved("the compressed history lacks its end; copy the whole directory again")
		return checker.Merge("run", unknown), unknown, nil
	}
	if t.HasOnlyProgram() {
		return checker.Merge("run", rc.checkProperties(ctx, h, lim)...), unproved("the run has no history"), nil
	}

	// Failed operations are to be expected while nodes start, so they are no sign of thin evidence.
	h.Evidence.MayHardlyServe, h.Evidence.StartUp = t.Traits().InProcess, time.Duration(t.StartUp)
	for _, d := range t.Recovery.Downtimes {
		h.Evidence.Restarts = append(h.Evidence.Restarts, history.FaultInterval{Start: d.From, End: d.To})
	}
	if rereads := t.Recovery.Rereads; rereads.To > 0 { // only the keys that had failed were asked for
		h.Evidence.Restarts = append(h.Evidence.Restarts, history.FaultInterval{Start: rereads.From, End: rereads.To})
	}
	if t.Surge() > 1 {
		applied, _ := rc.dir.Schedule(nemesis.Kinds()) // the run's own checks report an error
		h.Evidence.Bursts = surgeSpans(t, applied)
	}

	store := promiseChecker(t, h, rc.workload.Property)
	store.Later = rc.probeLookup()
	store.RefusesUpdates = t.Recovery.Writes != nil && !t.Recovery.Writes.Succeeded
	checkPromise := rc.checkLinearizable
	if mayLag := store.Lag != 0; mayLag {
		checkPromise = rc.checkWeak
	}
	run, strict, err = checkPromise(ctx, r, store, lim)

	run, isQuoted := rc.exemptQuotedValues(run, h)
	run, isDueToLists := exemptPeerLists(t, run)
	if isQuoted || isDueToLists {
		rc.result.BrokenKeys, rc.result.Porcupine, r.Consistency = nil, nil, nil
	}
	return run, strict, err
}

// nodeFailures lists the kinds of violation that a node commits on its own. No exemption for a history covers them.
var nodeFailures = []checker.Kind{recovery.Crashed, recovery.NoRestart, recovery.Unresponsive, record.ForbiddenLine}

// replaceParts returns the verdict on a run in which an exemption takes the place of the parts that it covers.
func replaceParts(run checker.Verdict, isCovered func(checker.Verdict) bool, exemption checker.Verdict) checker.Verdict {
	others := slices.DeleteFunc(slices.Clone(run.Parts), isCovered)
	return checker.Merge(run.Property, slices.Insert(others, 0, exemption)...)
}

// surgeSpans returns the times in which the requests of Senkei's own bursts ended. A burst sends hundreds of them into
// a fault, so their failure says nothing about how well the store serves.
func surgeSpans(t record.Record, applied nemesis.Schedule) (spans []history.FaultInterval) {
	for _, s := range applied {
		if s.Load == nemesis.Burst || s.Load == nemesis.StrandedWrites {
			lastTimeout := s.At + time.Second + time.Duration(t.OpTimeout) // a burst takes less than a second
			spans = append(spans, history.FaultInterval{Start: s.At.Truncate(time.Second), End: lastTimeout})
		}
	}
	return spans
}

// checkLinearizable is check for a store whose answers must never lag.
//
// In the main test, the property is linearizable.Of a register: for each key, it searches for an order of the operations
// that a single copy could have produced, and that respects real time.
func (rc *runChecker) checkLinearizable(
	ctx context.Context, r *pipeline.Result, store promise.Checker, lim checker.Limits,
) (run, strict checker.Verdict, err error) {
	p := rc.workload.Property

	var v verdicts
	v.strict, v.promised = store.CheckProperty(ctx, p, lim)
	rc.byKey = v.promised
	v.durability = store.CheckDurability(ctx, p, v.strict, lim)
	v.others = rc.checkProperties(ctx, r.Ops, lim)
	rc.addSecondOpinion(ctx, &v, store, lim)

	// Here the weaker models only describe a violation.
	err = rc.checkWeakerModels(ctx, r, v.strict, lim)

	return rc.merge(ctx, v, r.Ops, lim), v.strict, err
}

// checkWeak is check for a store whose replicas may lag: it promises a weaker model or allows stale reads, or the
// workload's property ignores real time.
func (rc *runChecker) checkWeak(
	ctx context.Context, r *pipeline.Result, store promise.Checker, lim checker.Limits,
) (run, strict checker.Verdict, err error) {
	t, p := rc.test, rc.workload.Property

	var v verdicts
	v.strict, v.promised = store.CheckProperty(ctx, p, lim)
	rc.byKey = v.promised
	_, isKeyed := p.(checker.Keyed)
	isLinearizable := isKeyed && v.strict.Status == checker.Valid

	// A store that promises only convergence is held to that, unless linearizability implies it.
	basis := v.strict // the verdict from which the weaker models start
	converges := convergenceProperty(t, p)
	byConvergence := converges != nil && !isLinearizable && len(t.Outages) == 0
	if byConvergence {
		v.promised = store.CheckConvergence(ctx, converges, lim)
		basis = checker.Verdict{} // discard the verdict on a property that the store did not promise
	}

	// Final reads that are stale on every node may hide a lost write.
	v.durability = store.CheckDurability(ctx, p, v.strict, lim)
	if v.durability.Status == checker.Valid && v.promised.Status == checker.Valid {
		if final := store.CheckFinalStates(ctx, p, v.strict, lim); final.Status != checker.Valid {
			v.durability = final
		}
	}

	v.others = rc.checkProperties(ctx, r.Ops, lim)
	rc.addSecondOpinion(ctx, &v, store, lim)

	// If the store promises one of the weaker models, that one decides.
	if err := rc.checkWeakerModels(ctx, r, basis, lim); err != nil {
		return run, strict, err
	}
	if store.IsWeak() && !byConvergence && !promise.IsTransactional(p) {
		v.promised = store.ApplyModel(p, basis, r.Consistency)
	}

	// However weak the promise, no answer may hold a value that nobody wrote.
	isUncovered := !isLinearizable || pipeline.HasWatches(p) && store.IsWeak() // p says nothing of watches and ranges
	if origins := originsProperty(t, rc.workload); origins != nil && isUncovered && v.promised.Status != checker.Invalid {
		v.others = append(v.others, r.Ops.Check(ctx, origins, lim))
	}

	return rc.merge(ctx, v, r.Ops, lim), v.strict, nil
}

// addSecondOpinion asks Porcupine, and makes the keys unknown on which it disagrees with Senkei's checker. It must come
// after the checks that the verdict needs, so that Porcupine cannot take their time.
func (rc *runChecker) addSecondOpinion(ctx context.Context, v *verdicts, store promise.Checker, lim checker.Limits) {
	opinion := rc.askPorcupine(ctx, store, rc.byKey, lim)
	if opinion != nil && len(opinion.Disputed) > 0 {
		var dispute checker.Verdict
		rc.byKey, dispute = rc.settleDisputes(rc.byKey, opinion.Disputed)
		v.promised, v.others = rc.byKey, append(v.others, dispute)
	}
	rc.result.Porcupine = opinion
}

// checkWeakerModels sets r.Consistency to the models that the history still satisfies, if basis says that it is not
// linearizable. It must come late, because it may use up half of the time that is left.
func (rc *runChecker) checkWeakerModels(
	ctx context.Context, r *pipeline.Result, basis checker.Verdict, lim checker.Limits,
) (err error) {
	ctx, stop := parallel.WithTimeShare(ctx, 50) // the rest is for the probe's answers
	defer stop()

	// The store was allowed to lose its data in an outage, but the weaker models would count the loss as a violation.
	isWanted := rc.test.Guarantees().IsWeak() || !rc.VerdictOnly
	if isWanted && len(rc.test.Outages) == 0 {
		r.Consistency, err = r.WeakerModels(ctx, rc.workload.Property, basis, lim)
	}
	return err
}

// merge returns the verdict on the whole run. It first checks the answers that the store gave after the final reads,
// unless they would only show a violation again.
func (rc *runChecker) merge(ctx context.Context, v verdicts, h *parallel.History, lim checker.Limits) checker.Verdict {
	rc.result.BrokenKeys = checker.BrokenKeys(v.promised)
	all := append([]checker.Verdict{v.durability, v.promised}, v.others...)

	hasViolation := slices.ContainsFunc(all, func(v checker.Verdict) bool { return v.Status == checker.Invalid })
	keptPromise := v.promised.Status == checker.Valid && !hasViolation
	if keptPromise && !rc.test.Ended.IsZero() {
		all = append(all, rc.checkProbeAnswers(ctx, h, lim)...)
	}
	return checker.Merge("run", all...)
}

// infrastructureFailure returns the verdict on a run in which Senkei or its machine failed. Such a run proves nothing
// about the store.
func infrastructureFailure(t record.Record) (unknown checker.Verdict, hasFailed bool) {
	switch {
	case t.Unsupported != "":
		unknown = checker.Verdict{Property: "simulation", Summary: checker.SummaryUnknown, Reason: t.Unsupported}
	case t.FullDisk != "":
		unknown = unproved("this machine's disk was full: %s", t.FullDisk)
		unknown.Property = "disk space"
	case t.RuntimeFailure != "":
		unknown = unproved("%v: %s", record.ErrRuntimeFailed, t.RuntimeFailure)
		unknown.Property = healthProperty
	default:
		return unknown, false
	}
	return unknown, true
}

// listsViolations names the checks whose parts are violations, and not expectations.
var listsViolations = []string{changes.Log{}.Name(), liveness.GapsProperty, checker.NoEffect().Name()}

// checkProperties returns the verdicts of the run's checks other than the workload's own property.
func (rc *runChecker) checkProperties(ctx context.Context, h *parallel.History, lim checker.Limits) []checker.Verdict {
	var all []checker.Verdict
	for _, p := range rc.properties {
		if rc.byKey.Status == checker.Invalid {
			p = withoutAnswerChecks(p)
		}
		v := h.Check(ctx, p, lim)
		all = append(all, v)
		if !slices.Contains(listsViolations, p.Name()) {
			rc.result.Expectations = append(rc.result.Expectations, v.Parts...)
		}
	}
	if wasStopped(rc.test) {
		isUndecided := func(v checker.Verdict) bool { return v.Status == checker.Unknown }
		rc.result.Expectations = slices.DeleteFunc(rc.result.Expectations, isUndecided)
	}

	if !wasStopped(rc.test) {
		all = withSharedTermFirst(all)
	}
	all = rc.addAnswerCheck(all, h)

	if rc.Checks == nil {
		return all
	}
	more, done := parallel.Await(ctx, func() []checker.Verdict { return rc.Checks(h.History) })
	if !done {
		return append(all, parallel.OutOfBudget(ctx, "further checks", ""))
	}
	return append(all, more...)
}
