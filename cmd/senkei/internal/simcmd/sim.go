// Package simcmd implements "senkei sim", which runs one simulation for each seed in a range.
package simcmd

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/harness"
	"senkei/harness/record/signature"
	"senkei/internal/base/checkout"
	"senkei/internal/base/cmdline"
	"senkei/internal/campaign"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/usage"
	"senkei/internal/sim"
	"senkei/internal/sim/simulation"
	"senkei/internal/sweep"
	"senkei/workloads"
)

// This file defines "senkei sim" and its flags. The command runs one simulated cluster for each seed in a
// range. Package sweep does the work. sweep.go prints it for the reference node, user_node.go for a
// user's node program, and go_store.go for the programs of a Go store.

// Flags holds the flags of "senkei sim". The "replay" and shrink commands share some of them.
type Flags struct {
	campaign.Simulation
	RuleClasses sim.RuleClass // 0 selects all rules
	ResultsDir  string
	corpus      string // directory of plans to mutate; empty for none
	cover       string // file for the coverage profile; empty for none
	Jobs        int
	stopAtFirst bool
	Known       signature.Known
	worker      int // this worker's index, or -1 in the parent process
	ShrinkRuns  int // run budget of shrink; 0 is unlimited
	keepMax     int // how many failed seeds a worker keeps on disk
	Limits      cli.CheckLimits
	UserNode    userNodeFlags
	setup       runsetup.Options // the further settings of --system
	setupArgs   []string         // the same as flags, for a replay command

	budget    time.Duration          // 0 is no limit
	schedule  *runsetup.ScheduleText // of state machines; see loadSchedule
	scheduled []string               // the kinds of fault in that schedule
}

// Sim returns the command "senkei sim".
func Sim() *cobra.Command {
	f := Flags{}
	cmd := &cobra.Command{
		Use:   "sim",
		Short: "Run many simulated clusters, one for each seed, and check them",
		Long: `The seed and the profile decide the cluster, what its clients do, and which faults happen. With
SYSTEM the nodes are the unchanged Go programs that its description names, and Go must be installed.
The profiles are then those of senkei run, and the default is mixed.

Without SYSTEM the nodes are the state machines of the reference store, and the profiles are

` + profileList(simulation.Profiles()) + `
With --node COMMAND the nodes are a program of yours, in any language ("senkei help simulate-node"). For one
that becomes Raft there are profiles to pass one after the other:

` + profileList(simulation.Stages()) + `
With --corpus DIR the search learns. Half of the seeds then change a plan from that folder: they
move, add or remove faults near its end. At the end Senkei adds up to 10 plans that led to
rare situations, which are new coverage marks, or two marks close together. The folder holds at most
100 plans. The same seeds and folder give the same runs, whatever --jobs is, so run other seeds next.
With --bug or --fail-fast no plans are added, nor if --budget leaves seeds out.

With --budget no seed begins after that time, which starts after the build. Without --seeds, the
seeds then go on from 1 until it is over. With --schedule every seed injects the faults of that file,
and still chooses the rest. Without SYSTEM, that rest comes from the profile, by default standard.

A failed run is kept, with the command that replays it. Rules have numbers; see
"senkei help reference-simulator". Breaking a safety or liveness rule, such as I8, is harm. A design
rule, such as D42, only shows that the node differs from its design. After changing the design on
purpose, use --rules safety,liveness. The exit code is 0 if no run failed, 1 if one did, 2 if one is
unknown.`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			f.Known = cli.KnownFailures(cmd)
			if f.System != "" {
				return f.runGoStore(cmd)
			}
			return f.runStateMachines(cmd)
		},
	}
	flags := cmd.Flags()
	f.AddCommonFlags(cmd)
	f.addGoStoreFlags(cmd)
	flags.StringVar(&f.Seeds, "seeds", "1-1000",
		"the `RANGE` of seeds to run, such as 7 or 1-10000; with --node, the default stops after a minute; "+
			"with SYSTEM, it is "+defaultGoStoreSeeds)
	flags.DurationVar(&f.budget, "budget", 0, "begin no seed after this time; without --seeds, run seeds until then")
	flags.StringVar(&f.setup.ScheduleFile, "schedule", "",
		"a YAML `FILE` that says which fault happens when; each seed runs it, instead of choosing faults")
	flags.IntVar(&f.Jobs, "jobs", runtime.NumCPU(), "how many processes share the work")
	flags.BoolVar(&f.stopAtFirst, "fail-fast", false, "stop at the first seed that fails")
	flags.StringVar(&f.corpus, "corpus", "",
		"choose half of the plans from those in this `FOLDER`, and add the plans that reach rare situations")
	flags.Bool("json", false, cli.GroupsJSONUsage)
	flags.IntVar(&f.worker, "worker", -1, "run this process's share of a campaign")
	flags.IntVar(&f.keepMax, "keep", defaultKeep, "how many failed seeds each process keeps, besides one of each symptom")
	_ = flags.MarkHidden("worker") // fails only for an undefined flag
	return cmd
}

