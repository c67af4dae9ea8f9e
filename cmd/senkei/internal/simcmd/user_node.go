package simcmd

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
	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/cmd/senkei/internal/verdicttext"
	"senkei/internal/base/cmdline"
	"senkei/internal/run/tally"
	"senkei/internal/run/usage"
	"senkei/internal/sim/nodesweep"
	"senkei/internal/sim/simulation"
	"senkei/internal/sweep"
	"senkei/machine"
	"senkei/machine/program"
)

// This file implements "senkei sim --node", which simulates a user's node program in place of the reference
// node. Package program starts the program and talks to it, and package sweep runs the seeds. "senkei replay"
// and "senkei shrink" also use userNodeFlags.

// userNodeFlags select a user's program to run in place of the reference node.
type userNodeFlags struct {
	Command string
	nodes   int
	host    *program.Host // nil if no node program was given
}

func (u *userNodeFlags) flags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&u.Command, "node", "",
		"run nodes of your own: `COMMAND` starts a program that reads events and answers them")
	flags.IntVar(&u.nodes, "nodes", 0, "how many nodes of your own there are; 0 leaves it to the profile")
}

// adaptProfile adapts the simulation profile p to the user's node program. It also creates u.host, which runs
// that program. If --node was not given, it returns p unchanged.
func (u *userNodeFlags) adaptProfile(p simulation.Profile) (simulation.Profile, error) {
	if err := usage.CheckRange("--nodes", u.nodes, 0, 15); err != nil {
		return p, err
	}
	if u.Command == "" {
		if u.nodes > 0 {
			return p, usage.Errorf("--nodes is for nodes of your own: choose them with --node")
		}
		return p, nil
	}
	if u.host == nil {
		if err := u.createHost(); err != nil {
			return p, usage.Errorf("--node: %w", err) // the command may hold a credential
		}
	}
	return p.ForOwn(u.nodes), nil
}

// createHost sets u.host. It also replaces the credentials in u.Command by references, because runs store it.
func (u *userNodeFlags) createHost() error {
	command, err := program.ExportCredentials(u.Command)
	if err != nil {
		return err
	}
	u.Command = command
	u.host, err = program.New(command)
	return err
}

// AdoptCommand chooses the node program with which to replay the failure f. It uses the --node flag if that
// was given, and otherwise the program recorded in f. It stores the program's command line in both u.command
// and f.Node.
func (u *userNodeFlags) AdoptCommand(f *simulation.Failure) error {
	u.Command = cmp.Or(u.Command, f.Node)
	_, err := u.adaptProfile(simulation.Profile{})
	f.Node = u.Command
	return err
}

func (u *userNodeFlags) node() machine.New {
	if u.host == nil {
		return nil
	}
	return u.host.Node
}

// ForwardStderr forwards the program's standard error to errs.
func (u *userNodeFlags) ForwardStderr(errs io.Writer) {
	if u.host != nil {
		u.host.Said = errs
	}
}

func (u *userNodeFlags) Close() {
	if u.host != nil {
		u.host.Close()
	}
}

// WithNodeFlags adds --rules, --node and --nodes to a command that repeats a plan.
func (f *Flags) WithNodeFlags(c cmdline.Command) cmdline.Command {
	return f.Config().WithNodeFlags(c)
}

// runUserNode runs the seeds on the user's own nodes, and reports the first seed that fails.
func (f *Flags) runUserNode(cmd *cobra.Command, all sweep.Range) error {
	if f.Bug != "" || f.corpus != "" {
		return usage.Errorf("--bug and --corpus work only with the reference store: leave out --node")
	}
	profile, w, err := f.Resolve()
	if err != nil {
		return err
	}
	defer f.UserNode.Close()
	if !cmd.Flags().Changed("seeds") {
		f.budget = cmp.Or(f.budget, sweep.UserNodeSweepTime)
	}

	ctx, errs := cmd.Context(), cmd.ErrOrStderr()
	f.UserNode.host.Slow = func(notice string) { terminal.PrintLine(errs, "%s", notice) }
	s := f.Config().NewUserNodeSweep(f.UserNode.host, profile, w, all, f.Jobs)
	defer s.Close()
	if err := s.Start(ctx); err != nil {
		return err
	}

	subject := fmt.Sprintf("%s, workload %s, on nodes that run %s", f.describeFaults(), f.Workload, f.UserNode.Command)
	totals, stop := f.beginSweep(cmd, all, subject)
	failed := s.Run(ctx, totals)
	stop()

	groups, _ := f.Config().Groups(totals)
	if failed != nil {
		err := f.reportUserNodeFailure(cmd, s, failed, &totals.Tally)
		return cmp.Or(err, cli.FinishTally(cmd, &totals.Tally, groups, nil))
	}

	runs := totals.Tally.Total().Runs
	summary := fmt.Sprintf("%d runs of %s without a finding: %s", runs, f.describeFaults(), nodesweep.DescribeCounts(totals.Counts))
	if len(groups) > 0 {
		summary = fmt.Sprintf("%d runs of %s: %s", runs, f.describeFaults(), totals.Tally.Total())
	}

	v := verdicttext.OfTally(&totals.Tally, summary)
	addSkippedSeeds(v, totals, all)
	if v.Status == checker.Valid {
		addScope(v, profile, s.Unchecked())
	}
	v.ListGroups(&totals.Tally, groups)
	return f.endSweep(cmd, &totals.Tally, groups, v)
}

// reportUserNodeFailure shrinks a failure, saves it and reports it.
func (f *Flags) reportUserNodeFailure(
	cmd *cobra.Command, s *sweep.UserNodeSweep, failed *nodesweep.Failure, all *tally.Tally,
) error {
	if failed.Err != nil {
		return usage.Wrap(failed.Err)
	}

	ctx, errs := cmd.Context(), cmd.ErrOrStderr()
	fmt.Fprintf(errs, "Seed %d fails. Shrinking it takes up to %v.\n", failed.Seed, sweep.UserNodeShrinkTime)
	failure := s.Shrink(ctx, failed, func(ctx context.Context, o *simulation.Options) func() {
		return ShowShrinking(ctx, errs, o)
	})

	bySeed := s.SeedCommand(failed.Seed).String()
	testCase := f.junitCase(all, nodesweep.Explain(failed, failure.Shrunk))
	testCase.Message = testCase.Details[0]
	testCase.Details = slices.Concat(testCase.Details, all.WarningLines(), []string{"Reproduce: " + bySeed})
	cli.RecordJUnit(ctx, testCase)

	v := userNodeFailureText(all.Verdict().Status, failed, failure.Shrunk)
	PrintOtherFailures(errs, failure.Shrunk.Others)
	v.ListGroups(all, all.Groups())
	defer v.Print(cli.TextOutput(cmd), cli.IsVerbose(cmd))
	if !failure.CanBeKept {
		v.AddCode(verdicttext.RankLink, "Reproduce", bySeed)
		return nil
	}

	dir, err := s.Keep(ctx, failure)
	switch {
	case errors.Is(err, syscall.ENOSPC):
		v.Warn("The disk is full, so this run was not kept.")
		v.AddCode(verdicttext.RankLink, "Reproduce", bySeed)
	case err != nil:
		return err
	default:
		f.MarkLatest(cmd, dir)
		addSavedPlan(v, dir)
	}
	return nil
}
