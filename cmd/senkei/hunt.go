package main

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"senkei/harness"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/usage"
	"senkei/internal/run/cleanup"
	"senkei/internal/run/hunt"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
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
	flags.BoolVar(&f.keepGoing, "keep-going", false, "use the whole budget, and list each distinct failure")
	runcommand.AddSkipFlag(flags, &f.Options)
	runcommand.AddDiskFlag(flags, &f.Disk)
	flags.StringVar(&f.store, "results", "store", resultsUsage)
	flags.BoolVar(&f.json, "json", false, "print the result as JSON on stdout, progress on stderr")
	f.limits.flags(cmd)
	return cmd
}

// resolve completes and validates the flags, and returns the store under test.
func (f *huntFlags) resolve(cmd *cobra.Command) (systems.System, error) {
	if f.Runtime == harness.Simulated { // a hunt simulates whole programs, also those of the reference store
		f.Runtime = harness.Virtual
	}
	sys, err := f.ResolveSystem(cmd.Context())
	if err != nil {
		return sys, err
	}
	f.Clients, f.Keys, f.OpsPerKey = defaultClients, defaultKeys, defaultOpsPerKey
	f.OpTimeout, f.Version = harness.Duration(defaultOpTimeout), version
	if err := f.ApplyDefaults(sys, runsetup.Explicit{NodeCount: cmd.Flags().Changed("nodes"), Nemesis: true}); err != nil {
		return sys, err
	}
	if !cmd.Flags().Changed("seed") {
		if f.Seed, err = runsetup.DefaultSeed(); err != nil {
			return sys, err
		}
	}
	budgetMin := hunt.BudgetMin
	if f.Runtime == harness.Virtual {
		budgetMin = time.Second
	}
	return sys, cmp.Or(usage.CheckRange("--budget", time.Duration(f.Time), budgetMin, 24*time.Hour), f.Check(sys),
		f.limits.validate())
}

func (f *huntFlags) run(cmd *cobra.Command) error {
	ctx, out, began := cmd.Context(), cmd.OutOrStdout(), time.Now()
	if f.json {
		out = cmd.ErrOrStderr()
	}
	sys, err := f.resolve(cmd)
	if err != nil {
		return err
	}
	printLine(out, "Senkei: hunting in %s for %v, seed %d", sys.Name, time.Duration(f.Time), f.Seed)
	printServices(out, sys)
	f.limits.isSearch = true
	h := hunt.Hunt{
		Setup: f.Options, System: sys, Store: f.store, Command: storeCommandLine(cmd, "run"),
		KeepGoing: f.keepGoing, Known: knownFailures(cmd),
		Resizable: isResizable(sys, cmd.Flags().Changed("nodes")),
		Judge: func(_ context.Context, dir harness.Dir) (harness.Result, error) {
			result, err := judgeAfterRun(cmd, dir, f.limits)
			return result.Result, err
		},
	}
	if f.Runtime == harness.Virtual {
		h.Judge = f.limits.judgeQuietly
		printBuilding(out, sys)
	} else if err := cleanup.RemoveCrashed(ctx, out); err != nil {
		return err
	}
	stop := followHunt(out, &h, isVerbose(cmd))
	outcome, failure := h.Run(ctx)
	stop()
	if outcome.Tally == nil {
		return failure
	}
	verdict := huntText(outcome, f.keepGoing, time.Since(began))
	verdict.addJournalCommand(cmd, outcome.Groups)
	test := outcome.Tally.Case(sys.Name, "hunt", verdict.String())
	test.Message = outcome.Summary
	recordJUnit(ctx, outcome.Tally.WholeAndGroupCases(test, explainGroup)...)
	if outcome.ExitCode == exitInvalid && outcome.Run != "" {
		printLine(asCode(out), "Found a violation: %s", outcome.Run)
		f.shrinkFound(cmd, out, outcome, h.TimeLeft())
	}
	verdict.print(out, isVerbose(cmd))
	if f.json {
		failure = cmp.Or(failure, harness.EncodeJSON(asCode(cmd.OutOrStdout()), outcome))
	}
	return cmp.Or(failure, exitWith(outcome.Tally.ExitCode()))
}

// isResizable reports whether a search may also try a single node of the store.
func isResizable(sys systems.System, nodesGiven bool) bool {
	return !nodesGiven && len(sys.Roles().Nodes()) == 0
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
