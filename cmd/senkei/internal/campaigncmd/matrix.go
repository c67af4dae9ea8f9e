package campaigncmd

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/base/checkout"
	"senkei/internal/base/output"
	"senkei/internal/campaign/campaignrunner"
	"senkei/internal/campaign/matrix"
	"senkei/internal/run/runtimes"
	"senkei/internal/run/systems"
	"senkei/internal/run/tally"
	"senkei/internal/run/usage"
)

// This file implements "senkei matrix", which runs every combination of several systems, workloads, faults
// and seeds. Package matrix lists the combinations and summarizes the results. Each combination is a separate
// "senkei run".

// matrixFlags are the flags of "senkei matrix".
type matrixFlags struct {
	matrix      matrix.Matrix // the fields set by flags
	store, page string
	jobs        int
}

// Matrix returns the command "senkei matrix".
func Matrix() *cobra.Command {
	var f matrixFlags
	cmd := &cobra.Command{
		Use:   "matrix [FILE]",
		Short: "Run every combination of several systems, workloads, faults and seeds",
		Long: `FILE is YAML. It has the lists systems, bugs, workloads, faults (for each run: kinds joined by commas, a
profile, or none), runtimes and arguments (flags of every run), and the fields name, seeds and time. Flags
override FILE. If you repeat the command, it runs only what is missing or failed.
The exit code is 255 if Senkei failed in a run, or 253 if the disk was full; else 1, 2 or 0.`,
		Args: cli.UsageArgs(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, args) },
	}
	flags := cmd.Flags()
	flags.StringVar(&f.matrix.Name, "name", "",
		"`NAME` of the matrix's folder in --results (default: from FILE, or matrix)")
	flags.StringSliceVar(&f.matrix.Systems, "system", nil, "the stores under test: "+systems.Choices())
	flags.StringSliceVar(&f.matrix.Bugs, "bug", nil,
		"bugs to build into the reference store, one per run: those that senkei bugs lists, or all")
	flags.StringSliceVar(&f.matrix.Workloads, "workload", nil, "what clients do: those that senkei workloads lists")
	flags.StringArrayVar(&f.matrix.Faults, "nemesis", nil,
		"`KINDS` of faults of a run, joined by commas, or a profile of senkei run, or none; may be given several times")
	flags.StringSliceVar(&f.matrix.Runtimes, "runtime", nil, "where nodes run: "+runtimes.Choices())
	flags.StringVar(&f.matrix.Seeds, "seeds", "", "which seeds, such as 7 or 1-3 (default 1)")
	flags.StringVar(&f.matrix.Time, "time", "", "how long each run lasts, such as 60s")
	flags.StringArrayVar(&f.matrix.Arguments, "argument", nil,
		"a `FLAG` of every run, such as --argument=--clients=20; may be given several times")
	flags.IntVar(&f.jobs, "jobs", 1, "how many runs at a time; they share this machine, so do not overload it")
	flags.StringVar(&f.store, "results", checkout.ResultsDir()+"/matrix", "the `FOLDER` in which matrices and their runs are kept")
	flags.StringVar(&f.page, "report", "",
		"also write the summary as a Markdown page to this `FILE`, with the reasons")
	flags.Bool("json", false, cli.GroupsJSONUsage)
	return cmd
}

func (f *matrixFlags) run(cmd *cobra.Command, args []string) error {
	ctx, out := cmd.Context(), cli.TextOutput(cmd)
	m, err := campaignrunner.ReadMatrix(f.matrix, args...)
	if err != nil {
		return err
	}
	if err := usage.CheckRange("--jobs", f.jobs, 1, 100); err != nil {
		return err
	}
	options, err := campaignrunner.MatrixOptions(m)
	if err != nil {
		return err
	}
	page := output.File{Flag: "--report", Path: f.page, Mark: matrix.PageMark, Inputs: args}
	if err := page.Validate(); err != nil {
		return usage.Wrap(err)
	}

	options.Known = cli.KnownFailures(cmd)
	options.Parallel = f.jobs
	options.Dir = filepath.Join(f.store, m.Name)
	options.Tell = newCellPrinter(out, cli.IsVerbose(cmd))
	all, endedEarly := matrix.Run(ctx, m, options)
	t, err := matrix.Conclude(ctx, all, endedEarly)
	if endedEarly != nil {
		return cmp.Or(err, reportMatrix(cmd, m.Name, all, t))
	}

	fmt.Fprintln(out)
	if err := matrix.Summarize(out, all); err != nil {
		return err
	}
	cli.ReplaceJUnit(ctx, func(w io.Writer) error { return matrix.WriteJUnit(w, m.Name, all) })
	if err := page.Write(ctx, func(w io.Writer) error { return matrix.WritePage(w, m.Name, all) }); err != nil {
		return err
	}

	verdict := reportMatrix(cmd, m.Name, all, t)
	return cmp.Or(matrixFailure(all, t), verdict)
}

// matrixFailure returns the exit code, as an error, of a matrix that ran to its end but could not do its tests. That
// code outranks the verdict, even a violation. The result is nil for any other matrix.
func matrixFailure(all []matrix.Outcome, t *tally.Tally) error {
	switch failed := matrix.FailedRuns(all); {
	case len(failed) > 0 && failed[0].DiskFull:
		return cli.ExitStatus(cli.ExitDiskFull)
	case len(failed) > 0:
		return cli.ExitStatus(cli.ExitFailed)
	case t.Total().Runs == 0: // this machine offers none of the combinations
		return cli.ExitStatus(cli.ExitUsage)
	default:
		return nil
	}
}
