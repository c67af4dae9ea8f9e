package pipeline

import (
	"context"
	"slices"
	"strings"

	"senkei/checker"
	"senkei/checker/parallel"
	"senkei/checker/specs"
	"senkei/history"
)

// This file qualifies a verdict by the parts of the file that took no part in it.

// doubtIfKeyIgnored turns a violation into Unknown if the history has no keys, and an ignored field may hold them.
// Correct objects that are judged as one nearly always show a violation.
func (in *Input) doubtIfKeyIgnored(v checker.Verdict) checker.Verdict {
	i := slices.IndexFunc(in.Account.Ignored, func(part history.Ignored) bool { return part.MayBeKey })
	if i < 0 || v.Status != checker.Invalid || !slices.Equal(in.Ops.Keys(), []string{""}) {
		return v
	}
	return checker.Verdict{
		Property: v.Property,
		Summary:  checker.SummaryUnknown,
		Reason: "there is a violation if all operations are on one object, but " + in.Account.Ignored[i].What +
			" may name several",
	}
}

// DoubtAboutViolations returns the reason why no violation in the input stands, or "" if there is none.
func (in *Input) DoubtAboutViolations() string {
	if in.Account.MayLackEarlierEvents() {
		return unprovedViolation
	}
	for _, part := range in.Account.Ignored {
		if part.MayBeUpdate {
			return "there is a violation, but " + part.Brief() + " may explain it. " + strings.TrimSuffix(part.Remedy, ".")
		}
	}
	return ""
}

// reportRevisions lists the history's revisions as ignored if the model does not judge them.
func (p plan) reportRevisions(ctx context.Context, r *Result) {
	isJudged := p.spec.ID == specs.VersionedRegister.ID || p.spec.ID == specs.WatchedRegister.ID
	if r.revisions == 0 || isJudged || p.Property != nil || slices.Contains(p.Read.Ignore, "revision") {
		return
	}
	part := history.Ignored{What: "the revisions", Count: r.revisions}
	if r.Verdict.Status == checker.Valid && p.mayViolateRevisions(ctx, r.Input) {
		part.Decisive = true
		part.Remedy = "If each is the revision of its key's last change, pass --model " + specs.VersionedRegister.ID + "."
		r.Notes = append(slices.Clip(r.Notes), part.String())
	}
	r.Account.Ignored = append(slices.Clip(r.Account.Ignored), part)
}

// mayViolateRevisions reports whether the model versioned-register fits the history, and a short check does not find
// the history valid by it.
func (p plan) mayViolateRevisions(ctx context.Context, in *Input) bool {
	p.spec = specs.VersionedRegister
	p.Limits.Algorithm = ""
	property, err := p.propertyOf(in)
	if err != nil {
		return false
	}
	ctx, stop := parallel.WithTimeShare(parallel.WithoutGauge(ctx), 25)
	defer stop()
	ctx, release := parallel.GuardMemory(ctx, p.Limits)
	defer release()
	for _, ops := range in.Ops.ByKey() {
		if ctx.Err() != nil {
			return true
		}
		if !p.spec.Supports(history.History{Ops: ops}) {
			return false
		}
	}
	return in.Ops.Check(ctx, property, p.Limits).Status != checker.Valid
}
