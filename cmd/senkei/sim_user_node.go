package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"syscall"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/harness/simulation"
	"senkei/harness/simulation/trial"
	"senkei/internal/base/cmdline"
	"senkei/internal/check/tally"
	"senkei/internal/extras/sweep"
	"senkei/internal/run/usage"
	"senkei/machine"
	"senkei/machine/program"
)

// This file implements "senkei sim --node", which simulates a user's node program in place of the reference
// node. Package program starts the program and talks to it, and package sweep runs the seeds. "senkei replay"
// and "senkei shrink" also use userNodeFlags.

// userNodeFlags select a user's program to run in place of the reference node.
type userNodeFlags struct {
	command string
	nodes   int
	host    *program.Host // nil if no node program was given
}

func (u *userNodeFlags) flags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&u.command, "node", "",
		"run nodes of your own: `COMMAND` starts a program that reads events and answers them")
	flags.IntVar(&u.nodes, "nodes", 0, "how many nodes of your own there are; 0 leaves it to the profile")
}

// adaptProfile adapts the simulation profile p to the user's node program. It also creates u.host, which runs
// that program. If --node was not given, it returns p unchanged.
func (u *userNodeFlags) adaptProfile(p simulation.Profile) (simulation.Profile, error) {
	if err := usage.CheckRange("--nodes", u.nodes, 0, 15); err != nil {
		return p, err
	}
	if u.command == "" {
		if u.nodes > 0 {
			return p, usage.Errorf("--nodes is for nodes of your own: choose them with --node")
		}
		return p, nil
	}
	if u.host == nil {
		host, err := program.New(u.command)
		if err != nil {
			return p, usage.Errorf("--node %q: %w", u.command, err)
		}
		u.host = host
	}
	return p.ForOwn(u.nodes), nil
}

// adoptCommand chooses the node program with which to replay the failure f. It uses the --node flag if that
// was given, and otherwise the program recorded in f. It stores the program's command line in both u.command
// and f.Node.
func (u *userNodeFlags) adoptCommand(f *simulation.Failure) error {
	u.command = cmp.Or(u.command, f.Node)
	f.Node = u.command
	_, err := u.adaptProfile(simulation.Profile{})
	return err
}

func (u *userNodeFlags) node() machine.New {
	if u.host == nil {
		return nil
	}
	return u.host.Node
}

// forwardStderr forwards the program's standard error to errs.
func (u *userNodeFlags) forwardStderr(errs io.Writer) {
	if u.host != nil {
		u.host.Said = errs
	}
}

func (u *userNodeFlags) close() {
	if u.host != nil {
		u.host.Close()
	}
}

// withNodeFlags adds --rules, --node and --nodes to a command that repeats a plan.
func (f *simFlags) withNodeFlags(c cmdline.Command) cmdline.Command {
	return f.config().WithNodeFlags(c)
}

// runUserNode runs the seeds on the user's own nodes, and reports the first seed that fails. For scheduled, see
// [sweep.Totals].
func (f *simFlags) runUserNode(cmd *cobra.Command, all sweep.Range, scheduled []string) error {
	if f.Bug != "" || f.corpus != "" {
		return usage.Errorf("--bug and --corpus work only with the reference node: leave out --node")
	}
	profile, w, err := f.resolve()
	if err != nil {
		return err
	}
	defer f.userNode.close()
	if !cmd.Flags().Changed("seeds") {
		f.budget = cmp.Or(f.budget, sweep.UserNodeSweepTime)
	}

	ctx, errs := cmd.Context(), cmd.ErrOrStderr()
	f.userNode.host.Slow = func(notice string) { printLine(errs, "%s", notice) }
	s := f.config().NewUserNodeSweep(f.userNode.host, profile, w, all, f.jobs)
	defer s.Close()
	if err := s.Start(ctx); err != nil {
		return err
	}

	fmt.Fprintf(errs, "Senkei: %s of %s, workload %s, on nodes that run %s\n",
		f.describeSeeds(all), f.describeFaults(), f.Workload, f.userNode.command)
	totals, stop := f.followSweep(errs, all)
	totals.Scheduled = scheduled
	failed := s.Run(ctx, totals)
	stop()

	groups, _ := f.config().Groups(totals)
	if failed != nil {
		err := f.reportUserNodeFailure(cmd, s, failed, &totals.Tally)
		return cmp.Or(err, finishTally(cmd, &totals.Tally, groups, nil))
	}

	runs := totals.Tally.Total().Runs
	summary := fmt.Sprintf("%d runs of %s without a finding: %s", runs, f.describeFaults(), trial.Did(totals.Counts))
	if len(groups) > 0 {
		summary = fmt.Sprintf("%d runs of %s: %s", runs, f.describeFaults(), totals.Tally.Total())
	}

	v := newTallyText(&totals.Tally, summary)
	v.addSkippedSeeds(totals, all)
	if v.status == checker.Valid {
		v.addScope(profile, s.Unchecked())
	}
	v.listGroups(&totals.Tally, groups)
	v.addWarnings(&totals.Tally)
	f.recordSweep(ctx, &totals.Tally, groups, v)
	v.print(textOutput(cmd), isVerbose(cmd))
	return finishTally(cmd, &totals.Tally, groups, nil)
}

// reportUserNodeFailure shrinks a failure, saves it and reports it.
func (f *simFlags) reportUserNodeFailure(
	cmd *cobra.Command, s *sweep.UserNodeSweep, failed *trial.Failed, all *tally.Tally,
) error {
	if failed.Err != nil {
		return usage.Wrap(failed.Err)
	}

	ctx, errs := cmd.Context(), cmd.ErrOrStderr()
	fmt.Fprintf(errs, "Seed %d fails. Shrinking it takes up to %v.\n", failed.Seed, sweep.UserNodeShrinkTime)
	failure := s.Shrink(ctx, failed, func(ctx context.Context, o *simulation.Options) func() {
		return showShrinking(ctx, errs, o)
	})

	bySeed := s.SeedCommand(failed.Seed).String()
	testCase := f.junitCase(all, trial.Tell(failed, failure.Shrunk))
	testCase.Message = testCase.Details[0]
	testCase.Details = slices.Concat(testCase.Details, all.WarningLines(), []string{"Reproduce: " + bySeed})
	recordJUnit(ctx, testCase)

	v := userNodeFailureText(all.Verdict().Status, failed, failure.Shrunk)
	printOtherFailures(errs, failure.Shrunk.Others)
	v.listGroups(all, all.Groups())
	defer v.print(textOutput(cmd), isVerbose(cmd))
	if !failure.CanBeKept {
		v.addCode(rankLink, "Reproduce", bySeed)
		return nil
	}

	dir, err := s.Keep(ctx, failure)
	switch {
	case errors.Is(err, syscall.ENOSPC):
		v.warn("The disk is full, so this run was not kept.")
		v.addCode(rankLink, "Reproduce", bySeed)
	case err != nil:
		return err
	default:
		f.markLatest(cmd, dir)
		v.addSavedPlan(dir)
	}
	return nil
}
