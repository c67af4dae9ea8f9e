package replay

import (
	"context"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/internal/replay/recording"
	"senkei/internal/run/experiment"
	"senkei/internal/sim/simulation"
	"senkei/nemesis"
	"senkei/workloads"
)

// OpenPlan is like [Open], for the recording of a failed plan. The caller has read the plan, and has chosen the nodes
// that run it. Only [Session.CheckFix] applies to such a session. o needs only its Version and Aside.
func OpenPlan(
	r *recording.Recording, failed simulation.Failure, w workloads.Workload, nodes simulation.Options, o Options,
) *Session {
	spec := experiment.Spec{Test: harness.Test{Runtime: record.MachineSim, Seed: failed.Plan.Seed}}
	spec.Faults = nemesis.Schedule(failed.Plan.Faults)

	s := &Session{
		Recording:     r,
		Recorded:      &experiment.Run{Spec: spec, Dir: r.Dir, Digest: failed.Hash},
		Loop:          &experiment.Loop{Runner: planRunner{failed.Plan, w, nodes}},
		options:       o,
		hasUserNode:   failed.Node != "",
		hasOtherRules: failed.Plan.HasOtherRules(),
	}
	if !s.hasUserNode && failed.Bug == r.Test.Bug {
		s.bug = failed.Bug
	}
	return s
}

// planRunner is an [experiment.Runner] for one plan. The plan holds all of the input, so it takes only the seed from a
// spec. Its runs take milliseconds, and write no files.
type planRunner struct {
	plan     simulation.Plan
	workload workloads.Workload
	options  simulation.Options
}

func (p planRunner) Run(_ context.Context, spec experiment.Spec, _ experiment.Observer) (*experiment.Run, error) {
	p.plan.Seed = spec.Test.Seed
	outcome := simulation.Run(p.plan, p.workload, p.options)

	result := resultOfPlan(p.plan, outcome)
	for _, fault := range outcome.History.Faults {
		result.Fired = append(result.Fired, fault.ID)
	}
	return &experiment.Run{Spec: spec, Result: result, Digest: simulation.FormatHash(outcome.Hash)}, nil
}

func (planRunner) Keep(context.Context, *experiment.Run) error { return nil }
func (planRunner) Close() error                                { return nil }

// resultOfPlan words the outcome of a plan as the result of a run.
func resultOfPlan(p simulation.Plan, o simulation.Outcome) harness.Result {
	verdict := checker.Verdict{Summary: o.Text(), Reason: o.Text()}

	switch {
	case o.Class == simulation.ClassUnknown:
	case o.Class != "":
		verdict.Status = checker.Invalid
		return harness.Result{Checks: verdict, Failures: o.Failures()}
	case len(p.Operations) > 0 && o.Counts.OK == 0:
		verdict = checker.Verdict{Kind: checker.InsufficientCoverage, Reason: "no operation succeeded"}
	default:
		verdict.Status = checker.Valid
	}
	return harness.Result{Checks: verdict}
}
