package main

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/checker/certificate"
	"senkei/checker/isolation"
	"senkei/harness"
	"senkei/harness/report"
	"senkei/internal/base/output"
	"senkei/internal/base/textfmt"
	"senkei/internal/check/converge"
	"senkei/internal/check/judge"
	"senkei/internal/check/pipeline"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/usage"
)

// This file implements "senkei check", which handles two kinds of input:
//
//   - A recorded run. checkRun checks it against its workload, as "senkei run" does when it ends.
//   - A history file. checkFile checks it with package pipeline.
//
// With --level, a recorded run is treated as a history file. The code that prints the results is in
// check_result.go.

// checkLimits are the flags that bound a check.
type checkLimits struct {
	time   time.Duration
	memory int64 // MiB
	// algorithm is the value of --algorithm, for the commands that call algorithmFlag.
	algorithm string
	// isSearch is set for the many runs of a hunt or a sweep; see harness.JudgeOptions.ConfirmViolationsOnly.
	isSearch bool
}

func (l *checkLimits) flags(cmd *cobra.Command) {
	*l = defaultLimits()
	cmd.Flags().DurationVar(&l.time, "check-time", l.time,
		"time limit for judging the history; beyond it the verdict is unknown")
	cmd.Flags().Int64Var(&l.memory, "memory", l.memory,
		"memory limit for judging the history, in MiB, not counting the history itself; "+
			"beyond it the verdict is unknown")
}

// algorithmFlag adds --algorithm to cmd.
func (l *checkLimits) algorithmFlag(cmd *cobra.Command) {
	cmd.Flags().StringVar(&l.algorithm, "algorithm", "",
		"decide linearizability by one algorithm only, as a cross-check: "+algorithmNames()+" (default: the quickest)")
}

func algorithmNames() string {
	return textfmt.JoinNames(checker.Algorithms(), func(a checker.Algorithm) string { return string(a) })
}

// defaultLimits returns the flags' default values.
func defaultLimits() checkLimits {
	return checkLimits{time: runcommand.DefaultCheckTime, memory: runcommand.DefaultMemoryMiB}
}

// The largest values that --check-time and --memory accept: 30 days and 16 TiB.
const (
	checkTimeMax = 30 * 24 * time.Hour
	memoryMax    = 16 << 20 // MiB
)

func (l *checkLimits) validate() error {
	if l.algorithm != "" && !slices.Contains(checker.Algorithms(), checker.Algorithm(l.algorithm)) {
		return usage.Errorf("--algorithm %q: choose one of %s", l.algorithm, algorithmNames())
	}
	return cmp.Or(
		usage.CheckRange("--check-time", l.time, 1, checkTimeMax),
		usage.CheckRange("--memory", l.memory, 1, memoryMax),
	)
}

func (l *checkLimits) checker() checker.Limits {
	return checker.Limits{MemoryBytes: l.memory << 20, Algorithm: checker.Algorithm(l.algorithm)}
}

// checkFlags holds the flags that control how a history is checked.
type checkFlags struct {
	checkLimits
	workload, model string
	settle          time.Duration
	level           string // isolation level, for transactions
	certificate     output.File
	report          output.File // only for history files; a run has its own report
	evidence        bool        // set for --json; see pipeline.Request.Evidence
	historyFlags
}

func checkCommand() *cobra.Command {
	j := newCheckFlags()
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "check RUN|FILE",
		Short: "Judge a history file, or a recorded run again",
		Long: `Judge a recorded run, such as store/latest, again from its files, or judge any history file:
JSON Lines, a table with a row for each operation (CSV, TSV or JSON), a Jepsen history, or a Porcupine
log, plain or compressed with gzip or zstd. You can also name the directory of a Jepsen run, or - for
standard input.
The exit code is 0 if the history is valid, 1 if a violation was found, 2 if the verdict is unknown.
With --certificate it also writes a proof, which ` + "`senkei verify`" + ` checks without searching.`,
		Args: usageArgs(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := j.validate(); err != nil {
				return err
			}
			input, isRun, err := locate(args[0])
			if err != nil {
				return usage.Wrap(err)
			}
			if err := j.validateOutputs(input); err != nil {
				return err
			}
			j.evidence = asJSON
			var result checkResult
			if isRun && j.level == "" { // with --level, a run is checked like a history file
				result, err = j.checkRun(cmd, harness.Dir(args[0]))
			} else {
				result, err = j.checkFile(cmd, input)
			}
			if err != nil {
				return err
			}
			recordJUnit(cmd.Context(), result.junitCase("check", args[0]))
			return result.print(cmd, asJSON)
		},
	}
	j.flags(cmd)
	cmd.Flags().StringVar(&j.level, "level", "",
		"judge transactions by this isolation `LEVEL`: "+strings.Join(isolation.LevelNames(), ", ")+
			" (default: all, and the exit code is that of the strongest one)")
	cmd.Flags().StringVar(&j.certificate.Path, "certificate", "", "write a proof of the verdict to `FILE`")
	cmd.Flags().StringVar(&j.report.Path, "report", "", "write a page with the history and its verdict to `OUT.html`")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the result as JSON")
	return cmd
}

