package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
)

// A trial is one run of the main test on a broken node.
type trial struct {
	bug, plan string
	seed      uint64
	outcome   outcome // empty until the run has been judged
}

type outcome string

const (
	missed    outcome = "VALID"
	undecided outcome = "UNKNOWN"
	found     outcome = "found"
	crashed   outcome = "crash" // found, but a node's own crash was the only sign when the run stopped
)

// result holds the fields of result.json that are needed here. Every release has them.
type result struct {
	Verdict, Reason, Duration string
	Operations                struct{ OK int }
	Checks                    struct {
		Parts []struct{ Property, Verdict string }
	}
}

// crashProperties are the checks that fail if a node stops on its own assertion.
var crashProperties = []string{"no server crashed", "node recovery"}

func (r result) outcome() outcome {
	switch r.Verdict {
	case "valid":
		return missed
	case "unknown":
		return undecided
	}

	for _, part := range r.Checks.Parts {
		if part.Verdict == "invalid" && !slices.Contains(crashProperties, part.Property) {
			return found
		}
	}
	return crashed
}

// run carries out t, and sets its outcome. Stopping at the first violation changes nothing before it.
func (o options) run(ctx context.Context, t *trial) error {
	dir := filepath.Join(o.dir, t.bug)
	args := []string{
		"run", "--runtime=docker", "--fail-fast", "--discard", "--json",
		fmt.Sprint("--seed=", t.seed), "--results", filepath.Join(dir, fmt.Sprint(t.plan, "-", t.seed)),
	}
	cmd := exec.CommandContext(ctx, filepath.Join(dir, "senkei"), append(args, planFlags[t.plan]...)...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // so that it removes its containers
	var progress strings.Builder
	cmd.Stderr = &progress

	out, exit := cmd.Output()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	var r result
	if json.Unmarshal(out, &r) != nil || r.Verdict == "" {
		return fmt.Errorf("%s gave no verdict (%v):\n%s", cmd, exit, &progress)
	}

	t.outcome = r.outcome()
	fmt.Fprintf(os.Stderr, "%s, plan %s, seed %d: %s after %s and %d successful operations. %.150s\n",
		t.bug, t.plan, t.seed, t.outcome, r.Duration, r.Operations.OK, r.Reason)
	return nil
}

// printTable prints a row for each bug, and then each plan's score. The trials must be grouped by bug.
func printTable(out io.Writer, plans []string, trials []trial) {
	var bugs []string
	cells := map[[2]string][]string{}
	for _, t := range trials {
		bugs = append(bugs, t.bug)
		cell := [2]string{t.bug, t.plan}
		cells[cell] = append(cells[cell], string(t.outcome))
	}

	w := tabwriter.NewWriter(out, 0, 0, 3, ' ', 0)
	fmt.Fprintln(w, "bug\t"+strings.Join(plans, "\t"))
	for _, bug := range slices.Compact(bugs) {
		fmt.Fprint(w, bug)
		for _, plan := range plans {
			fmt.Fprint(w, "\t", strings.Join(cells[[2]string{bug, plan}], " "))
		}
		fmt.Fprintln(w)
	}
	_ = w.Flush() // there is nowhere left to report a failure

	for _, plan := range plans {
		counts, runs := map[outcome]int{}, 0
		for _, t := range trials {
			if t.plan == plan {
				counts[t.outcome]++
				runs++
			}
		}
		fmt.Fprintf(out, "%s: INVALID in %d of %d runs, %d of them only by a crash; UNKNOWN in %d\n",
			plan, counts[found]+counts[crashed], runs, counts[crashed], counts[undecided])
	}
}
