package trial

import (
	"context"
	"fmt"
	"strings"

	"senkei/checker"
	"senkei/harness/simulation"
)

// shrinkRuns bounds how often a plan that fails is run to make it smaller.
const shrinkRuns = 400

// storyMax is how much of a run is told, in sentences. One is longer where the time to make it smaller was short.
const storyMax = 20

// Shrink looks for a smaller plan that fails like this one. One that is not deterministic has none.
func (t *Trial) Shrink(ctx context.Context, f *Failed) simulation.Shrunk {
	if f.Difference != nil {
		return simulation.Shrunk{Plan: f.Plan, Outcome: f.Outcome}
	}
	o := t.Options
	o.ShrinkRuns = shrinkRuns
	shrunk, again := simulation.Shrink(ctx, f.Plan, t.Workload, o)
	if !again { // a program may also fail because of what happens on the machine
		return simulation.Shrunk{Plan: f.Plan, Outcome: f.Outcome, Runs: shrunk.Runs}
	}
	return shrunk
}

// Tell describes a seed's failure, and the smallest run found that fails in the same way.
func Tell(f *Failed, s simulation.Shrunk) string {
	var b strings.Builder
	switch {
	case f.Err != nil:
		return f.Err.Error() + "\n"
	case f.Difference != nil:
		fmt.Fprintf(&b, "seed %d: the node is not deterministic. Two runs were the same up to %s\n", f.Seed, f.Difference)
		fmt.Fprintln(&b, "A clock, a global variable, a goroutine, shared randomness or the order of a map may be why.")
		return b.String()
	}
	fmt.Fprintf(&b, "seed %d: %s\n", f.Seed, headline(s.Outcome))
	for i, sentence := range s.Outcome.Verdict.Because() {
		if s.Outcome.Verdict.Status == checker.Invalid && (i > 0 || s.Outcome.Finding != nil) {
			fmt.Fprintf(&b, "  %s\n", sentence)
		}
	}
	fmt.Fprintln(&b, "The smallest run that was found to fail like this:")
	story := simulation.Story(s.Plan)
	for i, sentence := range story {
		if i == storyMax && len(story) > storyMax+1 {
			fmt.Fprintf(&b, "  And %d more.\n", len(story)-i)
			break
		}
		fmt.Fprintf(&b, "  %s\n", sentence)
	}
	return b.String()
}

// headline says in one sentence what is wrong.
func headline(o simulation.Outcome) string {
	if o.Finding != nil && o.Class != "panic" {
		return o.Finding.String()
	}
	return o.Text()
}