func newCheckFlags() checkFlags {
	return checkFlags{
		settle:      converge.DefaultSettle,
		certificate: output.File{Flag: "--certificate", Mark: certificate.Mark},
		report:      output.File{Flag: "--report", Mark: report.Mark},
	}
}

// validateOutputs checks that the output files can be written, before any work is done.
func (f *checkFlags) validateOutputs(input string) error {
	f.certificate.Inputs, f.report.Inputs = []string{input}, []string{input}
	if err := output.ValidateAll(f.certificate, f.report); err != nil {
		return usage.Wrap(err)
	}
	return nil
}

// flags adds to cmd the flags that all commands for checking a history file share.
func (f *checkFlags) flags(cmd *cobra.Command) {
	f.checkLimits.flags(cmd)
	f.historyFlags.flags(cmd)
	cmd.Flags().StringVar(&f.workload, "workload", "",
		"judge by the property of the workload `NAME` (default for a run: its own workload)")
	cmd.Flags().StringVar(&f.model, "model", "",
		"judge the file by the model `NAME`; senkei models lists them (default: register)")
	cmd.Flags().DurationVar(&f.settle, "settle", converge.DefaultSettle,
		"for the eventual models: how long replicas may lag after the last update or fault")
	f.algorithmFlag(cmd)
}

// checkRun checks the recorded run in dir. It returns an error if the user gave a flag that applies only to
// history files.
func (f checkFlags) checkRun(cmd *cobra.Command, dir harness.Dir) (checkResult, error) {
	if f.settle != converge.DefaultSettle {
		return checkResult{}, usage.Errorf("%s is a run, which has its own settle time; omit --settle", dir)
	}
	if f.model != "" || f.report.Path != "" || f.historyFlags.anySet() {
		return checkResult{}, usage.Errorf("%s is a run: it is judged by its workload, and has a report. "+
			"Omit --model, --report, --format, --keyed, --gaps, --order, --time-unit, --columns, "+
			"--map, --ignore, --unpack-ratio and --initial, which are for history files", dir)
	}
	return f.judgeRun(cmd.Context(), cmd.ErrOrStderr(), dir)
}

// judgeRun checks the recorded run in dir, and shows the progress on terminal. Every command that prints the
// verdict of a run gets it here. The run's own workload applies, unless --workload names another.
func (f checkFlags) judgeRun(ctx context.Context, terminal io.Writer, dir harness.Dir) (checkResult, error) {
	ctx, cancel := judge.WithTimeLimit(ctx, f.time)
	defer cancel()
	ctx, shown := showCheckProgress(ctx, terminal)
	defer shown.close()
	o := harness.JudgeOptions{
		Limits: f.checker(), Certificate: harness.Output(f.certificate), ConfirmViolationsOnly: f.isSearch,
	}
	r, err := runcommand.Judge(ctx, dir, f.workload, o)
	if r.Verdict == "" {
		return checkResult{}, err
	}
	return checkResult{Result: r, WriteErr: err}, nil
}

// request validates the flags, and converts them into the argument of pipeline.Check.
func (f checkFlags) request(cmd *cobra.Command) (req pipeline.Request, err error) {
	req = pipeline.Request{
		Model: f.model, Level: f.level, Report: f.report, Certificate: f.certificate, Evidence: f.evidence,
		Settle: f.settle,
	}
	if f.settle < 0 || cmd.Flags().Changed("settle") && !pipeline.IsEventual(f.model) {
		return req, usage.Errorf("--settle takes a duration of at least 0, and needs a model such as eventual-set")
	}
	if cmd.Flags().Changed("memory") {
		req.Limits = f.checkLimits.checker()
	}
	req.Limits.Algorithm = checker.Algorithm(f.algorithm)
	req.Read.Options, err = f.historyFlags.options()
	if err != nil {
		return req, err
	}
	req.Initial, err = parseInitial(f.initial)
	if err != nil || f.workload == "" {
		return req, err
	}
	if f.model != "" {
		return req, usage.Errorf("--workload and --model both choose how to judge a history file; pass only one")
	}
	w, err := usage.FindWorkload(f.workload)
	if err != nil {
		return req, err
	}
	err = req.UseWorkload(w.Property, len(f.initial) > 0)
	return req, err
}

// checkFile checks the history file at path, and shows the progress on standard error.
func (f checkFlags) checkFile(cmd *cobra.Command, path string) (checkResult, error) {
	req, err := f.request(cmd)
	if err != nil {
		return checkResult{}, err
	}

	ctx, cancel := judge.WithTimeLimit(cmd.Context(), f.time)
	defer cancel()
	ctx, shown := showCheckProgress(ctx, cmd.ErrOrStderr())
	c, err := runcommand.CheckFile(ctx, path, req, reportCommand(cmd, path))
	shown.close()

	f.printNotes(c.FileNotes)
	return checkResult(c), err
}
