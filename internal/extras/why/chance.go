package why

import (
	"context"

	"senkei/internal/check/diagnosis"
)

// This file tells a step that brings more failures from one that only seems to.
//
// A bisection always ends at two neighbouring steps, even if the share of failures is the same on both sides. It needs
// only one lucky pass before, and none after.

const (
	// significanceLevel is the highest probability with which chance alone may give a rise that counts.
	significanceLevel = 0.01
	// confirmationRuns is the most continuations that a step gets to show such a rise.
	confirmationRuns = 24
)

// isSignificantRise reports whether the share of failures in after is higher than that in before, and well beyond chance.
// It is Fisher's exact test, one-sided.
func isSignificantRise(before, after diagnosis.Share) bool {
	failed := before.Failed + after.Failed

	// Count the ways to spread the failures over all continuations that give after at least as many as it has.
	ways := 0.0
	for k := after.Failed; k <= min(failed, after.Runs()); k++ {
		ways += binomial(after.Runs(), k) * binomial(before.Runs(), failed-k)
	}
	return ways/binomial(before.Runs()+after.Runs(), failed) <= significanceLevel
}

// binomial returns the number of ways to choose k of n.
func binomial(n, k int) float64 {
	ways := 1.0
	for i := range k {
		ways *= float64(n-i) / float64(i+1)
	}
	return ways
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
