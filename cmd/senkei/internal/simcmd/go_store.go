package simcmd

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/harness/record"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/experiment"
	"senkei/internal/run/experiment/simrunner"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/internal/sweep"
	"senkei/internal/sweep/seedsearch"
	"senkei/nemesis/scenes"
	"senkei/workloads"
)

// This file implements "senkei sim SYSTEM", which runs a Go store on virtual time, once for each seed.

// defaultGoStoreSeeds is the default of --seeds with --system, where a seed takes seconds and not milliseconds.
const defaultGoStoreSeeds = "1-100"

// addGoStoreFlags adds the flags that only a Go store has.
func (f *Flags) addGoStoreFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.System, "system", "", "simulate the Go programs of this store, unchanged: "+cli.GoSystems)
	flags.StringArrayVar(&f.setup.Set, "set", nil, runcommand.SetUsage)
	flags.StringArrayVar(&f.setup.NodeArgs, "node-arg", nil,
		"with the SYSTEM node, a flag for every node; may be given several times")
	flags.DurationVar((*time.Duration)(&f.setup.Time), "time", 0,
		"with SYSTEM, the virtual time of each run; 0 leaves it to the seed")
	flags.StringVar(&f.cover, "cover", "",
		"with SYSTEM, write a Go coverage profile of all seeds to this `FILE`, and list the largest functions that none entered")
	runcommand.AddSkipFlag(flags, &f.setup)
	runcommand.AddDiskFlag(flags, &f.Disk)
	flags.Float64Var(&f.setup.Rate, "rate", 0, "with SYSTEM, the operations per second; 0 leaves it to the seed")
}

// planGoStoreSweep validates the flags, and returns the store and its sweep. It prints the notes on a schedule.
func (f *Flags) planGoStoreSweep(cmd *cobra.Command, seeds sweep.Range) (systems.System, seedsearch.Sweep, error) {
	flags, setup := cmd.Flags(), f.setup
	hasSchedule := setup.ScheduleFile != ""
	var err error
	switch {
	case hasSchedule:
		f.Profile = ""
		err = cli.RefuseFlags(flags, "draws the faults, which --schedule fixes: leave out one of them", "profile")
	case !flags.Changed("profile"):
		f.Profile = scenes.MixedProfile
	}
	if err := cmp.Or(err, usage.CheckRange("--jobs", f.Jobs, 1, 256), f.Limits.Validate(), f.validateCover(),
		cli.RefuseFlags(flags, "does not apply to a system of Go programs", "node", "corpus", "blind", "rules")); err != nil {
		return systems.System{}, seedsearch.Sweep{}, err
	}
	setup.System, setup.Bug, setup.Runtime = f.System, f.Bug, record.GoSim
	setup.Profile, setup.Workload, setup.NodeCount = f.Profile, f.Workload, cmp.Or(f.UserNode.nodes, 3)
	setup.Disk = f.Disk
	setup.Clients, setup.Keys, setup.OpsPerKey = runsetup.DefaultClients, runsetup.DefaultKeys, runsetup.DefaultOpsPerKey
	setup.OpTimeout = harness.Duration(runsetup.DefaultOpTimeout)
	sys, err := setup.ResolveSystem(cmd.Context())
	if err == nil {
		explicit := runsetup.Explicit{NodeCount: f.UserNode.nodes > 0, Nemesis: true, Rate: true, Time: setup.Time != 0}
		err = setup.ApplyDefaults(sys, explicit)
	}
	if err != nil {
		return sys, seedsearch.Sweep{}, err
	}
	w := seedsearch.Sweep{
		Setup: setup, First: seeds.First, Last: seeds.Last,
		Resizable: f.UserNode.nodes <= 0 && sys.IsResizable() && !hasSchedule, // it was written for the described cluster
		Command:   cli.StoreCommandLine(cmd, "run").Args(cli.GivenFlags(cmd, "--schedule")...),
	}
	if !flags.Changed("workload") {
		w.OtherWorkloads = seedsearch.FurtherWorkloads(sys)
	}
	notes, err := w.Validate(cmd.Context(), sys)
	if err == nil && f.worker < 0 {
		printNotes(cmd.ErrOrStderr(), notes)
	}
	f.setup.Skip, f.Workload = w.Setup.Skip, w.Setup.Workload
	return sys, w, err
}

// runGoStore runs the seeds, and prints their tally. A worker of a campaign runs only its share of them, and prints
// each result as JSON.
func (f *Flags) runGoStore(cmd *cobra.Command) error {
	ctx, errs := cmd.Context(), cmd.ErrOrStderr()
	if !cmd.Flags().Changed("seeds") {
		f.Seeds = defaultGoStoreSeeds
	}
	seeds, err := f.seedRange(cmd)
	if err != nil {
		return err
	}
	sys, w, err := f.planGoStoreSweep(cmd, seeds)
	if err != nil {
		return err
	}
	f.setupArgs = cli.GivenFlags(cmd, "--set", "--node-arg", "--time", "--rate", "--nodes", "--skip", "--schedule")
	if f.Workload == workloads.Register().Name { // f.Args leaves it out
		f.setupArgs = append(f.setupArgs, cli.GivenFlags(cmd, "--workload")...)
	}
	loop := &experiment.Loop{Jobs: f.Jobs}
	if f.worker >= 0 {
		w.Offset, w.Stride = uint64(f.worker), uint64(f.Jobs)
		loop.Jobs = 1
	}

	cli.PrintBuilding(errs, sys)
	options := simrunner.Options{
		Options: cli.RunnerOptions(errs, f.ResultsDir, f.Limits), Cover: f.cover != "",
		ReviewsKeptRuns: true, ChecksInterruptedRuns: true,
	}
	s, err := simrunner.New(ctx, sys, w.Setup.Test, options)
	if err != nil {
		return err
	}
	defer s.Close()
	loop.Runner = s
	sys = s.System()
	if f.budget > 0 {
		loop.Deadline = time.Now().Add(f.budget)
	}

	if f.worker >= 0 {
		out := json.NewEncoder(cmd.OutOrStdout())
		return f.Config().RunGoStore(ctx, loop, sys, w, func(r sweep.SeedResult) error { return out.Encode(r) })
	}
	names := strings.Join(append([]string{f.Workload}, w.OtherWorkloads...), " or ")
	subject := fmt.Sprintf("%s, %s, workload %s, %s", sys.Name, f.faultSource(), names, textfmt.Count(f.Jobs, "job"))
	t, stop := f.beginSweep(cmd, seeds, subject)
	err = f.Config().RunGoStore(ctx, loop, sys, w, func(r sweep.SeedResult) error {
		t.Add(r)
		return nil
	})
	stop()
	if !loop.HasTimeFor(0) && err == nil {
		t.NoteDeadline(seeds.First)
	}
	if options.Cover && t.Tally.Total().Runs > 0 {
		err = cmp.Or(err, f.reportCoverage(cmd, s.Coverage()))
	}
	return f.reportSweep(cmd, t, seeds, err)
}
