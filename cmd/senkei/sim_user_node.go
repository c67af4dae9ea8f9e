package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/harness/simulation"
	"senkei/harness/simulation/trial"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/usage"
	"senkei/internal/batch/sweep"
	"senkei/internal/batch/tally"
	"senkei/machine"
	"senkei/machine/program"
)

// This file implements "senkei sim --node", which simulates a user's node program in place of the reference
// node. Package program starts the program and talks to it, and package trial runs the seeds. "senkei replay"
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

// interruptGrace is how long a simulation may keep running after a Ctrl-C, while a failure is being shrunk.
// It does not apply earlier, while seeds are still being tried: Ctrl-C then kills the node programs at once.
const interruptGrace = time.Second

// interruptWith arranges to kill the node programs if ctx ends, because a hung program would otherwise keep
// senkei from exiting. The kill is delayed by interruptGrace, so that the current run can finish.
//
// The returned function cancels the kill. It returns false if the programs have already been killed.
func (u *userNodeFlags) interruptWith(ctx context.Context) (cancelKill func() bool) {
	spared, killed := make(chan struct{}), make(chan bool, 1)
	stop := context.AfterFunc(ctx, func() {
		select {
		case <-spared:
			killed <- false
		case <-time.After(interruptGrace):
			u.host.Interrupt()
			killed <- true
		}
	})
	return func() bool {
		close(spared)
		return stop() || !<-killed
	}
}

func (u *userNodeFlags) close() {
	if u.host != nil {
		u.host.Close()
	}
}

// withNodeFlags adds --rules, --node and --nodes to a command that repeats a plan.
func (f *simFlags) withNodeFlags(c cmdline.Command) cmdline.Command {
	if f.userNode.command != "" {
		c = c.Flag("node", f.userNode.command)
	}
	if f.userNode.nodes > 0 {
		c = c.Flag("nodes", f.userNode.nodes)
	}
	if f.rules != 0 {
		c = c.Flag("rules", f.rules)
	}
	return c
}

// userNodeShrinkTime bounds the time spent shrinking a failure.
const userNodeShrinkTime = 30 * time.Second

// userNodeSweepTime is how long "senkei sim --node" keeps starting new seeds if --seeds is not given. The
// default is a time limit, because a user's program can be slow: it may take a second per seed.
const userNodeSweepTime = time.Minute

// runUserNode runs the seeds on the user's own nodes, and reports the first seed that fails.
func (f *simFlags) runUserNode(cmd *cobra.Command, all sweep.Range) error {
	if f.Bug != "" || f.corpus != "" {
		return usage.Errorf("--bug and --corpus work only with the reference node: leave out --node")
	}
	profile, w, err := f.resolve()
	if err != nil {
		return err
	}
	defer f.userNode.close()
	// A single run may take long, so Ctrl-C kills the node programs instead of waiting for them. The runs in
	// progress then fail, and are not counted.
	cancelKill := context.AfterFunc(cmd.Context(), f.userNode.host.Interrupt)
	defer cancelKill()
	f.userNode.host.Slow = func(notice string) { printLine(cmd.ErrOrStderr(), "%s", notice) }
	if err := f.userNode.host.Try(); err != nil && cmd.Context().Err() == nil {
		return usage.Errorf("--node: %w", err)
	}
	errs := cmd.ErrOrStderr()
	ctx, asMany := cmd.Context(), ""
	if !cmd.Flags().Changed("seeds") {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, userNodeSweepTime)
		defer cancel()
		asMany = fmt.Sprintf(", as many as %v allow", userNodeSweepTime)
	}
	fmt.Fprintf(errs, "Senkei: seeds %d to %d%s, of the profile %s, workload %s, on nodes that run %s\n",
		all.First, all.Last, asMany, f.Profile, f.Workload, f.userNode.command)
	totals, stop := f.followSweep(errs, all, timeLeft(ctx))
	t := &trial.Trial{
		Options: f.options(), Workload: w, Profiles: []simulation.Profile{profile}, First: all.First, Last: all.Last,
		Jobs: f.jobs,
		Ran: func() {
			if cmd.Context().Err() == nil {
				totals.Add(sweep.SeedResult{})
			}
		},
		Tolerate: func(seed uint64, o simulation.Outcome) bool {
			result := sweep.NewSeedResult(seed, o)
			if cmd.Context().Err() != nil || result.Outcome().Given(f.known, result.Failures) != tally.Known {
				return false
			}
			totals.Fail(result)
			return true
		},
	}
	counts, failed := t.Run(ctx)
	found := failed != nil && cancelKill() // from here on, Ctrl-C ends only the shrinking, and the failure is saved
	if failed != nil && !found {
		totals.Tally.AddGap("a run was cut short")
	}
	if found && failed.Err == nil {
		result := sweep.SeedResult{Seed: failed.Seed, Class: failed.Class(), Text: failed.Text()}
		if failed.Difference == nil {
			result.Failures = failed.Outcome.Failures()
		}
		totals.Fail(result)
	}
	stop()
	groups, _ := f.groupsOf(totals)
	if found {
		err := f.reportUserNodeFailure(cmd, t, failed, &totals.Tally)
		return cmp.Or(err, finishTally(cmd, &totals.Tally, groups, nil))
	}
	out := textOutput(cmd)
	totals.Counts = counts
	_ = totals.Finish(cmd.Context(), nil) // it returns only the error that it is given
	runs := totals.Tally.Total().Runs
	summary := fmt.Sprintf("%d runs of the profile %s without a finding: %s", runs, f.Profile, trial.Did(counts))
	if len(groups) > 0 {
		summary = fmt.Sprintf("%d runs of the profile %s: %s", runs, f.Profile, totals.Tally.Total())
	}
	recordJUnit(ctx, groupCases(&totals.Tally, groups, f.junitCase(&totals.Tally, summary))...)
	v := newTallyText(&totals.Tally, summary)
	if runs < totals.Planned && cmd.Context().Err() == nil {
		v.add(rankEssential, "Time ran out after seed %d. To run more, choose them: --seeds %d-%d",
			all.First+uint64(runs)-1, all.First+uint64(runs), all.Last)
	}
	if v.status == checker.Valid {
		v.addScope(profile, t.Unchecked())
	}
	v.listGroups(&totals.Tally, groups)
	v.addWarnings(&totals.Tally)
	v.print(out, isVerbose(cmd))
	return finishTally(cmd, &totals.Tally, groups, nil)
}

