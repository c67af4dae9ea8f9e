// Package replaycmd implements the commands that examine a failed run: replay, shrink and why.
package replaycmd

import (
	"cmp"
	"errors"
	"io"
	"runtime"
	"time"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/simcmd"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/cmd/senkei/internal/verdicttext"
	"senkei/harness/record"
	"senkei/internal/base/cmdline"
	"senkei/internal/replay"
	"senkei/internal/replay/recording"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/usage"
)

// This file implements "senkei replay". Package replay does the work. What a replay prints depends on the kind of the
// run: see replay_live.go, replay_simulated.go and replay_plan.go. replay_suite.go replays many saved scenarios.

// replayFlags are the flags of the commands that replay or shrink a run.
type replayFlags struct {
	simcmd.Flags
	given    runsetup.Options // changes to the recorded store; see recording.Open
	json     bool
	tries    int
	stacksAt time.Duration
	debug    string // the node to debug
	at       time.Duration
	seeds    string // empty for a plain replay
	save     string
	planRun  string        // names the plan, if that is in the directory of a run
	planName string        // the operand that names the plan
	planBug  string        // the built-in bug with which the plan was recorded
	within   time.Duration // how long to shrink, or to play seeds; 0 leaves it to the kind of run
	out      io.Writer     // for all output but JSON

	knownArgs []string // --known, as the user gave it
	operands  []string // for another senkei, if it is to do only a part of the command
}

// Replay returns the command "senkei replay".
func Replay() *cobra.Command {
	var f replayFlags
	cmd := &cobra.Command{
		Use:   "replay RUN|FILE...|FOLDER|SEED|BUG",
		Short: "Repeat a recorded run of any kind",
		Long: `Repeat a run on the store in the current checkout, or on the one that --system names.

On real nodes, Senkei repeats what the clients and faults did, and counts how often the violation
comes back. A simulated run repeats byte for byte if the sources are unchanged. The report of a plan,
from a failure.json, a seed or a built-in bug, also has a diagram of the messages.

One pass proves no fix. Run --seeds before the fix, to measure how often the failure's scenario
fails, and again after it. --save keeps that scenario and its rate in a file. Name several such
files, or their folder, to run them all as regression tests.`,
		Args: func(_ *cobra.Command, args []string) error {
			_, _, err := replayOperands(args, f.seeds)
			return err
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			operands, seeds, _ := replayOperands(args, f.seeds) // Args has checked them
			parsed := f                                         // the flags stay as they were typed, for cli.RerunWithBug
			parsed.seeds = seeds
			if recording.IsSuite(operands) {
				return parsed.replaySuite(cmd, operands)
			}
			return parsed.replay(cmd, operands[0])
		},
	}
	f.addFlags(cmd)
	cmd.Flags().IntVar(&f.tries, "tries", 10, "how many times to repeat a run on real nodes")
	cmd.Flags().DurationVar(&f.stacksAt, "stacks-at", 0,
		"for a Go store, stop at this time of the run, and print the stack of every goroutine of every node")
	flags := cmd.Flags()
	flags.StringVar(&f.debug, "debug", "", "for a Go store, stop this `NODE`, or NODE/PROCESS, under Delve")
	flags.DurationVar(&f.at, "at", 0, "the time of the run at which --debug stops")
	flags.StringVar(&f.seeds, "seeds", "", "test a fix on fresh seeds: as many as it takes, or `N`, such as 40 or 1-100")
	flags.Lookup("seeds").NoOptDefVal = autoSeeds
	flags.DurationVar(&f.within, "budget", 0, "how long --seeds, or each scenario, may take (default without N: 10m, or 30m on real nodes)")
	flags.IntVar(&f.Jobs, "jobs", runtime.NumCPU(), "how many seeds of a Go store run at once")
	flags.Var(&cli.KnownFlag{}, "known", "with --seeds, set aside the other failures whose signatures this `FILE` lists")
	flags.StringVar(&f.given.Disk, "disk", "", "repeat the run on this `MODEL` of disks: posix or journal (default: as recorded)")
	flags.StringVar(&f.save, "save", "", "write the failure's scenario to this YAML `FILE`, as a regression test")
	return cmd
}

func (f *replayFlags) addFlags(cmd *cobra.Command) {
	f.AddCommonFlags(cmd)
	flags := cmd.Flags()
	flags.StringVar(&f.given.System, "system", "", "the store's description (default: the run's, in the current checkout)")
	runcommand.AddRuntimeFlag(flags, &f.given.Runtime, "", "repeat the operations on local or docker nodes (default: as recorded)")
	flags.StringArrayVar(&f.given.Set, "set", nil, runcommand.SetUsage)
	flags.BoolVar(&f.json, "json", false, "print the result as JSON on stdout, progress on stderr")
	flags.StringArrayVar(&f.given.Binaries, "binary", nil, "start a process from another executable, as `NAME=PATH`")
	flags.StringArrayVar(&f.given.Upgrades, "upgrade", nil, "upgrade a process to another executable, as `NAME=PATH`")
	flags.BoolVar(&f.given.Pack, "pack", false, "run this machine's binaries in containers, as senkei run --pack does")
	runcommand.AddComposeFlags(flags, &f.given)
}

