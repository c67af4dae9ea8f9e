// Package huntcmd implements "senkei hunt", which tries one attack after another on a store. Package hunt chooses
// and runs the attacks.
package huntcmd

import (
	"cmp"
	"context"
	"runtime"
	"time"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/replaycmd"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/harness"
	"senkei/harness/record/rundir"
	"senkei/internal/base/checkout"
	"senkei/internal/hunt"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/usage"
)

// huntFlags are the flags of "senkei hunt".
type huntFlags struct {
	runsetup.Options
	store     string
	json      bool
	keepGoing bool
	rate      float64
	jobs      int
	limits    cli.CheckLimits
}

// Hunt returns the command "senkei hunt".
func Hunt() *cobra.Command {
	var f huntFlags
	cmd := &cobra.Command{
		Use:   "hunt",
		Short: "Run every attack that a store allows, until one finds a violation",
		RunE:  func(cmd *cobra.Command, _ []string) error { return f.run(cmd) },
	}
	flags := cmd.Flags()
	runcommand.AddSystemFlags(flags, &f.Options)
	flags.DurationVar((*time.Duration)(&f.Time), "budget", 5*time.Minute, "how long to hunt, 30s or more; the last run continues to its end")
	runcommand.AddRuntimeFlag(flags, &f.Runtime, runtimes.Auto, "where the nodes run: auto, docker, local, or sim for Go programs")
	flags.IntVar(&f.NodeCount, "nodes", 3, "how many nodes, 1 to 9; without it, the description's own number, and also 1")
	flags.StringVar(&f.Workload, "workload", "", "use only the workload `NAME` (default: all that the store supports)")
	flags.StringVar(&f.Isolation, "isolation", "",
		"isolation that transactions request, such as repeatable-read (default: the first in its description)")
	flags.StringArrayVar(&f.NodeArgs, "node-arg", nil,
		"a flag for every node of the reference store; may be given several times")
	flags.StringVar(&f.Bug, "bug", "", "run the reference store with the built-in bug `NAME`; the hunt gets no hint of it")
	flags.Uint64Var(&f.Seed, "seed", 0, "seed of all random choices (default: a random one, which is printed)")
	flags.BoolVar(&f.keepGoing, "keep-going", false, "use the whole budget, and list each symptom")
	flags.Float64Var(&f.rate, "rate", 0, "start at most so many operations per second in each run; 0 leaves it to the attack")
	flags.IntVar(&f.Clients, "clients", runsetup.DefaultClients, "how many clients run at the same time")
	flags.IntVar(&f.jobs, "jobs", 0,
		"at most so many runs at a time, each on its own cluster (default: 3, or one for each CPU in a simulation)")
	runcommand.AddSkipFlag(flags, &f.Options)
	runcommand.AddDiskFlag(flags, &f.Disk)
	flags.StringVar(&f.store, "results", checkout.ResultsDir(), cli.ResultsUsage)
	flags.BoolVar(&f.json, "json", false, "print the result as JSON on stdout, progress on stderr")
	f.limits.AddFlags(cmd)
	return cmd
}

// checkLoad checks the flags that bound the load. Package hunt cannot, because it takes a 0 for the default.
func (f *huntFlags) checkLoad(cmd *cobra.Command) error {
	err := usage.CheckRange("--clients", f.Clients, 1, 1000)
	if f.rate != 0 {
		err = cmp.Or(err, usage.CheckRange("--rate", f.rate, 1, 100_000))
	}
	if cmd.Flags().Changed("jobs") {
		err = cmp.Or(err, usage.CheckRange("--jobs", f.jobs, 1, max(256, runtime.NumCPU())))
	}
	return err
}

// newHunt returns the hunt that the flags describe.
func (f *huntFlags) newHunt(cmd *cobra.Command) (*hunt.Hunt, error) {
	if err := f.checkLoad(cmd); err != nil {
		return nil, err
	}

	f.Version = cli.Version
	if !cmd.Flags().Changed("seed") {
		var err error
		if f.Seed, err = runsetup.DefaultSeed(); err != nil {
			return nil, err
		}
	}

	h, err := hunt.New(cmd.Context(), hunt.Settings{
		Setup: f.Options, NodesGiven: cmd.Flags().Changed("nodes"), KeepGoing: f.keepGoing, Known: cli.KnownFailures(cmd),
		RateMax: f.rate, Jobs: f.jobs, ResultsDir: f.store,
	})
	if err := cmp.Or(err, f.limits.Validate()); err != nil {
		return nil, err
	}
	h.Command = cli.StoreCommandLine(cmd, "run") // only now are the flags free of credentials
	h.Command = h.Command.Args(cli.GivenFlags(cmd, "--clients")...)

	// Only a run on real nodes is judged for long enough to show the progress of its checks.
	f.limits.IsSearch = true
	h.Check = f.limits.CheckQuietly
	if !h.IsGoSim() {
		h.Check = func(_ context.Context, dir harness.Dir) (harness.Result, error) {
			result, err := cli.CheckAfterRun(cmd, dir, f.limits)
			return result.Result, err
		}
	}
	return h, nil
}

func (f *huntFlags) run(cmd *cobra.Command) error {
	ctx, out, began := cmd.Context(), cli.TextOutput(cmd), time.Now()
	h, err := f.newHunt(cmd)
	if err != nil {
		return err
	}

	terminal.PrintLine(out, "Senkei: hunting in %s for %v, seed %d", h.System.Name, h.Budget(), f.Seed)
	cli.PrintServices(out, h.System)
	if h.IsGoSim() {
		cli.PrintBuilding(out, h.System)
	} else if err := runcommand.RemoveCrashed(ctx, out); err != nil {
		return err
	}

	stop := followHunt(out, h, cli.IsVerbose(cmd))
	outcome, failure := h.Run(ctx)
	stop()
	if outcome.Tally == nil { // no run has ended
		return failure
	}

	verdict := huntText(outcome, f.keepGoing, time.Since(began))
	cli.AddJournalCommand(cmd, verdict, outcome.Groups)
	cli.RecordJUnit(ctx, huntCases(h.System.Name, outcome, verdict)...)

	// Shrinking takes a while, so the run is named before it. The verdict comes last.
	if outcome.ExitCode == cli.ExitInvalid && outcome.Run != "" {
		terminal.PrintLine(terminal.AsCode(out), "Found a violation: %s", outcome.Run)
	}
	if outcome.Shrinking != nil {
		replaycmd.ShrinkFound(cmd, out, h.Settings, f.limits, outcome)
	}
	verdict.Print(out, cli.IsVerbose(cmd))
	if f.json {
		failure = cmp.Or(failure, rundir.EncodeJSON(terminal.AsCode(cmd.OutOrStdout()), outcome))
	}
	return cmp.Or(failure, cli.ExitWith(outcome.Tally.ExitCode()))
}