// reportUserNodeFailure shrinks a failure, saves it and reports it.
func (f *simFlags) reportUserNodeFailure(
	cmd *cobra.Command, t *trial.Trial, failed *trial.Failed, all *tally.Tally,
) error {
	ctx, cancel := context.WithTimeout(cmd.Context(), userNodeShrinkTime)
	defer cancel()
	out := textOutput(cmd)
	if failed.Err != nil {
		return usage.Wrap(failed.Err)
	}
	hung := f.userNode.host.Hung()
	if hung {
		cancel() // skip shrinking, because every smaller plan would wait for the same hang
	}
	cancelKill := f.userNode.interruptWith(cmd.Context())
	fmt.Fprintf(cmd.ErrOrStderr(), "Seed %d fails. Shrinking it takes up to %v.\n", failed.Seed, userNodeShrinkTime)
	stop := showShrinking(ctx, cmd.ErrOrStderr(), &t.Options)
	shrunk := t.Shrink(ctx, failed)
	stop()
	if hung && shrunk.Stopped == simulation.Interrupted {
		shrunk.Stopped = simulation.NodeHangs
	}
	interrupted := !cancelKill()
	if interrupted { // the programs were killed, so the shrinker's last run is meaningless
		shrunk = simulation.Shrunk{
			Plan: failed.Plan, Outcome: failed.Outcome, Runs: shrunk.Runs, Stopped: simulation.Interrupted,
		}
	}
	bySeed := f.withNodeFlags(cmdline.Senkei("sim").Flag("seeds", failed.Seed).Flag("profile", f.Profile).Flag("workload", f.Workload))
	if f.Blind {
		bySeed = bySeed.Flag("blind", true)
	}
	testCase := f.junitCase(all, trial.Tell(failed, shrunk))
	testCase.Message = testCase.Details[0]
	testCase.Details = append(testCase.Details, "Reproduce: "+bySeed.String())
	recordJUnit(cmd.Context(), testCase)
	v := userNodeFailureText(all.Verdict().Status, failed, shrunk)
	printOtherFailures(cmd.ErrOrStderr(), shrunk.Others)
	v.listGroups(all, all.Groups())
	defer v.print(out, isVerbose(cmd))
	if failed.Difference != nil || interrupted {
		v.addCode(rankLink, "Reproduce", bySeed.String())
		return nil
	}
	dir, err := f.config().Save(cmd.Context(), f.config().RunName(failed.Seed), shrunk.Plan, t.Workload)
	switch {
	case errors.Is(err, syscall.ENOSPC):
		v.warn("The disk is full, so this run was not kept.")
		v.addCode(rankLink, "Reproduce", bySeed.String())
	case err != nil && !errors.Is(err, context.Canceled):
		return err
	default:
		f.markLatest(cmd, dir)
		v.addSavedPlan(dir)
	}
	return nil
}
