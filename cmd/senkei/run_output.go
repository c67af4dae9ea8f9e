package main

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/harness"
	"senkei/harness/cluster/traits"
	"senkei/harness/record"
	"senkei/harness/runner"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/experiment"
	"senkei/internal/run/runcommand"
	"senkei/nemesis/scenes"
)

// This file prints the header and the progress of "senkei run", and its advice after a valid run.

// announceBuild tells the user of a build that may take long.
func announceBuild(out io.Writer, plan *runcommand.Prepared) {
	switch runtime := traits.Of(plan.Runtime.Name); {
	case runtime.SimulatesPrograms():
		cli.PrintBuilding(out, plan.System)
	case plan.Test.Bug != "" && !runtime.InProcess:
		terminal.PrintLine(out, "Building the node with its bug. The first build can take a minute or two.")
	}
}

func printRunHeader(out io.Writer, t harness.Test, why string, dir harness.Dir, verbose bool) {
	fmt.Fprintln(out, "Senkei:", describeTest(t, why))
	if t.Bug != "" {
		fmt.Fprintf(out, "The nodes have the bug %s\n", t.Bug)
	}
	if t.PromiseText != "" && verbose {
		fmt.Fprintln(out, t.PromiseText)
	}
	if t.LevelSummary != "" {
		fmt.Fprintln(out, t.LevelSummary)
	}
	fmt.Fprintf(out, "Recording to %s\n", dir)
	free := output.FreeSpace(string(dir))
	isLive := !traits.Of(t.Runtime).VirtualClock
	if isLive && (verbose || terminal.EstimateDiskUse(t) > float64(free)) {
		fmt.Fprintln(out, terminal.DescribeDiskUse(t, free))
	}
}

// describeTest describes a test in one line. why is the reason for its runtime.
func describeTest(t harness.Test, why string) string {
	kinds := cmp.Or(strings.Join(t.Nemesis, ", "), "no faults")
	load := fmt.Sprintf("workload %s with %d clients", t.Workload, t.Clients)
	if t.HasOnlyProgram() {
		load = "only the workload program"
	}
	return fmt.Sprintf("%s on %s (%s), %s for %s, %s, seed %d",
		describeNodes(t), cmdline.RuntimeName(t.Runtime), why, load, t.DescribeLength(), kinds, t.Seed)
}

// describeNodes describes a test's cluster, as in "3 × etcd" or "patroni.yaml with 3 × etcd and 3 × pg".
func describeNodes(t harness.Test) string {
	if len(t.Roles) < 2 {
		return fmt.Sprintf("%d × %s", len(t.Nodes), t.System)
	}
	var counts []string
	for _, r := range t.Roles {
		counts = append(counts, fmt.Sprintf("%d × %s", len(r.Nodes), r.Name))
	}
	return t.System + " with " + textfmt.Enumerate(counts)
}

// runPrinter is the experiment.Observer that prints a run's progress.
type runPrinter struct {
	out     io.Writer
	meter   *terminal.RunProgress
	plan    *runcommand.Prepared
	verbose bool
}

func newRunPrinter(cmd *cobra.Command, plan *runcommand.Prepared) experiment.Observer {
	out := cli.TextOutput(cmd)
	meter := terminal.NewRunProgress(out, plan.Test)
	return plan.WithWarnings(runPrinter{out: out, meter: meter, plan: plan, verbose: cli.IsVerbose(cmd)}, out)
}

func (p runPrinter) Recording(dir harness.Dir) {
	printRunHeader(p.out, p.plan.Test, p.plan.RuntimeReason, dir, p.verbose)
	cli.PrintServices(p.out, p.plan.System)
}

func (p runPrinter) KeyPrefix(prefix string) {
	fmt.Fprintf(p.out, "The keys of this run begin with %s, and stay in the store\n", prefix)
}

func (p runPrinter) Startup(line string) { p.meter.PrintPermanent("  " + line) }

func (p runPrinter) Snapshot(s runner.Snapshot) { p.meter.Show(s) }

func (p runPrinter) Finished(int64) { p.meter.Erase() }

// nextTest returns the command that would test most after the valid run of t. That is the recommended remedy of the gravest
// omission, or else a search.
func nextTest(cmd *cobra.Command, t record.Record) string {
	for _, o := range t.NotTested {
		if o.Recommended {
			return runcommand.CommandWith(cmd.Flags(), o.Flags)
		}
	}

	needed := record.SearchFlags(t.NotTested)
	if traits.Of(t.Runtime).VirtualClock {
		shared := cli.GivenFlags(cmd, "--set", "--node-arg", "--bug", "--skip", "--disk", "--workload", "--schedule", "--results")
		sweep := cmdline.Senkei("sim").Flag("system", t.System).Args(shared...).Args(needed...)
		if cmd.Flags().Changed("schedule") { // it may name any node of this cluster
			sweep = sweep.Flag("nodes", len(t.Nodes))
		}
		return sweep.String() + "  # a hundred seeds"
	}

	hunt := cli.StoreCommandLine(cmd, "hunt").Args(cli.GivenFlags(cmd, "--skip", "--disk", "--results")...).Args(needed...)
	if cmd.Flags().Changed("runtime") {
		hunt = hunt.Flag("runtime", t.Runtime)
	}
	return hunt.String()
}

// junitName returns the name of the test case of "senkei run".
func (f *runFlags) junitName() string {
	faults := cmp.Or(f.ScheduleFile, scenes.Name(f.Profile), strings.Join(f.Nemesis, ","), "none")
	name := fmt.Sprintf("%s on %s, faults: %s", f.Workload, cmdline.RuntimeName(f.Runtime), faults)
	if f.Bug != "" {
		name += ", bug: " + f.Bug
	}
	return name
}
