package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"senkei/harness"
	"senkei/internal/base/textfmt"
	"senkei/internal/base/usage"
	"senkei/internal/batch/sweep"
	"senkei/internal/run/binaries"
	"senkei/internal/run/recording"
	"senkei/internal/run/systems"
	"senkei/internal/virtual/launch"
	"senkei/internal/virtual/search"
)

// This file replays and shrinks a run of the harness on virtual time. Package search does the work.

// searchOptions returns the options of a search on all cores.
func searchOptions(errs io.Writer, store string, limits checkLimits) search.Options {
	progress := func(line string) { printLine(errs, "%s", line) }
	return search.Options{
		Store: store, Jobs: runtime.NumCPU(), Version: version, Judge: limits.judgeQuietly, Progress: progress,
	}
}

// judgeQuietly judges the run in dir as one of many, and shows no progress.
func (l *checkLimits) judgeQuietly(ctx context.Context, dir harness.Dir) (harness.Result, error) {
	f := checkFlags{checkLimits: *l}
	f.isSearch = true
	result, err := f.judgeRun(ctx, io.Discard, dir)
	return result.Result, errors.Join(err, result.WriteErr)
}

// printBuilding tells the user why nothing seems to happen before a simulation.
func printBuilding(out io.Writer, sys systems.System) {
	hint := ""
	if launch.IsFirstBuild(sys) {
		hint = " The first build takes a few minutes."
	}
	printLine(out, "Building %s for the simulation.%s", sys.Name, hint)
}

// refuseFlags returns a usage error if the user has set one of the named flags. why completes its sentence.
func refuseFlags(flags *pflag.FlagSet, why string, names ...string) error {
	for _, name := range names {
		if flags.Changed(name) {
			return usage.Errorf("--%s %s", name, why)
		}
	}
	return nil
}

// withSearch builds the store of run, and passes it to use. If the nodes run in this process, and this binary lacks
// their bug, another one runs cmd.
func (f *replayFlags) withSearch(
	cmd *cobra.Command, run *recording.Run, use func(*cobra.Command, *search.Search, *search.Run) error,
) error {
	if run.Test.Runtime == harness.Simulated && !binaries.ActivateBug(run.Test.Bug) {
		return rerunWithBug(cmd, run.Test.Bug, cmd.Flags().Args()...)
	}
	sys, err := run.ResolveSystem(cmd.Context(), f.progress)
	if err != nil {
		return err
	}
	options := searchOptions(cmd.ErrOrStderr(), f.store, f.limits)
	s, recorded, err := search.Open(cmd.Context(), run.Dir, run.Setup.System, sys, options)
	if err != nil {
		return err
	}
	defer s.Close()
	recorded.SetVars(f.given.Set)
	recorded.SetDisk(f.given.Disk)
	if !s.IsBuildOf(recorded) {
		printLine(cmd.ErrOrStderr(), "The store, Senkei or Go has changed since this run, so it may take another course.")
	}
	return use(cmd, s, recorded)
}

// replaySimulated repeats a run. With --stacks-at, it prints the goroutines' stacks instead of a verdict.
func (f *replayFlags) replaySimulated(cmd *cobra.Command, s *search.Search, recorded *search.Run) error {
	if f.stacksAt > 0 {
		stacks, err := s.Stacks(cmd.Context(), recorded, f.stacksAt)
		fmt.Fprint(asCode(f.out), stacks)
		return err
	}
	again, err := s.Replay(cmd.Context(), recorded)
	if err != nil {
		return err
	}
	isExact := f.printCourse(recorded, again.Record.Digest)
	before, _ := recorded.Dir.ReadResult() // a run that was never judged has no known failure
	if !isExact && !before.Signature.IsZero() && again.Result.Signature.IsZero() {
		again.Result.Notes = append(again.Result.Notes, provesNothing(cmd, string(recorded.Dir)))
	}
	return checkResult{Result: again.Result}.print(cmd, f.json)
}

// printCourse says whether a replay with the given digest was the same as the recorded run.
func (f *replayFlags) printCourse(recorded *search.Run, digest string) (isExact bool) {
	switch recorded.Record.Digest {
	case "": // the recorded run was interrupted
	case digest:
		printLine(f.out, "The run repeated exactly: digest %s", digest)
	default:
		printLine(f.out, "The run took another course: digest %s, recorded was %s", digest, recorded.Record.Digest)
	}
	return digest == recorded.Record.Digest
}

// withScenarioTrial is like withSearch, but for the file of a scenario.
func (f *replayFlags) withScenarioTrial(cmd *cobra.Command, run *recording.Run, use trialFunc) error {
	if run.Test.Runtime == harness.Simulated && !binaries.ActivateBug(run.Test.Bug) {
		return rerunWithBug(cmd, run.Test.Bug, cmd.Flags().Args()...)
	}
	sys, err := run.ResolveSystem(cmd.Context(), f.progress)
	if err != nil {
		return err
	}
	options := searchOptions(cmd.ErrOrStderr(), f.store, f.limits)
	options.Jobs = f.jobs
	s, trial, err := search.OpenScenario(cmd.Context(), run, sys, options)
	if err != nil {
		return err
	}
	defer s.Close()
	return use(trial, time.Now())
}

func (f *replayFlags) shrinkSimulated(cmd *cobra.Command, s *search.Search, recorded *search.Run) error {
	small, err := f.shrinkFaults(cmd, s, recorded)
	if err != nil || f.json {
		return err
	}
	return checkResult{Result: small.Result}.print(cmd, false)
}

// shrinkFaults shrinks a run, keeps the result, and prints its faults.
func (f *replayFlags) shrinkFaults(cmd *cobra.Command, s *search.Search, recorded *search.Run) (*search.Run, error) {
	within := cmp.Or(f.within, shrinkSimulatedTime)
	faults := len(appliedFaults(recorded.Dir))
	printLine(f.out, "Shrinking %s for at most %v; Ctrl-C ends that.",
		textfmt.Count(faults, "fault"), within.Round(time.Second))
	k := &search.Shrinker{Search: s, RunsMax: f.shrinkRuns, Known: f.known}
	k.Report = func(r *search.Run) {
		if n := len(appliedFaults(r.Dir)); n != faults { // a dropped step may never have come into force
			faults = n
			printLine(f.out, "  %s on seed %d, after %s", textfmt.Count(n, "fault"), r.Test.Seed, textfmt.Count(k.Runs, "run"))
		}
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), within)
	defer cancel()
	stop := f.showShrinkCountdown(within)
	small, err := k.Shrink(ctx, recorded)
	stop()
	if err != nil {
		return nil, err
	}
	if err := s.Keep(context.WithoutCancel(ctx), small); err != nil {
		return nil, err
	}
	summary := sweep.Shrunk{
		Text: small.Result.Checks.Summary, Dir: string(small.Dir), Runs: k.Runs, Stopped: k.Stopped,
		Signature: k.Target, Others: k.Others,
	}
	if len(small.Schedule) == len(recorded.Schedule) && len(small.Test.Chosen) == len(recorded.Test.Chosen) {
		return small, f.reportUnshrunk(cmd.OutOrStdout(), summary)
	}
	return small, f.reportShrunk(ctx, cmd.OutOrStdout(), recorded.Dir, summary, appliedFaults(small.Dir))
}
