package main

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"senkei/harness"
	"senkei/internal/base/checkout"
	"senkei/internal/base/cmdline"
	"senkei/internal/extras/hunt"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
)

// This file implements "senkei hunt". Package hunt chooses and plays the attacks.

// huntFlags are the flags of "senkei hunt".
type huntFlags struct {
	runsetup.Options
	store     string
	json      bool
	keepGoing bool
	limits    checkLimits
}

func huntCommand() *cobra.Command {
	var f huntFlags
	cmd := &cobra.Command{
		Use:   "hunt",
		Short: "Play every attack that a store allows, until one finds a violation",
		RunE:  func(cmd *cobra.Command, _ []string) error { return f.run(cmd) },
	}
	flags := cmd.Flags()
	runcommand.AddSystemFlags(flags, &f.Options)
	flags.DurationVar((*time.Duration)(&f.Time), "budget", 5*time.Minute, "how long to hunt, 30s or more; the last run is played to its end")
	flags.StringVar(&f.Runtime, "runtime", runtimes.Auto, "where the nodes run: auto, docker, local, or sim for Go programs")
	flags.IntVar(&f.NodeCount, "nodes", 3, "how many nodes, 1 to 9; without it, the description's own number, and also 1")
	flags.StringVar(&f.Workload, "workload", "", "use only the workload `NAME` (default: all that the store supports)")
	flags.StringVar(&f.Isolation, "isolation", "",
		"isolation that transactions request, such as repeatable-read (default: the first in its description)")
	flags.StringArrayVar(&f.NodeArgs, "node-arg", nil,
		"a flag for every node of the reference store; may be given several times")
	flags.StringVar(&f.Bug, "bug", "", "build the reference node with the known bug `NAME`; the hunt gets no hint of it")
	flags.Uint64Var(&f.Seed, "seed", 0, "seed of all random choices (default: a random one, which is printed)")
	flags.BoolVar(&f.keepGoing, "keep-going", false, "use the whole budget, and list each symptom")
	runcommand.AddSkipFlag(flags, &f.Options)
	runcommand.AddDiskFlag(flags, &f.Disk)
	flags.StringVar(&f.store, "results", checkout.ResultsDir(), resultsUsage)
	flags.BoolVar(&f.json, "json", false, "print the result as JSON on stdout, progress on stderr")
	f.limits.flags(cmd)
	return cmd
}

// newHunt returns the hunt that the flags describe.
func (f *huntFlags) newHunt(cmd *cobra.Command) (*hunt.Hunt, error) {
	f.Version = version
	if !cmd.Flags().Changed("seed") {
		var err error
		if f.Seed, err = runsetup.DefaultSeed(); err != nil {
			return nil, err
		}
	}

	h, err := hunt.New(cmd.Context(), hunt.Settings{
		Setup: f.Options, NodesGiven: cmd.Flags().Changed("nodes"), KeepGoing: f.keepGoing, Known: knownFailures(cmd),
		Store: f.store, Command: storeCommandLine(cmd, "run"),
	})
	if err := cmp.Or(err, f.limits.validate()); err != nil {
		return nil, err
	}

	// Only a run on real nodes is judged for long enough to show the progress of its checks.
	f.limits.isSearch = true
	h.Judge = f.limits.judgeQuietly
	if !h.IsSimulated() {
		h.Judge = func(_ context.Context, dir harness.Dir) (harness.Result, error) {
			result, err := judgeAfterRun(cmd, dir, f.limits)
			return result.Result, err
		}
	}
	return h, nil
}

func (f *huntFlags) run(cmd *cobra.Command) error {
	ctx, out, began := cmd.Context(), cmd.OutOrStdout(), time.Now()
	if f.json {
		out = cmd.ErrOrStderr()
	}
	h, err := f.newHunt(cmd)
	if err != nil {
		return err
	}

	printLine(out, "Senkei: hunting in %s for %v, seed %d", h.System.Name, h.Budget(), f.Seed)
	printServices(out, h.System)
	if h.IsSimulated() {
		printBuilding(out, h.System)
	} else if err := runcommand.RemoveCrashed(ctx, out); err != nil {
		return err
	}

	stop := followHunt(out, h, isVerbose(cmd))
	outcome, failure := h.Run(ctx)
	stop()
	if outcome.Tally == nil { // no run has ended
		return failure
	}

	verdict := huntText(outcome, f.keepGoing, time.Since(began))
	verdict.addJournalCommand(cmd, outcome.Groups)
	recordJUnit(ctx, huntCases(h.System.Name, outcome, verdict)...)

	// Shrinking takes a while, so the run is named before it. The verdict comes last.
	if outcome.ExitCode == exitInvalid && outcome.Run != "" {
		printLine(asCode(out), "Found a violation: %s", outcome.Run)
	}
	if outcome.Shrinking != nil {
		f.shrinkFound(cmd, out, outcome)
	}
	verdict.print(out, isVerbose(cmd))
	if f.json {
		failure = cmp.Or(failure, harness.EncodeJSON(asCode(cmd.OutOrStdout()), outcome))
	}
	return cmp.Or(failure, exitWith(outcome.Tally.ExitCode()))
}

// storeFlags are the flags that name a store and where it runs.
var storeFlags = []string{
	"--system", "--set", "--binary", "--upgrade", "--pack", "--compose", "--compose-nodes", "--compose-port",
	"--compose-data", "--compose-allow", "--isolation", "--node-arg", "--bug",
}

// storeCommandLine returns the command line of another senkei command, for the store that cmd's flags name.
func storeCommandLine(cmd *cobra.Command, command string) cmdline.Command {
	return cmdline.Senkei(command).Args(givenFlags(cmd, storeFlags...)...)
}

// givenFlags returns those of the named flags that cmd was given, with their values.
func givenFlags(cmd *cobra.Command, names ...string) []string {
	return slices.DeleteFunc(commandLine(cmd), func(word string) bool {
		name, _, _ := strings.Cut(word, "=")
		return !slices.Contains(names, name)
	})
}
