package nodesweep

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/checker"
	"senkei/internal/sim/simulation"
	"senkei/nemesis"
)

// This file turns a failed seed into a report for the user: Sweep.Shrink reduces the plan, and Explain describes
// the result.

// shrinkRuns bounds the number of runs spent on shrinking a failed plan.
const shrinkRuns = 400

// Limits for shrinking a plan that crashed a node.
const (
	crashShrinkRuns = 60 // runs to spend on shrinking
	shortPlanSteps  = 12 // a plan with at most this many operations and faults is short enough
)

// planSentencesMax limits how many sentences a failure report spends on listing the plan's operations and
// faults. A plan that was not fully shrunk could need many more.
const planSentencesMax = 20

// Shrink searches for a smaller plan that fails like f. A nondeterministic failure is not shrunk.
func (s *Sweep) Shrink(ctx context.Context, f *Failure) simulation.Shrunk {
	if f.Difference != nil {
		return simulation.Shrunk{Plan: f.Plan, Outcome: f.Outcome}
	}
	o := s.Options
	o.ShrinkRuns = shrinkRuns
	plan := f.Plan
	if f.hasCrashed() {
		// Limit the effort spent on shrinking a crash. Each run that crashes requires a new process for the
		// node. Besides, the node's own error message is a better clue than a small plan.
		plan, o.ShrinkRuns = truncatePlan(plan, f.Outcome.Finding.At+time.Millisecond), crashShrinkRuns
		if len(plan.Operations)+len(plan.Faults) <= shortPlanSteps || f.Class() == "flood" {
			o.ShrinkRuns = 1
		}
	}
	shrunk, again := simulation.Shrink(ctx, plan, s.Workload, o)
	if !again { // the failure did not repeat; it may depend on the host
		return simulation.Shrunk{Plan: f.Plan, Outcome: f.Outcome, Runs: shrunk.Runs}
	}
	return shrunk
}

// hasCrashed reports whether a node crashed, hung, flooded the network, or violated the protocol by which it
// talks to Senkei.
func (f Failure) hasCrashed() bool { return f.Outcome.Class == "panic" || f.Outcome.Class == "flood" }

// truncatePlan returns the part of p that starts before end.
func truncatePlan(p simulation.Plan, end time.Duration) simulation.Plan {
	if end >= p.Safety {
		return p
	}
	p.Safety, p.Final = end, nil
	p.Operations = slices.DeleteFunc(slices.Clone(p.Operations), func(op simulation.Operation) bool {
		return op.At >= end
	})
	p.Faults = slices.DeleteFunc(slices.Clone(p.Faults), func(s nemesis.Step) bool { return s.At >= end })
	return p
}

// Explain returns a report for the user. The report describes the failure f, followed by the steps of the shrunk
// plan. s is the result of Sweep.Shrink for f.
func Explain(f *Failure, s simulation.Shrunk) string {
	var b strings.Builder
	switch {
	case f.Err != nil:
		return f.Err.Error() + "\n"
	case f.Difference != nil:
		fmt.Fprintf(&b, "seed %d: the node is not deterministic. Two runs were the same up to %s\n",
			f.Seed, f.Difference)
		fmt.Fprintln(&b, "A clock, a global variable, a goroutine, shared randomness or map order may be the cause.")
		return b.String()
	}
	fmt.Fprintf(&b, "seed %d: %s\n", f.Seed, headline(s.Outcome))
	for i, sentence := range s.Outcome.Verdict.Because() {
		inHeadline := i == 0 && s.Outcome.Finding == nil
		if s.Outcome.Verdict.Status == checker.Invalid && !inHeadline {
			fmt.Fprintf(&b, "  %s\n", sentence)
		}
	}
	if s.Stopped == "" {
		fmt.Fprintln(&b, "The smallest run that was found to fail like this:")
	} else {
		fmt.Fprintf(&b, "%s\nA run that fails like this:\n", s.Caveat())
	}
	story := simulation.Story(s.Plan)
	for i, sentence := range story {
		if i == planSentencesMax && len(story) > planSentencesMax+1 {
			fmt.Fprintf(&b, "  And %d more.\n", len(story)-i)
			break
		}
		fmt.Fprintf(&b, "  %s\n", sentence)
	}
	return b.String()
}

// headline describes the failure in one sentence.
func headline(o simulation.Outcome) string {
	if o.Finding != nil && o.Class != "panic" {
		return o.Finding.String()
	}
	return o.Text()
}
