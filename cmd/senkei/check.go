package main

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/checker/certificate"
	"senkei/checker/isolation"
	"senkei/harness"
	"senkei/harness/loop"
	"senkei/harness/report"
	"senkei/internal/converge"
	"senkei/internal/judge"
	"senkei/internal/junit"
	"senkei/internal/maelstrom"
	"senkei/internal/output"
	"senkei/internal/pipeline"
	"senkei/internal/textfmt"
	"senkei/internal/usage"
	"senkei/internal/violation"
	"senkei/workloads"
)

// This file implements `senkei check`, which handles two kinds of input:
//
//   - A recorded run. checkRun checks it against its workload, as `senkei run` does when it ends.
//   - A history file. checkFile checks it with package `pipeline`.
//
// With --level, a recorded run is treated as a history file. The code that prints the results is in
// check_result.go.

// checkLimits are the flags that bound a check.
type checkLimits struct {
	time   time.Duration
	memory int64 // MiB
}

func (l *checkLimits) flags(cmd *cobra.Command) {
	*l = defaultLimits()
	cmd.Flags().DurationVar(&l.time, "check-time", l.time,
		"time limit for judging the history; beyond it the verdict is unknown")
	cmd.Flags().Int64Var(&l.memory, "memory", l.memory,
		"memory limit for judging the history, in MiB, not counting the history itself; "+
			"beyond it the verdict is unknown")
}

// defaultLimits returns the flags' default values.
func defaultLimits() checkLimits { return checkLimits{time: time.Minute, memory: 1024} }

// The largest values that --check-time and --memory accept: 30 days and 16 TiB.
const (
	checkTimeMax = 30 * 24 * time.Hour
	memoryMax    = 16 << 20 // MiB
)

func (l *checkLimits) validate() error {
	return cmp.Or(
		usage.CheckRange("--check-time", l.time, 1, checkTimeMax),
		usage.CheckRange("--memory", l.memory, 1, memoryMax),
	)
}

func (l *checkLimits) checker() checker.Limits { return checker.Limits{MemoryBytes: l.memory << 20} }