// runStateMachines implements the command without SYSTEM.
func (f *Flags) runStateMachines(cmd *cobra.Command) error {
	seeds, err := f.seedRange(cmd)
	if err := cmp.Or(err, cli.RefuseFlags(cmd.Flags(), "needs a system, as in `senkei sim mystore.yaml`",
		"set", "node-arg", "time", "rate", "skip", "cover", "disk")); err != nil {
		return err
	}
	if err := f.loadSchedule(cmd); err != nil {
		return err
	}
	profile, w, err := f.Resolve()
	if err != nil {
		return err
	}
	if err := usage.CheckRange("--jobs", f.Jobs, 1, 256); err != nil {
		return err
	}
	if _, err := f.Config().ReadCorpus(); err != nil {
		return err
	}
	if f.worker >= 0 && f.UserNode.Command == "" {
		return f.Config().Work(cmd.Context(), cmd.OutOrStdout(), seeds, f.worker, f.Jobs)
	}

	notes, scheduled, err := f.Config().CheckSchedule(seeds.First, profile, w)
	if err != nil {
		return err
	}
	printNotes(cmd.ErrOrStderr(), notes)
	f.scheduled = scheduled

	if f.UserNode.Command != "" {
		return f.runUserNode(cmd, seeds)
	}
	return f.runSweep(cmd, seeds)
}

// loadSchedule sets f.schedule, if --schedule was given.
func (f *Flags) loadSchedule(cmd *cobra.Command) (err error) {
	path := f.setup.ScheduleFile
	if path == "" {
		return nil
	}
	if f.corpus != "" {
		return usage.Errorf("--corpus changes the faults of its plans, which --schedule fixes: leave out one of them")
	}
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() && f.UserNode.Command == "" {
		return usage.Errorf("--schedule %s: each worker process reads it, so name a regular file", path)
	}

	if !cmd.Flags().Changed("profile") {
		f.Profile = sweep.ScheduleProfile
	}
	f.schedule, err = f.setup.LoadSchedule()
	return err
}

// printNotes prints the notes on how a schedule was read, which are escaped already.
func printNotes(out io.Writer, notes []string) {
	for _, note := range notes {
		fmt.Fprintln(out, note)
	}
}

// AddCommonFlags adds the flags that sim, "replay" and shrink share.
func (f *Flags) AddCommonFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.Profile, "profile", simulation.Profiles()[0].Name,
		"choose the faults from the profile `NAME`; senkei help sim lists them, and a SYSTEM gets mixed")
	flags.StringVar(&f.Workload, "workload", "register", "what clients do: `NAME` is one that senkei workloads lists")
	flags.StringVar(&f.Bug, "bug", "", "run the reference store with the built-in bug `NAME`; senkei bugs lists them")
	flags.BoolVar(&f.Blind, "blind", false,
		"check only what clients see, as with real nodes, and not the invariants")
	flags.Var(rulesFlag{&f.RuleClasses}, "rules",
		"check only these `CLASSES` of rules: any of safety, liveness and design, joined by commas")
	flags.StringVar(&f.ResultsDir, "results", checkout.ResultsDir(), "the `FOLDER` in which failed runs are kept")
	f.Limits.AddFlags(cmd)
	f.UserNode.flags(cmd)
}

