package replaycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/simcmd"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/cmd/senkei/internal/verdicttext"
	"senkei/harness"
	"senkei/harness/record/rundir"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/textfmt"
	"senkei/internal/campaign"
	"senkei/internal/replay"
	"senkei/internal/replay/recording"
	"senkei/internal/run/binaries"
	"senkei/internal/run/usage"
	"senkei/internal/sim"
	"senkei/internal/sim/catalogue"
	"senkei/internal/sim/simulation"
	"senkei/internal/sweep"
	"senkei/node/bugs"
	"senkei/workloads"
)

// This file replays and shrinks a "plan": the settings, the operations and the faults of a simulation of state
// machines. The plan comes from a seed, a known bug, or the failure.json of a failed run.

// withPlan loads the plan of run, and passes it to use. If this binary lacks the plan's bug, another one runs cmd.
func (f *replayFlags) withPlan(
	cmd *cobra.Command, run *recording.Recording, use func(*cobra.Command, simulation.Failure, workloads.Workload) error,
) error {
	given, w, err := f.loadFailure(run)
	if err != nil {
		return err
	}
	if !binaries.ActivateBug(given.Bug) {
		return cli.RerunWithBug(cmd, given.Bug, cmd.Flags().Args()...)
	}
	defer f.UserNode.Close()
	f.planName = run.Name()
	if run.Test.Runtime != "" {
		f.planRun = run.Name()
	}
	if run.Dir != "" {
		terminal.PrintLine(cmd.ErrOrStderr(), "Store: %s", cmp.Or(given.Node, "the reference store of this senkei"))
	}
	return use(cmd, given, w)
}

// loadFailure returns the plan of run, and its workload. The plan of a seed has no recorded outcome.
func (f *replayFlags) loadFailure(run *recording.Recording) (simulation.Failure, workloads.Workload, error) {
	what := run.Plan
	profile, w, err := f.Resolve()
	if err != nil {
		return simulation.Failure{}, w, err
	}
	if seed, err := strconv.ParseUint(what, 10, 63); err == nil {
		p, err := simulation.MakePlan(seed, profile, w)
		return simulation.Failure{
			Plan: p, Bug: f.Bug, Node: f.UserNode.Command,
			Replay: f.WithNodeFlags(sweep.ReplayCommand(what, f.Simulation)).String(),
		}, w, err
	}
	failure, err := readPlan(run)
	if err != nil {
		return failure, w, err
	}
	f.planBug = failure.Bug
	if f.Bug != "" {
		failure.Bug = f.Bug
	}
	failure.Replay = f.WithNodeFlags(sweep.ReplayCommand(what, campaign.Simulation{Bug: f.Bug, Blind: f.Blind})).String()
	if f.UserNode.Command == "" {
		if failure.Node, err = run.NodeCommand(failure.Node); err != nil {
			return failure, w, err
		}
	}
	if err := f.UserNode.AdoptCommand(&failure); err != nil {
		return failure, w, err
	}
	if f.RuleClasses == 0 { // without --rules, check the rules that the file names
		f.Blind, f.RuleClasses = f.Blind || failure.Blind, failure.Rules
	}
	w, err = usage.FindWorkload(failure.Plan.Workload)
	return failure, w, err
}

// readPlan reads the plan of run from its file, or else takes that of the known bug that run names.
func readPlan(run *recording.Recording) (simulation.Failure, error) {
	if run.Dir != "" {
		return usage.ReadFile(run.Plan, "a failure.json or a seed", simulation.ReadFailure)
	}
	bug, err := bugs.Get(run.Plan)
	if err != nil {
		return simulation.Failure{}, err
	}
	failure, err := catalogue.Directed(bug)
	if failure == nil {
		return simulation.Failure{}, cmp.Or(err, usage.Errorf("the bug %s has no plan that shows it", bug.Name))
	}
	failure.Bug = bug.Name
	return *failure, nil
}

