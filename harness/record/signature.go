package record

import (
	"slices"
	"strings"
	"time"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/harness/record/assertions"
	"senkei/harness/record/recovery"
	"senkei/harness/record/signature"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/nemesis"
)

const (
	// failuresMax bounds the failures of a run, because a message may vary in ways that no rule foresees.
	failuresMax        = 12
	failureReasonRunes = 400
)

// setFailures records the failures. isPartial says that the run ended early.
func (r *Result) setFailures(all signature.Failures, isPartial bool) {
	if len(all) > failuresMax || len(all) > 0 && (isPartial || IsUnfinished(r.Checks)) {
		all = all[:min(len(all), failuresMax)].With(signature.Failure{
			Signature: signature.Unchecked, Secondary: true,
			Reason: "The run or its check ended early, so it may have further failures.",
		})
	}
	for i := range all {
		all[i].Reason = textfmt.Abridge(all[i].Reason, failureReasonRunes)
	}
	if len(all) > 0 {
		all[0].Secondary = false
	}
	r.Signature = all.First()
	r.Failures = all
}

// IsUnfinished reports whether a check in v gave up.
func IsUnfinished(v checker.Verdict) bool {
	gaveUp := v.Remedy == checker.MoreTime || v.Remedy == checker.MoreMemory || v.Kind == checker.NoAnswer
	return v.Status == checker.Unknown && gaveUp || slices.ContainsFunc(v.Parts, IsUnfinished)
}

// Sign sets the signature and the failures of r, the result of the run in d.
func (d Dir) Sign(r *Result, t Record, lookup func(key string) ([]history.Op, error), probe WrongAnswers) {
	if r.Checks.Status != checker.Invalid && !r.NodeFailed() {
		return
	}
	applied, _ := d.AppliedFaults(nemesis.Kinds()) // without them, a signature names no fault
	// A sweep signs a plan by its rules and its workload's property alone, and the kept run must agree.
	isPlan := d.PlanPath() != ""
	var ofHistory []checker.Verdict
	var ofNodes []signature.NodeFailure
	var ofService signature.Failures
	for _, v := range r.Checks.Parts {
		switch {
		case v.Kind == recovery.Exited || v.Kind == recovery.NoRestart:
			ofNodes = append(ofNodes, t.exitFailures(v, ofNodes)...)
		case v.Status != checker.Invalid, isPlan && signature.IsLoss(v):
		case v.Kind == recovery.Crashed || v.Kind == ForbiddenLine || v.Kind == assertions.Failed:
			ofNodes = append(ofNodes, d.loggedFailures(t, v, ExemptNodes(applied, t.Deviations, t.HeldStarts))...)
		case IsOutage(v.Kind):
			ofService = ofService.With(signature.Run{}.Failures(v)...)
		case v.Kind == recovery.WrongAnswer && probe.Extended != nil:
			// A bug has the same signature whether the workload met it or the probe.
			ofHistory, lookup = append(ofHistory, probe.Verdicts...), probe.Extended.Lookup()
		case v.Kind != BrokenInvariant && v.Kind != checker.DesignDiffers:
			ofHistory = append(ofHistory, v)
		}
	}
	if len(r.Checks.Parts) == 0 {
		ofHistory = []checker.Verdict{r.Checks}
	}
	run := signature.Run{Ops: func(key string) []history.Op {
		ops, _ := lookup(key) // the checks have reported any error
		return ops
	}}
	if !isPlan && !t.Ended.IsZero() && (len(applied) > 0 || len(r.Faults) == 0) {
		run.Nodes = len(t.ClientNodes())
		run.Crashes = t.crashes(applied)
		cuts, _ := d.PowerCuts() // without them, every power cut counts as ordinary
		classifyPowerCuts(run.Crashes, cuts)
	}
	all := d.withNodeFailures(t, run, run.Failures(ofHistory...), ofNodes)
	isAllGone := all.HasSymptom(dataGone) || ofService.Has(noService)
	for _, f := range ofService {
		if isAllGone && f.Signature.IsOf(signature.Recovery) { // naming the parts that do not work would add nothing
			continue
		}
		f.Secondary = slices.ContainsFunc(all, mayStopService)
		all = all.With(f)
	}
	if t.Broken != "" {
		all = signature.OfRule(t.ViolatedRule(), all)
	}
	if i := slices.IndexFunc(all, func(f signature.Failure) bool { return f.Signature.IsViolation() }); i > 0 {
		all = signature.Failures{all[i]}.With(all...)
	}
	isPartial := t.Interrupted || t.FailFast && t.Healed == 0
	if len(all) > 0 && !isPlan && !isPartial {
		isStopped := r.NodeFailed() || len(ofService) > 0 || all.HasSymptom(dataGone)
		all = all.With(undecidedChecks(r.Checks, isStopped)...)
	}
	if len(all) > 0 {
		all = all.With(disputeOf(r.Checks)...)
	}
	r.setFailures(t.OrderTrial.correct(all), isPartial)
}

