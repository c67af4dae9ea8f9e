package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"senkei/harness"
	"senkei/harness/simulation"
	"senkei/internal/base/textfmt"
	"senkei/internal/base/usage"
	"senkei/internal/batch/sweep"
	"senkei/internal/run/binaries"
	"senkei/internal/run/runsetup"
	"senkei/internal/virtual/search"
	"senkei/workloads"
)

func shrinkCommand() *cobra.Command {
	f := simFlags{}
	var within time.Duration
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "shrink FILE|SEED|RUN",
		Short: "Look for a smaller plan that fails in the same way",
		Long: `Look for a smaller plan that fails in the same way. In a RUN of real nodes with a violation, Senkei
drops faults and clients as long as the violation comes back in most of several tries. It keeps
the result with a script that reproduces the violation on any machine. In the RUN of a simulated Go
store, it drops faults, and tries each smaller schedule on several seeds.`,
		Args: usageArgs(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := usage.CheckRange("--time", within, 1, checkTimeMax); err != nil {
				return err
			}
			if err := usage.CheckRange("--runs", f.shrinkRuns, 0, shrinkRunsMax); err != nil {
				return err
			}
			if search.IsRun(args[0]) {
				return f.shrinkVirtual(cmd, args[0], within)
			}
			if info, err := os.Stat(args[0]); err == nil && info.IsDir() {
				if !cmd.Flags().Changed("time") {
					within = shrinkLiveTime
				}
				return shrinkLive(cmd, args[0], f.store, within, f.limits)
			}
			given, w, err := f.loadFailure(args[0])
			if err != nil {
				return err
			}
			if !binaries.ActivateBug(given.Bug) {
				return rerunWithBug(cmd, given.Bug, args...)
			}
			defer f.userNode.close()
			return f.shrink(cmd, given, w, within, asJSON)
		},
	}
	f.addCommonFlags(cmd)
	cmd.Flags().DurationVar(&within, "time", time.Minute, "how long to look; a run of whole programs gets longer by default")
	cmd.Flags().IntVar(&f.shrinkRuns, "runs", 0,
		"maximum number of runs; unlike --time, it gives the same plan on every machine; 0 is no limit")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the smaller plan, and where it is kept, as JSON")
	return cmd
}

// shrinkRunsMax bounds --runs.
const shrinkRunsMax = 1_000_000

// showShrinking writes the shrinker's progress to errs until the returned function is called. It sets
// options.ShrinkProgress to receive that progress.
func showShrinking(errs io.Writer, options *simulation.Options) (stop func()) {
	var text atomic.Value
	text.Store("Shrinking: running the whole plan")
	options.ShrinkProgress = func(s simulation.Shrunk) { text.Store(s.Progress()) }
	return newStatusLine(errs).follow(5*time.Second, func() string { return text.Load().(string) })
}

// shrink minimizes a failed simulation: it searches for a smaller plan that still fails in the same way. It
// saves the smaller plan in a run directory, and prints its steps.
func (f *simFlags) shrink(
	cmd *cobra.Command, given simulation.Failure, w workloads.Workload, within time.Duration, asJSON bool,
) error {
	ctx, cancel := context.WithTimeout(cmd.Context(), within)
	defer cancel()
	began := time.Now()
	options := f.options()
	options.ShrinkRuns = f.shrinkRuns
	stop := showShrinking(cmd.ErrOrStderr(), &options)
	small, fails := simulation.Shrink(ctx, given.Plan, w, options)
	stop()
	out := cmd.OutOrStdout()
	if !fails {
		return usage.Wrap(errors.New("this plan does not fail, so there is nothing to shrink"))
	}
	f.Profile, f.Bug = given.Plan.Profile, given.Bug
	dir, err := f.config().Save(cmd.Context(), f.config().RunName(given.Plan.Seed)+"-shrunk", small.Plan, w)
	if err != nil {
		return err
	}
	if asJSON {
		failure := simulation.NewFailure(small.Plan, small.Outcome, given.Bug, version)
		failure.Blind, failure.Rules, failure.Node = f.Blind, f.rules, given.Node
		return harness.EncodeJSON(asCode(out), sweep.Shrunk{
			Failure: failure, Text: small.Outcome.Text(), Dir: string(dir), Runs: small.Runs, Stopped: small.Stopped,
		})
	}
	f.markLatest(cmd, dir)
	fmt.Fprintf(out, "%s: from %s and %s to %d and %d, in %s and %.1f s\n",
		ruleOf(small.Outcome.Class),
		textfmt.Count(len(given.Plan.Operations), "operation"), textfmt.Count(len(given.Plan.Faults), "fault"),
		len(small.Plan.Operations), len(small.Plan.Faults), textfmt.Count(small.Runs, "run"),
		time.Since(began).Seconds())
	if small.Stopped != "" {
		printLine(out, "%s", small.Caveat())
		printLine(asCode(out), "Continue:  senkei shrink %s",
			textfmt.ShellQuote(filepath.Join(string(dir), "failure.json")))
	}
	for _, s := range simulation.Story(small.Plan) {
		fmt.Fprintf(out, "  %s\n", s)
	}
	return checkAndPrintRun(cmd, dir, f.limits)
}

// shrinkFound shrinks the violation that a hunt found in dir, within the time that the hunt has left. The violation
// stands whether or not a smaller run is found, so errors are only printed.
func shrinkFound(
	cmd *cobra.Command, out io.Writer, dir harness.Dir, setup runsetup.Options, store string, limits checkLimits,
	left time.Duration,
) {
	if left < 20*time.Second {
		return
	}
	defer cmd.SetOut(cmd.OutOrStdout())
	cmd.SetOut(out)
	var err error
	if setup.Runtime != harness.Virtual {
		err = shrinkLive(cmd, string(dir), filepath.Join(string(dir), "shrink"), min(left, 45*time.Second), limits)
	} else if s, found, openErr := search.Open(cmd.Context(), dir, searchOptions(store, limits)); openErr != nil {
		err = openErr
	} else {
		defer s.Close()
		_, err = shrinkAndPrint(cmd.Context(), out, &search.Shrinker{Search: s}, found, left)
	}
	if err != nil {
		printLine(out, "The run was not shrunk: %v", err)
	}
}
