package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/harness/record"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/internal/run/usage"
	"senkei/internal/setupcheck"
	"senkei/internal/setupcheck/proving"
	"senkei/nemesis/schedulefile"
)

// This file implements "senkei faults try", which checks that fault injection works. On each runtime, it
// starts a small cluster, injects and heals each kind of fault once, and prints the effect that it saw.
// Package setupcheck does the injecting and measuring.

// tryFlags are the flags of "senkei faults try".
type tryFlags struct {
	runsetup.Options
	runtimes, kinds []string
	json            bool
}

func tryFaultsCommand() *cobra.Command {
	f := tryFlags{}
	cmd := &cobra.Command{
		Use:   "try",
		Short: "Inject and heal every fault once in a small cluster, and show its measured effect",
		RunE:  func(cmd *cobra.Command, _ []string) error { return f.run(cmd) },
	}
	flags := cmd.Flags()
	runcommand.AddSystemFlags(flags, &f.Options)
	flags.StringSliceVar(&f.runtimes, "runtime", []string{"docker", "local", "sim"},
		"where the nodes run, one runtime after the other: "+runtimes.Choices())
	flags.StringSliceVar(&f.kinds, "nemesis", nil, "`KINDS` of faults, as senkei faults lists them (default: all)")
	flags.IntVar(&f.NodeCount, "nodes", 3, "how many nodes, 1 to 9")
	flags.BoolVar(&f.json, "json", false, "print one JSON object per line")
	return cmd
}

// run tries each fault on each runtime, and prints a row for each attempt. It returns an error if any attempt
// fails.
func (f *tryFlags) run(cmd *cobra.Command) error {
	if slices.Contains(f.runtimes, record.GoSim) {
		return usage.Errorf("--runtime %q: choose one of %s", record.GoSim, runtimes.Choices())
	}

	ctx := cmd.Context()
	sys, err := f.ResolveSystem(ctx)
	if err != nil {
		return err
	}
	if err := f.ApplyDefaults(sys, runsetup.Explicit{NodeCount: cmd.Flags().Changed("nodes")}); err != nil {
		return err
	}
	if err := f.CheckNodeCount(sys); err != nil {
		return err
	}
	if sys.IsRunning() && !cmd.Flags().Changed("runtime") {
		f.runtimes = []string{runtimes.Auto}
	}
	kinds := systems.FaultKinds(sys)
	if len(f.kinds) > 0 {
		names, err := schedulefile.KindNames(kinds, f.kinds)
		if err == nil {
			kinds, err = kinds.Choose(names...)
		}
		if err != nil {
			return usage.Errorf("--nemesis: %w", err)
		}
	}
	table := newFaultTable(cmd.OutOrStdout(), sys.Name, f.json)
	if err := setupcheck.FaultsOnRuntimes(ctx, sys, f.runtimes, f.NodeCount, kinds, table.add); err != nil {
		return err
	}
	return table.end(ctx)
}

// faultTable prints each row as it arrives, and keeps totals for the summary.
type faultTable struct {
	out    io.Writer
	w      *tabwriter.Writer
	system string
	json   bool
	totals setupcheck.FaultTotals
}

func newFaultTable(out io.Writer, system string, asJSON bool) *faultTable {
	t := &faultTable{out: out, w: tabwriter.NewWriter(out, 24, 0, 2, ' ', 0), system: system, json: asJSON}
	if !asJSON {
		fmt.Fprintln(t.w, "runtime\tsystem\tfault\tinjected\tseen\thealed\tseen healed\twhat was seen")
		t.w.Flush()
	}
	return t
}

func (t *faultTable) add(runtime string, r proving.Row) {
	t.totals.Add(r)
	row := setupcheck.NewFaultRow(runtime, t.system, r)
	if t.json {
		_ = json.NewEncoder(terminal.AsCode(t.out)).Encode(row)
		return
	}

	text := row.Saw
	if row.SawHealed != "" {
		text += "; healed: " + row.SawHealed
	}
	times := fmt.Sprintf("%.1f ms\t%.1f ms\t%.1f ms\t%.1f ms", row.Inject, row.See, row.Heal, row.SeeHealed)
	switch {
	case r.Unsupported != nil:
		times, text = "-\t-\t-\t-", "unsupported: "+row.Unsupported
	case r.Failed != nil:
		text = "FAILED: " + row.Failed
	case r.Momentary:
		times = fmt.Sprintf("%.1f ms\t%.1f ms\t-\t-", row.Inject, row.See)
	}
	fmt.Fprintf(t.w, "%s\t%s\t%s\t%s\t%s\n", runtime, t.system, row.Fault, times, text)
	t.w.Flush()
}

// end prints the totals below the table, and returns the command's exit code as an cli.ExitStatus error.
func (t *faultTable) end(ctx context.Context) error {
	faults, failures := textfmt.Count(t.totals.Rows, "fault"), t.totals.Failures
	if ctx.Err() != nil {
		if !t.json {
			fmt.Fprintf(t.out, "\nInterrupted after %s, %d failed\n", faults, failures)
		}
		return cli.ExitStatus(cli.ExitUnknown)
	}

	if !t.json {
		fmt.Fprintf(t.out, "\n%s, %d tried, %d failed", faults, t.totals.Tried(), failures)
		if median, longest, ok := t.totals.InjectTimes(); ok {
			fmt.Fprintf(t.out, "; time to inject: median %.1f ms, max %.1f ms",
				setupcheck.Milliseconds(median), setupcheck.Milliseconds(longest))
		}
		fmt.Fprintln(t.out)
	}
	if failures > 0 {
		return cli.ExitStatus(cli.ExitFailed)
	}
	return nil
}