var (
	dataGone  = signature.Signature{Property: signature.Durability, Symptom: signature.DataGone}
	noService = signature.Signature{Property: "service", Symptom: signature.NoService}
)

// undecidedChecks returns a failure for each check that alone would leave the run undecided, so that a known failure does
// not hide it. If a node or the service has stopped, that explains all but answers that the description does not cover.
func undecidedChecks(run checker.Verdict, isStopped bool) (all signature.Failures) {
	for _, v := range run.Parts {
		repeatsOutage := checker.AvailabilityOf(v) != nil && missedRecovery(run)
		isExplained := repeatsOutage || v.Kind == checker.InsufficientCoverage || isStopped && v.Kind != checker.NotUnderstood
		if v.Status == checker.Unknown && !isExplained && !IsUnfinished(v) {
			s := signature.Signature{Property: v.Property, Symptom: signature.Undecided}
			all = append(all, signature.Failure{Signature: s, Reason: v.Reason, Secondary: true})
		}
	}
	return all
}

// missedRecovery reports whether v has a missed expectation that writes resume in time.
func missedRecovery(v checker.Verdict) bool {
	isMissed := v.Status == checker.Invalid && strings.HasPrefix(v.Subject, string(nemesis.ExpectRecovery))
	return isMissed || slices.ContainsFunc(v.Parts, missedRecovery)
}

func mayStopService(f signature.Failure) bool {
	s := f.Signature
	return s.IsViolation() && (s.IsOf(signature.Node) || s.Symptom == signature.DataGone || s.Symptom == signature.NoService)
}

// crashes returns those of the applied faults that stopped nodes.
func (t Test) crashes(applied nemesis.Schedule) (all []signature.Crash) {
	for _, step := range applied {
		c := signature.Crash{From: step.Start(), To: step.At + step.For, Nodes: nemesis.HitBy(step.Fault)}
		crash, _ := step.Fault.(nemesis.Crash)
		_, isDisk := step.Fault.(nemesis.Disk)
		switch kind := step.Fault.Kind(); {
		case len(step.Fault.Damage().Lost) > 0:
			c.Fault = signature.DiskLoss
		case crash.Power || kind == nemesis.Power{}.Kind():
			c.Fault = signature.PowerCut
		case IsCrash(kind, t.Defined) && !(isDisk && nemesis.Survivable(step.Fault)):
			c.Fault = signature.Kill
		default:
			continue
		}
		all = append(all, c)
	}
	return all
}

// WrongAnswers holds the violations among the probe's answers. The zero value means that there are none.
type WrongAnswers struct {
	Verdicts []checker.Verdict
	Extended *parallel.History // the history to which they refer
}

// disputeOf returns a failure if the checkers disagree on a key of the run. Nothing else in the run can explain that,
// so no known failure may hide it.
func disputeOf(run checker.Verdict) signature.Failures {
	for _, v := range run.Parts {
		if v.Kind == CheckersDisagree && len(v.Parts) == 0 {
			s := signature.Signature{Property: v.Property, Symptom: signature.Undecided}
			return signature.Failures{{Signature: s, Reason: v.Reason, Secondary: true}}
		}
	}
	return nil
}

// ViolatedRule returns the violated invariant of a simulation.
func (t Record) ViolatedRule() signature.BrokenRule {
	if t.BrokenAt == 0 {
		return signature.BrokenRule{Name: t.BrokenRule, Message: t.BrokenMessage, Reason: t.BrokenMessage}
	}
	return signature.NewBrokenRule(t.BrokenRule, t.BrokenMessage, time.Duration(t.BrokenAt))
}