func profileList(all []simulation.Profile) string {
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, p := range all {
		fmt.Fprintf(w, "  %s\t%s\n", p.Name, p.Summary)
	}
	_ = w.Flush() // writing to memory cannot fail
	return text.String()
}

// Resolve validates the flags and resolves the profile and the workload.
func (f *Flags) Resolve() (simulation.Profile, workloads.Workload, error) {
	if err := cmp.Or(sweep.CheckRules(f.Blind, f.RuleClasses), f.Limits.Validate()); err != nil {
		return simulation.Profile{}, workloads.Workload{}, err
	}
	profile, err := sweep.FindProfile(f.Profile)
	if err != nil {
		return profile, workloads.Workload{}, err
	}
	profile, err = f.UserNode.adaptProfile(profile)
	if err != nil {
		return profile, workloads.Workload{}, err
	}
	w, err := usage.FindWorkload(f.Workload)
	return profile, w, err
}

// seedsMax bounds the size of a seed range.
const seedsMax = 100_000_000

// seedRange validates --seeds and --budget, and returns the seeds. A budget alone leaves their number open.
func (f *Flags) seedRange(cmd *cobra.Command) (sweep.Range, error) {
	if !cmd.Flags().Changed("budget") {
		return ParseSeeds(f.Seeds)
	}
	if err := usage.CheckRange("--budget", f.budget, time.Second, cli.CheckTimeMax); err != nil {
		return sweep.Range{}, err
	}
	if !cmd.Flags().Changed("seeds") {
		return sweep.Range{First: 1, Last: seedsMax, IsOpen: true}, nil
	}
	return ParseSeeds(f.Seeds)
}

// ParseSeeds parses a value of --seeds, such as 7 or 1-10000.
func ParseSeeds(text string) (sweep.Range, error) {
	first, last, ok := cmdline.ParseSeeds(text)
	if !ok || last-first >= seedsMax {
		return sweep.Range{}, usage.Errorf("--seeds %q: write one number, or two such as 1-10000, "+
			"the smaller first and at most %d apart", text, seedsMax)
	}
	return sweep.Range{First: first, Last: last}, nil
}

// rulesFlag is the pflag.Value of --rules, which selects the classes of rules that the simulator checks:
// safety, liveness or design. Repeating the flag adds classes.
type rulesFlag struct{ classes *sim.RuleClass }

func (r rulesFlag) String() string { return r.classes.String() }
func (r rulesFlag) Type() string   { return "classes" }

func (r rulesFlag) Set(text string) error {
	classes, err := sim.ParseRuleClasses(text)
	*r.classes |= classes
	return err
}

// Options returns the options that all runs share.
func (f *Flags) Options() simulation.Options {
	return simulation.Options{
		Node: f.UserNode.node(), Limits: f.Limits.Checker(), CheckTime: f.Limits.Time, Blind: f.Blind, Rules: f.RuleClasses,
	}
}

// Config converts the flags to a sweep.Config.
func (f *Flags) Config() sweep.Config {
	return sweep.Config{
		Simulation: f.Simulation, Options: f.Options(), NodeCommand: f.UserNode.Command,
		ResultsDir: f.ResultsDir, KeepMax: f.keepMax, Corpus: f.corpus, StopAtFirst: f.stopAtFirst, Version: cli.Version,
		Known: f.Known, NodeCount: f.UserNode.nodes, SystemArgs: f.setupArgs, Schedule: f.schedule, Budget: f.budget,
	}
}

// MarkLatest points store/latest to dir, so that "senkei view" shows that run by default. If that fails, it
// only prints a warning, because the user is also shown the run's own path.
func (f *Flags) MarkLatest(cmd *cobra.Command, dir harness.Dir) {
	if err := dir.MarkLatest(f.ResultsDir); err != nil {
		terminal.PrintLine(cmd.ErrOrStderr(), "Warning: %v", err)
	}
}

// defaultKeep is the default of --keep: the number of failed runs that each worker process saves on disk. A
// failure that is not saved can still be replayed from its seed.
const defaultKeep = 5
