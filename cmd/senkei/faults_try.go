package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"senkei/harness/proving"
	"senkei/internal/base/textfmt"
	"senkei/internal/base/usage"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/setupcheck"
	"senkei/internal/run/systems"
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
		names, err := kinds.KindNames(f.kinds)
		if err == nil {
			kinds, err = kinds.Choose(names...)
		}
		if err != nil {
			return usage.Errorf("--nemesis: %w", err)
		}
	}
	table := newFaultTable(cmd.OutOrStdout(), sys.Name, f.json)
	for _, name := range f.runtimes {
		if ctx.Err() != nil {
			break
		}
		rt, _, err := runtimes.Choose(ctx, sys, name)
		if err != nil {
			return err
		}
		addRow := func(r proving.Row) { table.add(rt.Name, r) }
		if err := setupcheck.Faults(ctx, sys, rt, f.NodeCount, kinds, addRow); err != nil {
			return err
		}
	}
	return table.end(ctx)
}

// faultTable prints each row as it arrives, and keeps totals for the summary.
type faultTable struct {
	out      io.Writer
	w        *tabwriter.Writer
	system   string
	json     bool
	failures int
	rows     int
	injects  []time.Duration
}

func newFaultTable(out io.Writer, system string, asJSON bool) *faultTable {
	t := &faultTable{out: out, w: tabwriter.NewWriter(out, 24, 0, 2, ' ', 0), system: system, json: asJSON}
	if !asJSON {
		fmt.Fprintln(t.w, "runtime\tsystem\tfault\tinjected\tseen\thealed\tseen healed\twhat was seen")
		t.w.Flush()
	}
	return t
}

// faultRow is the JSON form of a row. Times are in milliseconds.
//
// It is the output of --json, which users' scripts read, so the JSON names must not change.
type faultRow struct {
	Runtime     string  `json:"runtime"`
	System      string  `json:"system"`
	Kind        string  `json:"kind"`
	Fault       string  `json:"fault"`
	Unsupported string  `json:"unsupported,omitempty"`
	Failed      string  `json:"failed,omitempty"`
	Inject      float64 `json:"inject_ms"`
	See         float64 `json:"see_ms"`
	Heal        float64 `json:"heal_ms"`
	SeeHealed   float64 `json:"see_healed_ms"`
	Saw         string  `json:"saw,omitempty"`
	SawHealed   string  `json:"saw_healed,omitempty"`
}

func (t *faultTable) add(runtime string, r proving.Row) {
	t.rows++
	if !r.Passes() {
		t.failures++
	} else if r.Unsupported == nil {
		t.injects = append(t.injects, r.Inject)
	}
	if t.json {
		_ = json.NewEncoder(asCode(t.out)).Encode(faultRow{
			runtime, t.system, r.Kind, r.Fault, errorLine(r.Unsupported), errorLine(r.Failed),
			milliseconds(r.Inject), milliseconds(r.See), milliseconds(r.Heal), milliseconds(r.SeeHealed),
			r.Saw, r.SawHealed,
		})
		return
	}
	text := r.Saw
	if r.SawHealed != "" {
		text += "; healed: " + r.SawHealed
	}
	times := fmt.Sprintf("%.1f ms\t%.1f ms\t%.1f ms\t%.1f ms",
		milliseconds(r.Inject), milliseconds(r.See), milliseconds(r.Heal), milliseconds(r.SeeHealed))
	switch {
	case r.Unsupported != nil:
		times, text = "-\t-\t-\t-", "unsupported: "+errorLine(r.Unsupported)
	case r.Failed != nil:
		text = "FAILED: " + errorLine(r.Failed)
	case r.Momentary:
		times = fmt.Sprintf("%.1f ms\t%.1f ms\t-\t-", milliseconds(r.Inject), milliseconds(r.See))
	}
	fmt.Fprintf(t.w, "%s\t%s\t%s\t%s\t%s\n", runtime, t.system, r.Fault, times, text)
	t.w.Flush()
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

func errorLine(err error) string {
	if err == nil {
		return ""
	}
	return strings.ReplaceAll(err.Error(), "\n", "; ")
}

// end prints the totals below the table, and returns the command's exit code as an exitStatus error.
func (t *faultTable) end(ctx context.Context) error {
	if ctx.Err() != nil {
		if !t.json {
			fmt.Fprintf(t.out, "\nInterrupted after %s, %d failed\n", textfmt.Count(t.rows, "fault"), t.failures)
		}
		return exitStatus(exitUnknown)
	}
	slices.Sort(t.injects)
	if !t.json {
		fmt.Fprintf(t.out, "\n%s, %d tried, %d failed", textfmt.Count(t.rows, "fault"),
			len(t.injects)+t.failures, t.failures)
		if len(t.injects) > 0 {
			fmt.Fprintf(t.out, "; time to inject: median %.1f ms, max %.1f ms",
				milliseconds(t.injects[len(t.injects)/2]), milliseconds(t.injects[len(t.injects)-1]))
		}
		fmt.Fprintln(t.out)
	}
	if t.failures > 0 {
		return exitStatus(exitFailed)
	}
	return nil
}