// checkFlags holds the flags that control how a history is checked.
type checkFlags struct {
	checkLimits
	workload, model string
	algorithm       string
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
		Short: "Judge a recorded run, or a history file, again",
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
			ctx, cancel := judge.WithTimeLimit(cmd.Context(), j.time)
			defer cancel()
			j.evidence = asJSON
			var result checkResult
			if isRun && j.level == "" { // with --level, a run is checked like a history file
				result, err = j.checkRun(ctx, cmd.ErrOrStderr(), harness.Dir(args[0]))
			} else {
				result, err = j.checkFile(ctx, cmd, input)
			}
			if err != nil {
				return err
			}
			recordJUnit(cmd.Context(), junit.FromVerdict("check", args[0], result.Checks, 0))
			return result.print(cmd.OutOrStdout(), asJSON)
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
func (j *checkFlags) validateOutputs(input string) error {
	j.certificate.Inputs, j.report.Inputs = []string{input}, []string{input}
	if err := output.ValidateAll(j.certificate, j.report); err != nil {
		return usage.Wrap(err)
	}
	return nil
}

// flags adds to cmd the flags that all commands for checking a history file share.
func (j *checkFlags) flags(cmd *cobra.Command) {
	j.checkLimits.flags(cmd)
	j.historyFlags.flags(cmd)
	cmd.Flags().StringVar(&j.workload, "workload", "",
		"judge by the property of the workload `NAME` (default for a run: its own workload)")
	cmd.Flags().StringVar(&j.model, "model", "",
		"judge the file by the model `NAME`; senkei models lists them (default: register)")
	cmd.Flags().DurationVar(&j.settle, "settle", converge.DefaultSettle,
		"for the eventual models: how long replicas may lag after the last update or fault")
	cmd.Flags().StringVar(&j.algorithm, "algorithm", "",
		"judge the file by one algorithm only, as a cross-check: "+
			textfmt.JoinNames(checker.Algorithms(), func(a checker.Algorithm) string {
				return string(a)
			})+" (default: the quickest)")
}

// checkRun checks the recorded run in dir, and writes its progress to `terminal`. It returns an error if the
// user gave a flag that applies only to history files.
func (j checkFlags) checkRun(ctx context.Context, terminal io.Writer, dir harness.Dir) (checkResult, error) {
	if j.settle != converge.DefaultSettle {
		return checkResult{}, usage.Errorf("%s is a run, which has its own settle time; omit --settle", dir)
	}
	choosesCheck := j.model != "" || j.algorithm != ""
	if choosesCheck || j.report.Path != "" || j.historyFlags.anySet() {
		return checkResult{}, usage.Errorf("%s is a run: it is judged by its workload, and has a report. "+
			"Omit --model, --algorithm, --report, --format, --keyed, --gaps, --order, --time-unit, --columns, "+
			"--map, --ignore, --unpack-ratio and --initial, which are for history files", dir)
	}
	ctx, shown := showCheckProgress(ctx, terminal)
	defer shown.close()
	t, err := dir.ReadTest()
	if err != nil {
		return checkResult{}, err
	}
	lim := j.checkLimits.checker()
	lim.Orders = j.certificate.Path != ""
	w, r, err := j.judgeRun(ctx, dir, t, lim)
	if r.Verdict == "" {
		return checkResult{}, err
	}
	if err != nil {
		r.Report = ""
	} else if lim.Orders {
		var proof *pipeline.Proof
		if proof, err = certifyRun(ctx, dir, w.At(t.Level), r, lim); err == nil {
			j.printNotes(proof.Notes)
			err = proof.Write(ctx, j.certificate)
		}
	}
	return checkResult{Result: r, writeErr: err}, nil
}

// judgeRun checks the recorded run in dir. It checks the property of the workload that the run used, unless
// --workload names another workload.
func (j checkFlags) judgeRun(
	ctx context.Context, dir harness.Dir, t harness.Test, lim checker.Limits,
) (w workloads.Workload, r harness.Result, err error) {
	if t.Runtime == harness.Maelstrom && j.workload == "" {
		if w, err = maelstrom.WorkloadOf(dir, t); err == nil {
			r, err = maelstrom.Judge(ctx, dir, lim)
		}
		return w, r, err
	}
	if w, err = usage.FindWorkload(cmp.Or(j.workload, t.Workload)); err == nil {
		r, err = harness.Judge(ctx, dir, w, harness.RunProperties(), lim)
	}
	return w, r, err
}

// certifyRun returns a certificate for r, the result of the run in dir. The certificate covers only the
// property that the workload w tests, such as linearizability or an isolation level. It says nothing about
// the run's other checks.
func certifyRun(
	ctx context.Context, dir harness.Dir, w workloads.Workload, r harness.Result, lim checker.Limits,
) (*pipeline.Proof, error) {
	level, byLevel := isolation.LevelOf(w.Property)
	if !byLevel {
		m, err := modelOf(w)
		if err != nil {
			return nil, err
		}
		ctx, release := judge.GuardMemory(ctx, lim)
		defer release()
		return pipeline.CertifyOperations(ctx, m, m.Property, *r.History, subVerdict(r.Checks, m.Property.Name()))
	}
	in, err := pipeline.Read(ctx, dir.History(), pipeline.ReadOptions{})
	if err != nil {
		return nil, err
	}
	defer in.Close()
	if in.Transactions == nil {
		return nil, usage.Errorf("%s holds no transactions, so there is nothing to prove; omit --certificate", dir)
	}
	ctx, release := judge.GuardMemory(ctx, lim)
	defer release()
	whole, err := pipeline.CheckLevels(ctx, in.Transactions, isolation.Options{Level: string(level)})
	if err != nil {
		return nil, err
	}
	if whole.Verdict == checker.Invalid && slices.ContainsFunc(r.Checks.Parts, func(v checker.Verdict) bool {
		return v.Property == level.Words() && v.Status == checker.Valid
	}) {
		const reason = "the run was judged without transactions that read writes a crash may roll back, " +
			"but a certificate covers the whole history"
		whole.Decisive = []isolation.Verdict{{Level: level, Reason: reason}}
	}
	return pipeline.CertifyLevels(ctx, in.Transactions, whole)
}

// request validates the flags, and converts them into the argument of pipeline.Check.
func (j checkFlags) request(cmd *cobra.Command) (req pipeline.Request, err error) {
	req = pipeline.Request{
		Model: j.model, Level: j.level, Report: j.report, Certificate: j.certificate, Evidence: j.evidence,
		Settle: j.settle,
	}
	if j.settle < 0 || cmd.Flags().Changed("settle") && !pipeline.IsEventual(j.model) {
		return req, usage.Errorf("--settle takes a duration of at least 0, and needs a model such as eventual-set")
	}
	if cmd.Flags().Changed("memory") {
		req.Limits = j.checkLimits.checker()
	}
	req.Limits.Algorithm = checker.Algorithm(j.algorithm)
	if j.algorithm != "" && !slices.Contains(checker.Algorithms(), req.Limits.Algorithm) {
		return req, usage.Errorf("--algorithm %q: choose one of %s",
			j.algorithm, textfmt.JoinNames(checker.Algorithms(), func(a checker.Algorithm) string { return string(a) }))
	}
	req.Read.Options, err = j.historyFlags.options()
	if err != nil {
		return req, err
	}
	req.Initial, err = parseInitial(j.initial)
	if err != nil || j.workload == "" {
		return req, err
	}
	if j.model != "" {
		return req, usage.Errorf("--workload and --model both choose how to judge a history file; pass only one")
	}
	w, err := usage.FindWorkload(j.workload)
	if err != nil {
		return req, err
	}
	m, err := modelOf(w)
	req.Model = m.ID
	if len(j.initial) == 0 {
		req.Initial = checker.InitialOf(w.Property)
	}
	return req, err
}

// checkFile checks the history file at path, and shows the progress on standard error.
//
// It removes its temporary files before it returns, instead of leaving that to the caller. The caller goes on to
// print the result, and if the output is a closed pipe, that kills the process before any cleanup can run.
func (j checkFlags) checkFile(ctx context.Context, cmd *cobra.Command, path string) (checkResult, error) {
	req, err := j.request(cmd)
	if err != nil {
		return checkResult{}, err
	}
	ctx, shown := showCheckProgress(ctx, cmd.ErrOrStderr())
	r, err := pipeline.Check(ctx, path, req)
	shown.close()
	if err != nil {
		return checkResult{}, err
	}
	c := checkResult{writeErr: errors.Join(r.Unwritten, r.Close()), Notes: r.Notes, Model: r.Model, Input: &r.Account}
	c.Reservation, c.reading = r.Reservation, r.Reading()
	v := r.Verdict
	c.Result = harness.Result{
		Verdict: v.Status.String(), ExitCode: v.Status.ExitCode(), Reason: v.Reason, BrokenKeys: checker.BrokenKeys(v),
		Counts: loop.Counts(r.Counts), Duration: harness.Duration(r.Duration), Faults: map[string]int{},
		Checks: v, Consistency: r.Consistency,
	}
	if r.Unwritten == nil {
		c.Result.Report = j.report.Path
	}
	if r.Ops != nil { // nil for a txn.History, which records no faults or leaders
		c.Leaders = violation.LeaderChanges(r.Ops.Leaders)
		for _, fault := range r.Ops.Faults {
			c.Faults[fault.Kind]++
		}
	}
	if r.Levels != nil {
		c.levels = &r.Levels.Report
		return c, nil
	}
	j.printNotes(r.Notes)
	return c, nil
}
