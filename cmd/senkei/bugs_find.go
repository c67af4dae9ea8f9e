package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"senkei/harness/catalogue"
	"senkei/harness/cluster/processes"
	"senkei/harness/simulation"
	"senkei/internal/base/output"
	"senkei/internal/base/usage"
	"senkei/internal/batch/cataloguerunner"
	"senkei/internal/batch/sweep"
	"senkei/internal/batch/worker"
	"senkei/node/bugs"
)

// This file implements "senkei bugs find", which measures how soon the simulator finds each injected bug. For
// each bug, the command first runs the "directed plan", a stored simulation that is known to trigger the bug.
// It then tries random seeds.
//
// The choice of bug applies to a whole process. The command therefore starts one worker process for each bug,
// by rerunning itself with the hidden --worker flag.

// findFlags are the flags of "senkei bugs find".
type findFlags struct {
	seeds, write, plans string
	results, corpus     string
	jobs, enough        int
	directed, worker    bool
	shrink              time.Duration
}

func bugsFindCommand() *cobra.Command {
	f := findFlags{}
	cmd := &cobra.Command{
		Use:   "find [NAME…]",
		Short: "Inject each bug into simulated nodes, and show how soon and by which check it is found",
		Long: `Put each bug, or only the named ones, into simulated nodes. First its directed plan must show it. Then
seeds of the default mix of profiles and workloads look for it. The exit code is 1 if a directed plan
is not found by the check that the catalogue names.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			all, err := selectBugs(args)
			if err != nil {
				return err
			}
			seeds, err := parseSeeds(f.seeds)
			if err != nil {
				return err
			}
			if err := usage.CheckRange("--jobs", f.jobs, 1, 256); err != nil {
				return err
			}
			if f.corpus != "" {
				if _, err := simulation.ReadCorpus(f.corpus); err != nil {
					return usage.Errorf("--corpus: %w", err)
				}
			}
			if f.worker {
				return f.hunt(cmd.OutOrStdout(), all[0], seeds)
			}
			if f.write != "" {
				_ = os.MkdirAll(filepath.Dir(f.write), 0o755) // Validate reports a missing folder
			}
			if err := f.reportFile().Validate(); err != nil {
				return usage.Wrap(err)
			}
			results, err := f.huntInWorkers(cmd, all)
			if cmd.Context().Err() != nil {
				done := slices.DeleteFunc(results, func(r catalogue.Result) bool { return r.Bug == "" })
				fmt.Fprintf(cmd.OutOrStdout(), "Interrupted after %d of %d bugs. With --results FILE, "+
					"the same command continues from there.\n", len(done), len(all))
				return exitStatus(exitUnknown)
			}
			if err != nil {
				return err
			}
			return f.writeResults(context.WithoutCancel(cmd.Context()), cmd.OutOrStdout(), results)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.seeds, "seeds", "1-1000", "which seeds to try for each bug")
	flags.IntVar(&f.enough, "enough", 3, "go on to the next bug after this many finds")
	flags.IntVar(&f.jobs, "jobs", runtime.NumCPU(), "how many processes share the work")
	flags.BoolVar(&f.directed, "directed", false, "try the directed plans alone")
	flags.StringVar(&f.write, "report", "",
		"write the findings as a Markdown page to this `FILE`, with its pictures in a folder beside it")
	flags.StringVar(&f.plans, "plans", "",
		"if a directed plan does not show its bug, search for a new one and write it to this `FOLDER`")
	flags.StringVar(&f.corpus, "corpus", "",
		"draw half of the plans from those in this `FOLDER`, which senkei sim --corpus fills")
	flags.StringVar(&f.results, "results", "", "keep the results in this `FILE`, and skip the bugs that it already has")
	flags.DurationVar(&f.shrink, "shrink", time.Minute, "how long to look for each such plan")
	flags.BoolVar(&f.worker, "worker", false, "look for one bug in this process, and print the result as JSON")
	_ = flags.MarkHidden("worker") // fails only for an undefined flag
	return cmd
}

// These texts show that a file is an earlier output of "senkei bugs find"; see [output.File].
const (
	reportMark  = "# Known bugs\n\nThese bugs can be built into the reference node"
	pictureMark = `font-family="sans-serif" font-size="11">` + "\n<rect"
	planMark    = `"replay": "senkei `
)

func (f *findFlags) reportFile() output.File {
	return output.File{Flag: "--report", Path: f.write, Mark: reportMark}
}

// hunt runs in a worker process. It simulates the seeds in s to look for the given bug, and writes the result
// to out as JSON. This binary must have been built with the bug.
func (f *findFlags) hunt(out io.Writer, bug bugs.Bug, s sweep.Range) error {
	worker.TuneRuntime()
	order := catalogue.Order{
		Bug: bug.Name, First: s.First, Last: s.Last, Enough: f.enough, Corpus: f.corpus, CPU: processes.Used,
	}
	if f.directed {
		order.Last = 0
	}
	if f.plans != "" {
		order.Shrink = f.shrink
	}
	result, err := catalogue.Hunt(order)
	if err != nil {
		return err
	}
	return json.NewEncoder(out).Encode(result)
}

// huntInWorkers starts a worker process for each bug, and prints a line as each worker finishes.
func (f *findFlags) huntInWorkers(cmd *cobra.Command, all []bugs.Bug) ([]catalogue.Result, error) {
	pace := pace{began: time.Now()}
	return cataloguerunner.Run(cmd.Context(), all, cataloguerunner.Options{
		Args: commandLine(cmd), Jobs: f.jobs, ResultsFile: f.results,
		OnResult: func(finished int, bug bugs.Bug, r catalogue.Result) {
			fmt.Fprintf(cmd.ErrOrStderr(), "%d of %d%s: %s\n", finished, len(all), pace.advance(len(all)-finished), r.Line(bug))
		},
	})
}

// writeResults writes the files that --plans and --report ask for, and prints the summary.
//
// It also decides the exit code. Each bug has a stored simulation that is known to trigger it. If such a
// simulation ran and the expected check missed the bug, the returned error makes senkei exit with exitInvalid.
func (f *findFlags) writeResults(ctx context.Context, out io.Writer, results []catalogue.Result) error {
	pictures := strings.TrimSuffix(f.write, filepath.Ext(f.write)) // a folder next to the page
	page, err := catalogue.Page(results, filepath.Base(pictures))
	if err != nil {
		return err
	}
	for _, r := range results {
		if f.write != "" && r.Picture != "" {
			picture := output.File{Flag: "--report", Path: filepath.Join(pictures, r.Bug+".svg"), Mark: pictureMark}
			_ = os.MkdirAll(pictures, 0o755) // Write reports a missing folder
			if err := picture.Write(ctx, output.Bytes([]byte(r.Picture))); err != nil {
				return err
			}
		}
		if r.New {
			plan := output.File{Flag: "--plans", Path: filepath.Join(f.plans, r.Bug+".json"), Mark: planMark}
			text, err := json.MarshalIndent(r.Plan, "", "  ")
			if err != nil {
				return err
			}
			if err := plan.Write(ctx, output.Bytes(append(text, '\n'))); err != nil {
				return err
			}
		}
	}
	if err := f.reportFile().Write(ctx, output.Bytes([]byte(page.Text))); err != nil {
		return err
	}
	fmt.Fprintln(out, page.Summary)
	if page.Missed > 0 {
		return exitStatus(exitInvalid)
	}
	return nil
}
