package simrunner

import (
	"context"
	"fmt"
	"slices"

	"senkei/checker"
	"senkei/harness/record/signature"
	"senkei/internal/run/experiment"
)

// countCrossChecks keeps the runs that were to check r, and adds their failures to r.Result. r must have been kept.
//
// If only one of those runs is invalid, r takes its directory and its result, so that the verdict, the report and the
// commands that follow are all about the violation.
func (s *Runner) countCrossChecks(ctx context.Context, r *experiment.Run) error {
	if len(r.CrossChecks) == 0 {
		return nil
	}
	checked := *r
	runs := append([]*experiment.Run{&checked}, r.CrossChecks...)
	r.CrossChecks = nil
	for _, check := range runs[1:] {
		check.Spec.Test.Name += "-cross-check" // for the name of its directory
		if err := s.moveToStore(check); err != nil {
			return err
		}
		if err := s.conclude(ctx, check); err != nil {
			return err
		}
	}

	isInvalid := func(run *experiment.Run) bool { return run.Result.Checks.Status == checker.Invalid }
	gravest := runs[max(0, slices.IndexFunc(runs, isInvalid))]
	var further signature.Failures
	for _, other := range runs {
		for _, f := range other.Result.Failures.Beyond(slices.Concat(gravest.Result.Failures, further)) {
			text := fmt.Sprintf("Another run of the same cross-check has the failure %q. Report: %s", f.Signature, other.Dir.Report())
			if err := gravest.AddDoubt(text); err != nil {
				return err
			}
			f.Reason = text
			further = append(further, f)
		}
	}
	if err := s.recheck(ctx, gravest); err != nil {
		return err
	}

	r.Dir, r.Result, r.Doubts = gravest.Dir, gravest.Result, gravest.Doubts
	r.Result.Failures = slices.Concat(r.Result.Failures, further)
	return r.Dir.MarkLatest(s.ResultsDir)
}