func (f *replayFlags) replayPlan(cmd *cobra.Command, given simulation.Failure, w workloads.Workload) error {
	f.UserNode.ForwardStderr(cmd.ErrOrStderr())
	r := sweep.RunTraced(given.Plan, w, f.Options())
	hasSameRules := f.Blind == given.Blind && f.RuleClasses == given.Rules
	hasMissed := sweep.MissesFailure(given, r.Outcome)
	if hasMissed && hasSameRules {
		printMissedFailure(f.out, given, r.Outcome)
	} else {
		printReplayComparison(f.out, given, r.Outcome)
	}

	dir, err := harness.NewDir(f.ResultsDir, "sim-"+given.Plan.Workload, time.Now())
	if err != nil {
		return err
	}
	r.Record.Test.Name = "sim-" + given.Plan.Workload
	r.Record.Test.Bug = given.Bug
	r.Record.Test.Version = cli.Version
	r.Record.Test.Replay, r.Record.Test.System = given.Replay, cmp.Or(given.Node, r.Record.Test.System)
	if err := r.Record.Write(dir); err != nil {
		return err
	}
	name := recording.FailureFile
	if r.Outcome.Class == "" {
		name = recording.PlanFile
	}
	failure := f.newFailure(given, given.Plan, r.Outcome)
	failure.Replay = given.Replay
	if err := rundir.WriteJSON(filepath.Join(string(dir), name), failure); err != nil {
		return err
	}

	hasSameBug := given.Bug != "" && given.Bug == f.planBug && given.Node == ""
	hasMissedBug := hasMissed && hasSameRules && hasSameBug
	hasOtherRules := given.Plan.HasOtherRules()
	switch {
	case hasMissedBug:
		err = recordMissedBug(dir, given.Bug, &given.Plan)
	case hasMissed && hasOtherRules:
		err = recordOtherRules(dir, f.planName)
	}
	if err != nil {
		return err
	}

	result, err := cli.CheckAfterRun(cmd, dir, f.Limits)
	if err != nil {
		return err
	}
	if hasMissed && !hasMissedBug && !hasOtherRules {
		result.Notes = append(result.Notes, provesNothing(cmd, f.planRun))
	}
	return f.printResult(cmd, result)
}

// withPlanSession is withSession for a failed plan.
func (f *replayFlags) withPlanSession(
	cmd *cobra.Command, run *recording.Recording, use func(*cobra.Command, *replay.Session) error,
) error {
	return f.withPlan(cmd, run, func(_ *cobra.Command, given simulation.Failure, w workloads.Workload) error {
		if f.planRun == "" || run.Target().IsZero() {
			return usage.Errorf("--seeds needs the directory of a failed run; `%s` records one if the plan fails",
				cmdline.Senkei("replay", run.Name()))
		}

		options := replay.Options{Aside: func(line string) { terminal.PrintLine(cmd.ErrOrStderr(), "%s", line) }}
		options.Version = cli.Version
		return use(cmd, replay.OpenPlan(run, given, w, f.Options(), options))
	})
}

// newFailure returns the record of a plan that ran on the nodes of given.
func (f *replayFlags) newFailure(given simulation.Failure, p simulation.Plan, o simulation.Outcome) simulation.Failure {
	failure := simulation.NewFailure(p, o, given.Bug, cli.Version)
	failure.Blind = f.Blind
	failure.Rules = f.RuleClasses
	failure.Node = given.Node
	return failure
}

// printMissedFailure says that a plan ran differently, and without its recorded failure.
func printMissedFailure(out io.Writer, given simulation.Failure, o simulation.Outcome) {
	terminal.PrintLine(out, "The plan no longer runs as it was recorded (hash %s, recorded was %s), because the node or Senkei "+
		"has changed. It did not show its failure, %s, but that proves no fix.",
		simulation.FormatHash(o.Hash), given.Hash, verdicttext.RuleOf(given.Class))
}