func (f *replayFlags) replay(cmd *cobra.Command, what string) error {
	run, err := f.open(cmd, what)
	if err := cmp.Or(f.checkRanges(), err); err != nil {
		return err
	}
	playsSeeds := cmd.Flags().Changed("seeds") || f.save != "" || run.Scenario != nil
	switch err := f.checkMode(cmd, playsSeeds); {
	case err != nil:
		return err
	case playsSeeds:
		return f.replaySeeds(cmd, run)
	case f.stacksAt > 0 && run.Setup.Runtime != record.GoSim:
		return usage.Errorf("--stacks-at needs the run of a simulated Go store")
	case f.debug != "" && run.Setup.Runtime != record.GoSim:
		return usage.Errorf("--debug needs the run of a simulated Go store; see `senkei help simulate`")
	case f.debug != "":
		return f.replayInDebugger(cmd, run)
	case run.Kind == recording.Live:
		return f.withSession(cmd, run, f.replayLive)
	case run.Kind == recording.Planned:
		return f.withPlan(cmd, run, f.replayPlan)
	}
	return f.withSession(cmd, run, f.replaySimulated)
}

func (f *replayFlags) checkRanges() error {
	return cmp.Or(
		usage.CheckRange("--tries", f.tries, 1, 10_000),
		usage.CheckRange("--stacks-at", f.stacksAt, 0, 48*time.Hour),
		usage.CheckRange("--at", f.at, 0, 48*time.Hour),
		usage.CheckRange("--budget", f.within, 0, cli.CheckTimeMax),
		usage.CheckRange("--jobs", f.Jobs, 1, max(256, runtime.NumCPU())),
	)
}

// checkMode refuses the flags that belong to another way of replaying.
func (f *replayFlags) checkMode(cmd *cobra.Command, playsSeeds bool) error {
	flags := cmd.Flags()
	switch {
	case playsSeeds:
		return cmp.Or(cli.RefuseFlags(flags, "takes a single run, not its seeds or its scenario", "debug", "at", "stacks-at"),
			cli.RefuseFlags(flags, "would change what counts as a failure", "blind", "rules", "disk"))
	case f.debug != "":
		return cli.RefuseFlags(flags, "does not go with --debug", "stacks-at", "json", "budget")
	}
	return cmp.Or(cli.RefuseFlags(flags, "needs a node, as in --debug n2 --at 6.3s", "debug", "at"),
		cli.RefuseFlags(flags, "needs --seeds", "budget", "known"))
}

// open opens a run, and refuses the flags that do not apply to its kind.
func (f *replayFlags) open(cmd *cobra.Command, what string) (*recording.Recording, error) {
	f.chooseOutput(cmd)
	run, err := recording.Open(what, f.given)
	if err != nil {
		return nil, err
	}
	if run.Scenario != nil && cmd.Name() != "replay" {
		return nil, usage.Errorf("%s is a scenario, not a run; `%s` plays it, and keeps a run that fails",
			what, cmdline.Senkei("replay", what))
	}
	var refused []string
	if run.Kind != recording.Live {
		refused = append(refused, "binary", "upgrade", "pack", "compose")
	}
	if run.Kind == recording.Planned {
		refused = append(refused, "set", "disk")
	}
	if run.Kind != recording.Planned {
		refused = append(refused, "profile", "workload", "blind", "rules", "node", "nodes")
		if f.Bug != run.Test.Bug {
			refused = append(refused, "bug")
		}
	}
	return run, cmp.Or(cli.RefuseFlags(cmd.Flags(), "does not apply to this run, which holds all its settings", refused...),
		f.Limits.Validate())
}

// withSession builds the store of run, and passes the session to use. If the nodes run in this process, and this binary
// lacks their bug, another one runs cmd.
func (f *replayFlags) withSession(
	cmd *cobra.Command, run *recording.Recording, use func(*cobra.Command, *replay.Session) error,
) error {
	if run.Kind == recording.Planned {
		return f.withPlanSession(cmd, run, use)
	}

	options := cli.RunnerOptions(f.out, f.ResultsDir, f.Limits)
	options.Progress = func(line string) { terminal.PrintLine(f.out, "%s", line) } // a countdown may take the place of f.out

	session, err := replay.Open(cmd.Context(), run, replay.Options{
		Options:     options,
		Aside:       func(line string) { terminal.PrintLine(cmd.ErrOrStderr(), "%s", line) },
		CheckBranch: f.checkWithoutReports,
		Jobs:        cmp.Or(f.Jobs, runtime.NumCPU()),
	})
	if errors.Is(err, runcommand.ErrBugNotBuilt) {
		if f.operands == nil {
			return cli.RerunWithBug(cmd, run.Test.Bug, cmd.Flags().Args()...)
		}
		return cli.RerunWithBug(cmd, run.Test.Bug, f.operands...)
	}
	if err != nil {
		return err
	}
	defer session.Close()
	return use(cmd, session)
}

// printResult prints the verdict on the single run that has repeated a recording, and returns its exit code as an error.
func (f *replayFlags) printResult(cmd *cobra.Command, result runcommand.Checked) error {
	cli.RecordJUnit(cmd.Context(), verdicttext.JUnitCase(result, "senkei", "replay"))
	return cli.PrintResult(cmd, result, f.json)
}

func (f *replayFlags) chooseOutput(cmd *cobra.Command) {
	f.out = cli.TextOutput(cmd)
}
