package main

import (
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"senkei/checker"
	"senkei/checker/certificate"
	"senkei/checker/converge"
	"senkei/checker/isolation"
	"senkei/checker/parallel"
	"senkei/checker/pipeline"
	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/cmd/senkei/internal/verdicttext"
	"senkei/harness"
	"senkei/harness/report"
	"senkei/internal/base/cmdline"
	"senkei/internal/base/output"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/usage"
)

// This file implements "senkei check", which handles two kinds of input:
//
//   - A recorded run. checkRun checks it against its workload, as "senkei run" does when it ends.
//   - A history file. checkFile checks it with package pipeline.
//
// With --level, a recorded run is treated as a history file. Package verdict lays out the result.

// checkFlags holds the flags that control how a history is checked.
type checkFlags struct {
	cli.CheckLimits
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
		Short: "Check a history file, or a recorded run again",
		Long: `Check a recorded run, such as store/latest, again from its files, or check any history file:
JSON Lines, a table with a row for each operation (CSV, TSV or JSON), a Jepsen history, or a Porcupine
log, plain or compressed with gzip or zstd. You can also name the directory of a Jepsen run, or - for
standard input.
The exit code is 0 if the history is valid, 1 if a violation was found, 2 if the verdict is unknown.
With --certificate it also writes a proof, which ` + "`senkei verify`" + ` checks without searching.`,
		Args: cli.UsageArgs(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := j.Validate(); err != nil {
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
			var result runcommand.Checked
			if isRun && j.level == "" { // with --level, a run is checked like a history file
				result, err = j.checkRun(cmd, harness.Dir(args[0]))
			} else {
				result, err = j.checkFile(cmd, input)
			}
			if err != nil {
				return err
			}
			cli.RecordJUnit(cmd.Context(), verdicttext.JUnitCase(result, "check", args[0]))
			return cli.PrintResult(cmd, result, asJSON)
		},
	}
	j.flags(cmd)
	cmd.Flags().StringVar(&j.level, "level", "",
		"check transactions against this isolation `LEVEL`: "+strings.Join(isolation.LevelNames(), ", ")+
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
	f.CheckLimits.AddFlags(cmd)
	f.historyFlags.flags(cmd)
	cmd.Flags().StringVar(&f.workload, "workload", "",
		"check the property of the workload `NAME` (default for a run: its own workload)")
	cmd.Flags().StringVar(&f.model, "model", "",
		"check the file against the model `NAME`; senkei models lists them (default: register)")
	cmd.Flags().DurationVar(&f.settle, "settle", converge.DefaultSettle,
		"for the eventual models: how long replicas may lag after the last update or fault")
	f.AddAlgorithmFlag(cmd)
}

// checkRun checks the recorded run in dir. It returns an error if the user gave a flag that applies only to
// history files.
func (f checkFlags) checkRun(cmd *cobra.Command, dir harness.Dir) (runcommand.Checked, error) {
	if f.settle != converge.DefaultSettle {
		return runcommand.Checked{}, usage.Errorf("%s is a run, which has its own settle time; omit --settle", dir)
	}
	if f.model != "" || f.report.Path != "" || f.historyFlags.anySet() {
		return runcommand.Checked{}, usage.Errorf("%s is a run: it is checked according to its workload, and has a report. "+
			"Omit --model, --report, --format, --keyed, --gaps, --order, --time-unit, --columns, "+
			"--map, --ignore, --unpack-ratio and --initial, which are for history files", dir)
	}
	return f.CheckRun(cmd.Context(), cmd.ErrOrStderr(), dir, f.workload, output.File(f.certificate))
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
		req.Limits = f.CheckLimits.Checker()
	}
	req.Limits.Algorithm = checker.Algorithm(f.Algorithm)
	req.Read.Options, err = f.historyFlags.options()
	if err != nil {
		return req, err
	}
	req.Initial, err = parseInitial(f.initial)
	if err != nil || f.workload == "" {
		return req, err
	}
	if f.model != "" {
		return req, usage.Errorf("--workload and --model both choose how to check a history file; pass only one")
	}
	w, err := usage.FindWorkload(f.workload)
	if err != nil {
		return req, err
	}
	err = req.UseWorkload(w.Property, len(f.initial) > 0)
	return req, err
}

// checkFile checks the history file at path, and shows the progress on standard error.
func (f checkFlags) checkFile(cmd *cobra.Command, path string) (runcommand.Checked, error) {
	req, err := f.request(cmd)
	if err != nil {
		return runcommand.Checked{}, err
	}

	ctx, cancel := parallel.WithTimeLimit(cmd.Context(), f.Time)
	defer cancel()
	ctx, shown := terminal.ShowCheckProgress(ctx, cmd.ErrOrStderr())
	c, err := runcommand.CheckFile(ctx, path, req, reportCommand(cmd, path))
	shown.Close()

	f.printNotes(c.FileNotes)
	return c, err
}

// reportCommand returns the command line of cmd, a check of the file at path, with --report. It returns "" for a pipe,
// which cannot be read again.
func reportCommand(cmd *cobra.Command, path string) string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	// The values of flags such as --columns do not print as they are typed.
	typed, _ := cmd.Context().Value(typedArgsKey{}).([]string)
	if len(typed) == 0 || typed[0] != "check" {
		return ""
	}
	command := cmdline.Senkei("check")
	rest := typed[1:]
	for len(rest) > 0 && rest[0] != "--" {
		switch word := rest[0]; {
		case word == "--junit" && len(rest) > 1: // its file belongs to this command alone
			rest = rest[1:]
		case !strings.HasPrefix(word, "--junit="):
			command = command.Args(word)
		}
		rest = rest[1:]
	}
	return command.Flag("report", "report.html").Args(rest...).String()
}