// printReplayComparison prints whether the replay matches the recorded outcome.
func printReplayComparison(out io.Writer, given simulation.Failure, o simulation.Outcome) {
	now := simulation.FormatHash(o.Hash)
	then, found := cmp.Or(verdicttext.RuleOf(given.Class), "no finding"), cmp.Or(verdicttext.RuleOf(o.Class), "no finding")
	if rule, _ := sim.FindRule(o.Class); rule.Succeeds(given.Class) {
		then = found
	}
	switch {
	case given.Hash == "":
	case given.Hash == now && then == found:
		fmt.Fprintf(out, "The run repeated exactly: %s, hash %s\n", found, now)
	case then == found:
		fmt.Fprintf(out, "The result is the same as recorded: %s\n", found)
	case given.Hash == now:
		fmt.Fprintf(out, "The run repeated exactly (hash %s), but was checked against other rules. Recorded: %s. Now: %s\n",
			now, then, found)
	default:
		fmt.Fprintf(out, "The result differs. Recorded: %s with hash %s, by %s on %s. Now: %s with hash %s\n",
			then, given.Hash, cmp.Or(given.Version, "an unknown version"), given.Go, found, now)
	}
}

// shrinkPlan minimizes a failed simulation: it searches for a smaller plan that still fails in the same way. It
// saves the smaller plan in a run directory, and prints its steps.
func (f *replayFlags) shrinkPlan(cmd *cobra.Command, given simulation.Failure, w workloads.Workload) error {
	ctx, cancel := context.WithTimeout(cmd.Context(), f.within)
	defer cancel()
	began := time.Now()
	options := f.Options()
	options.ShrinkRuns = f.ShrinkRuns
	stop := simcmd.ShowShrinking(ctx, cmd.ErrOrStderr(), &options)
	small, fails := simulation.Shrink(ctx, given.Plan, w, options)
	stop()
	out := cmd.OutOrStdout()
	if !fails && given.Class != "" {
		return usage.Errorf("this plan no longer runs as it was recorded, so there is nothing to shrink; that proves no fix")
	}
	if !fails {
		return usage.Wrap(errors.New("this plan does not fail, so there is nothing to shrink"))
	}
	f.Profile = given.Plan.Profile
	f.Bug = given.Bug
	dir, err := f.Config().Save(cmd.Context(), f.Config().RunName(given.Plan.Seed)+"-shrunk", small.Plan, w)
	if err != nil {
		return err
	}
	if f.json {
		failure := f.newFailure(given, small.Plan, small.Outcome)
		return rundir.EncodeJSON(terminal.AsCode(out), sweep.Shrunk{
			Failure: failure, Text: small.Outcome.Text(), Dir: string(dir), Runs: small.Runs, Stopped: small.Stopped,
			Signature: small.Outcome.Failures().First(), Others: small.Others,
		})
	}
	f.MarkLatest(cmd, dir)
	fmt.Fprintf(out, "%s: from %s and %s to %d and %d, in %s and %.1f s\n",
		verdicttext.RuleOf(small.Outcome.Class),
		textfmt.Count(len(given.Plan.Operations), "operation"), textfmt.Count(len(given.Plan.Faults), "fault"),
		len(small.Plan.Operations), len(small.Plan.Faults), textfmt.Count(small.Runs, "run"),
		time.Since(began).Seconds())
	simcmd.PrintOtherFailures(out, small.Others)
	if small.Stopped != "" {
		terminal.PrintLine(out, "%s", small.Caveat())
		terminal.PrintLine(terminal.AsCode(out), "Continue:  %s", cmdline.Senkei("shrink", filepath.Join(string(dir), recording.FailureFile)))
	}
	for _, s := range simulation.Story(small.Plan) {
		fmt.Fprintf(out, "  %s\n", s)
	}

	result, err := cli.CheckAfterRun(cmd, dir, f.Limits)
	if err != nil {
		return err
	}
	return cli.PrintResult(cmd, result, false)
}
