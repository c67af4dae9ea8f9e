package search

import (
	"context"
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/harness"
	"senkei/internal/check/signature"
)

// The runs of a cross-check are runs of the store too, and may fail in a way of their own: real processes that were to
// repeat an exit may lose a write instead. This file counts such a run together with the run that it was to check.

// addCrossCheck takes over a run that was played to check r. It discards the run unless it shows a further failure.
// The class of fault does not count, because a cross-check turns power cuts into kills.
func (r *Run) addCrossCheck(check *Run) {
	if len(check.Result.Failures.Beyond(r.AllFailures())) == 0 {
		check.discard()
		return
	}
	r.crossChecks = append(r.crossChecks, check)
}

// AllFailures returns the failures of r, and the further ones of the runs that were played to check it.
func (r *Run) AllFailures() signature.Failures {
	all := slices.Clone(r.Result.Failures)
	for _, check := range r.crossChecks {
		all = all.With(check.Result.Failures.Beyond(all)...)
	}
	return all
}

// dropSimulatedCrossChecks forgets the simulated runs that were to check r, once the simulation itself is in doubt.
func (r *Run) dropSimulatedCrossChecks() {
	r.crossChecks = slices.DeleteFunc(r.crossChecks, func(check *Run) bool { return check.Test.Runtime == harness.Virtual })
}

// keepIfCrossCheckFailed keeps r if its cross-checks have further failures, so that r.Result has them too. One run for
// each such failure is enough for the verdict, and bounds the disk space.
func (s *Search) keepIfCrossCheckFailed(ctx context.Context, r *Run, review bool) error {
	isFirst := false
	for _, f := range r.AllFailures()[len(r.Result.Failures):] {
		_, wasSeen := s.crossCheckFailures.LoadOrStore(f.Signature, true)
		isFirst = isFirst || !wasSeen
	}
	if !isFirst {
		return nil
	}
	return s.keep(ctx, r, review)
}

// countCrossChecks keeps the runs that were to check r, and adds their failures to r.Result. r must have been kept.
//
// If only one of those runs is invalid, r takes its directory and its result, so that the verdict, the report and the
// commands that follow are all about the violation.
func (s *Search) countCrossChecks(ctx context.Context, r *Run) error {
	if len(r.crossChecks) == 0 {
		return nil
	}
	checked := *r
	runs := append([]*Run{&checked}, r.crossChecks...)
	r.crossChecks = nil
	for _, check := range runs[1:] {
		check.Test.Name += "-cross-check" // for the name of its directory
		if err := s.keep(ctx, check, false); err != nil {
			return err
		}
	}

	isInvalid := func(run *Run) bool { return run.Result.Checks.Status == checker.Invalid }
	gravest := runs[max(0, slices.IndexFunc(runs, isInvalid))]
	var further signature.Failures
	for _, other := range runs {
		for _, f := range other.Result.Failures.Beyond(slices.Concat(gravest.Result.Failures, further)) {
			text := fmt.Sprintf("Another run of the same cross-check has the failure %q. Report: %s", f.Signature, other.Dir.Report())
			if err := gravest.note(finding{text: text, isDoubt: true}); err != nil {
				return err
			}
			f.Reason = text
			further = append(further, f)
		}
	}
	if err := s.rejudge(ctx, gravest); err != nil {
		return err
	}

	r.Dir, r.Result, r.Doubts = gravest.Dir, gravest.Result, gravest.Doubts
	r.Result.Failures = slices.Concat(r.Result.Failures, further)
	return r.Dir.MarkLatest(s.Store)
}
