package experiment

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"senkei/harness/record"
)

// This file ends a run that overstays the budget of its loop.
//
// Ending every run at the deadline would leave the last runs of each hunt undecided, and so the hunt too. But waiting
// for every run lets one seed defeat the budget: a node that spins or recovers slowly can take a hundred times as long
// as usual. So a run is ended once the deadline has passed, and it has also taken much longer than a run should.
//
// Say that the budget is 60 s, and runs take 1 s. One that begins at 59 s may last until 89 s. One that began at 10 s,
// and still goes on at 60 s, is ended then.

const (
	// A simulated run may always take patienceMin, and patienceFactor times as long as the loop's average try.
	patienceMin    = 30 * time.Second
	patienceFactor = 10

	// livePatience is what a run on real nodes gets beyond its own phases. It exceeds the harness's timeouts for
	// starting and healing, because those may end in a verdict, such as that the store never recovers.
	livePatience = 10 * time.Minute
)

// errOverstayed is the cause of a context that [Limit] has ended.
var errOverstayed = errors.New("the run exceeded the budget")

// allowance is what a loop grants to each run. It travels in the context, because one try of a policy may consist of
// several runs.
type allowance struct {
	deadline time.Time
	patience time.Duration
}

type allowanceKey struct{}

// Limit returns a context that ends when a run of spec, which begins now, overstays the budget of its loop. Outside a
// loop with a deadline, it ends only with ctx.
//
// A runner uses it for the run itself, and not for judging: a violation that has been recorded must be found.
func Limit(ctx context.Context, spec Spec) (context.Context, context.CancelFunc) {
	granted, ok := ctx.Value(allowanceKey{}).(allowance)
	if !ok {
		return context.WithCancel(ctx)
	}

	patience := granted.patience
	if !spec.IsSimulated() {
		patience = time.Duration(spec.Test.Time+2*spec.Test.Recover) + livePatience
	}

	cutoff := time.Now().Add(patience)
	if cutoff.Before(granted.deadline) {
		cutoff = granted.deadline
	}
	return context.WithDeadlineCause(ctx, cutoff, errOverstayed)
}

// IsOverstayed reports whether a context from [Limit] has ended because of the budget.
func IsOverstayed(limited context.Context) bool {
	return errors.Is(context.Cause(limited), errOverstayed)
}

// TimedOut reports whether the budget has ended the run.
func (r *Run) TimedOut() bool { return r.overstay != "" }

// MarkOverstayed records that the budget has ended r. It must precede the verdict. busiest describes the node that used
// the most CPU time, and is empty if the runtime does not tell.
func (r *Run) MarkOverstayed(busiest string) {
	t := r.Spec.Test
	r.overstay = fmt.Sprintf("seed %d exceeded the budget, and was ended after %v", t.Seed,
		time.Since(t.Started).Round(time.Second))
	if busiest != "" {
		r.overstay += "; its busiest node was " + busiest
	}
	r.SetResult(r.Result)

	// An interruption that is a run's only problem is harmless. With a second one, "senkei check" too finds the run
	// undecided. The verdict above stands even if the run was ended before it wrote its test.
	_ = r.EditTest(func(t *record.Record) {
		if !t.Interrupted {
			t.Interrupted = true
			t.Problems = append(t.Problems, "the run was interrupted")
		}
		t.Problems = slices.Insert(t.Problems, 0, r.overstay)
	})
}
