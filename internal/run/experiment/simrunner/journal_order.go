package simrunner

import (
	"context"
	"math"
	"slices"
	"time"

	"senkei/harness"
	"senkei/harness/cluster/diskloss"
	"senkei/harness/record"
	"senkei/harness/record/signature"
	"senkei/internal/gosim/trace"
	"senkei/internal/run/experiment"
)

// This file finds out whether a failure needs a power cut that broke a journal's order.
//
// Repeating the seed on a disk with a journal would not tell: any repaired cut changes the course of the run, so that a
// rare failure with another cause vanishes too. Instead, the run branches just after the cut, in pairs of continuations
// that differ only in the order of that cut. The cut explains a failure that comes back in each pair without the order,
// and never with it.

const (
	orderTrialCuts  = 2 // the latest cuts before the failure that are tried
	orderTrialPairs = 2
	// cutSettleTime lets a cut draw its damage before the run branches.
	cutSettleTime = time.Millisecond
)

// tryJournalOrder records an experiment in r and judges r again, if a power cut before its failure broke a journal's
// order. It does nothing if r has had its trial.
func (s *Runner) tryJournalOrder(ctx context.Context, r *experiment.Run) error {
	if r.Result.Facts == nil {
		return nil
	}

	// A mark that rests on the losses alone needs a trial in any case, if only to withdraw it.
	cuts := suspectCuts(r.Result.Facts.PowerCuts)
	needsTrial := func(f signature.Failure) bool {
		return f.Signature.Fault == signature.UnorderedPowerCut || len(cuts) > 0 && f.Signature.MayNeedBrokenOrder()
	}
	if !slices.ContainsFunc(r.Result.Failures, needsTrial) {
		return nil
	}
	if ended, err := r.Dir.ReadTest(); err != nil || ended.OrderTrial != nil {
		return err
	}

	planned := r.Spec
	if window := r.Result.Facts.Window; window != nil {
		planned = planned.EndingAt(window.To + experiment.TailTime)
	}

	var trial record.OrderTrial
	for _, cut := range cuts {
		explained, err := s.explainedBy(ctx, r, planned, cut)
		if err != nil {
			return err
		}
		trial = record.OrderTrial{Cut: harness.Duration(cut[0].At), Explained: explained}
		if len(explained) > 0 {
			break
		}
	}

	if err := r.EditTest(func(t *record.Record) { t.OrderTrial = &trial }); err != nil {
		return err
	}
	return s.check(ctx, r)
}

// suspectCuts returns the cuts to try, the latest first. Each entry holds the nodes that lost power at one moment.
func suspectCuts(cuts []diskloss.Cut) (suspects [][]diskloss.Cut) {
	for len(cuts) > 0 && len(suspects) < orderTrialCuts {
		at := cuts[len(cuts)-1].At
		first := slices.IndexFunc(cuts, func(c diskloss.Cut) bool { return c.At == at })
		if isSuspect(cuts[first:]) {
			suspects = append(suspects, cuts[first:])
		}
		cuts = cuts[:first]
	}
	return suspects
}

// isSuspect reports whether a cut is worth a trial. A minor loss makes it so only if there is no other.
func isSuspect(cut []diskloss.Cut) bool {
	isMinor := diskloss.Classify(cut) == diskloss.Minor
	return hasLoss(cut, func(l diskloss.Loss) bool { return l.BreaksOrder() && (isMinor || !l.IsMinor()) })
}

func hasLoss(cut []diskloss.Cut, matches func(diskloss.Loss) bool) bool {
	return slices.ContainsFunc(cut, func(c diskloss.Cut) bool { return slices.ContainsFunc(c.Losses, matches) })
}

// explainedBy returns those failures of r that need the broken order of a cut.
func (s *Runner) explainedBy(
	ctx context.Context, r *experiment.Run, planned experiment.Spec, cut []diskloss.Cut,
) (explained []signature.Signature, _ error) {
	failures := r.Result.Failures

	// A journal undoes a change that has overtaken a lost one. That also cures a store that mishandles this change
	// alone, such as a torn append. So the trial of such a cut can refute a mark, but not add one.
	mayAddMarks := !hasLoss(cut, func(l diskloss.Loss) bool { return l.OvertakenBy != "" })
	for _, f := range failures {
		if mayAddMarks || f.Signature.Fault == signature.UnorderedPowerCut {
			explained = append(explained, f.Signature)
		}
	}
	isNew := func(f signature.Failure) bool { return f.Signature.IsViolation() && !failures.HasSymptom(f.Signature) }

	at := cut[0].At
	for pair := uint64(1); pair <= orderTrialPairs && len(explained) > 0; pair++ {
		unordered := trace.Probe{BranchAfter: math.MaxInt64, BranchAt: at + cutSettleTime, Salt: pair}
		ordered := unordered
		ordered.JournalFrom = at

		// The ordered continuation comes first, because it alone settles a failure that real disks allow.
		found, err := s.branchAsCrossCheck(ctx, r, planned.WithProbe(ordered))
		if err != nil || slices.ContainsFunc(found, isNew) {
			return nil, err
		}
		if explained = slices.DeleteFunc(explained, found.HasSymptom); len(explained) == 0 {
			break
		}

		if found, err = s.branchAsCrossCheck(ctx, r, planned.WithProbe(unordered)); err != nil {
			return nil, err
		}
		explained = slices.DeleteFunc(explained, func(s signature.Signature) bool { return !found.HasSymptom(s) })
	}
	return explained, nil
}

// branchAsCrossCheck plays a continuation of r, and returns its failures. Those that r lacks count with r.
func (s *Runner) branchAsCrossCheck(ctx context.Context, r *experiment.Run, spec experiment.Spec) (signature.Failures, error) {
	branch, err := s.simulate(ctx, spec)
	if err != nil {
		return nil, err
	}

	err = branch.AddDoubt("This run branched off another one at random, so a replay runs differently.")
	r.AddCrossCheck(branch)
	return branch.Result.Failures, err
}
