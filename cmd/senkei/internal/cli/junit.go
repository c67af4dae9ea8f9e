package cli

import (
	"context"
	"errors"
	"io"
	"os"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"senkei/cmd/senkei/internal/terminal"
	"senkei/harness/report/junit"
	"senkei/internal/base/output"
	"senkei/internal/run/usage"
)

// This file implements the --junit flag, which writes a command's verdict as JUnit XML for CI servers.
//
// To give a command the flag, wrap the command in WithJUnit, as commandGroups does. The command then calls
// RecordJUnit to report its test cases. They are collected in a junitReport, which WithJUnit stores in the
// command's context.

// junitReport collects the test cases of a command that was given --junit.
type junitReport struct {
	file      output.File
	cases     []junit.Case
	delegated bool                  // another senkei process writes the file
	write     func(io.Writer) error // if set, writes the file of a command that reached its verdict
}

type junitReportKey struct{}

// WithJUnit adds the --junit flag to cmd, and wraps cmd.RunE to write the file.
//
// A CI server must never read the file of an earlier run. So the file is replaced before the command starts, in
// case the process is killed, and is written even if the command fails.
//
// The command reports its test cases with RecordJUnit. If it fails without recording a failing case,
// WithJUnit adds one, so that the file agrees with the exit code.
func WithJUnit(cmd *cobra.Command) *cobra.Command {
	var path string
	cmd.Flags().StringVar(&path, "junit", "", "also write the verdict as JUnit XML to this `FILE`")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		report := &junitReport{file: output.File{Flag: "--junit", Path: path, Mark: junit.Mark, Inputs: args}}
		// Mark the flag as unset. Otherwise it would be copied into the command lines of worker processes,
		// and into the printed commands that reproduce a run.
		path, cmd.Flag("junit").Changed = "", false
		if report.file.Path == "" {
			return run(cmd, args)
		}
		if err := report.file.Validate(); err != nil {
			return usage.Wrap(err)
		}
		report.markUnfinished(cmd)
		cmd.SetContext(context.WithValue(cmd.Context(), junitReportKey{}, report))
		began := time.Now()
		outcome := run(cmd, args)
		end := endOf(cmd, outcome, time.Since(began))
		judged := end.Err == nil
		if report.delegated && judged || needsContainer(outcome) {
			return outcome
		}
		write := report.write
		if write == nil || !judged {
			cases := end.Complete(report.cases)
			write = func(w io.Writer) error { return junit.Write(w, SubcommandName(cmd), cases) }
		}
		// Ignore cancellation, so that the file is written even if the command was interrupted.
		err := report.file.Write(context.WithoutCancel(cmd.Context()), write)
		switch {
		case errors.Is(err, syscall.ENOSPC): // the verdict stands, as it does if a run's own files do not fit
			terminal.PrintLine(cmd.ErrOrStderr(), "The disk is full, so --junit was not written: %v", err)
		case err != nil && judged:
			return err
		}
		return outcome
	}
	return cmd
}

// markUnfinished replaces the file with one that reports an error, or removes it if that fails. It leaves a pipe
// or a device alone, which can take only one document.
func (r *junitReport) markUnfinished(cmd *cobra.Command) {
	if info, err := os.Stat(r.file.Path); err == nil && !info.Mode().IsRegular() {
		return
	}
	if writeJUnitError(cmd, r.file, errors.New("senkei ended without writing a verdict; see the job's log")) != nil {
		_ = output.File(r.file).Remove() // there may be no file
	}
}

// writeJUnitError writes a file whose only test case is an error.
func writeJUnitError(cmd *cobra.Command, file output.File, problem error) error {
	cases := []junit.Case{junit.FromError("senkei", cmd.Name(), problem, 0)}
	return file.Write(context.Background(), func(w io.Writer) error { return junit.Write(w, SubcommandName(cmd), cases) })
}

// WriteJUnitUsageError writes the --junit file for a command line that was rejected with a usage error. It does
// nothing if args has no --junit flag.
//
// A usage error can also come from a command that did start. WithJUnit has then already written the file, and
// this function overwrites it.
func WriteJUnitUsageError(cmd *cobra.Command, args []string, rejected error) {
	path, inputs := FindFlag(cmd, args, "junit")
	file := output.File{Flag: "--junit", Path: path, Mark: junit.Mark, Inputs: inputs}
	if path != "" && file.Validate() == nil {
		_ = writeJUnitError(cmd, file, rejected) // the usage error matters more, and is reported either way
	}
}

// FindFlag returns the value of one of cmd's flags, or "" if it has no such flag, and the arguments that are not
// flags. It parses args by itself, because cobra stops at the first bad flag.
func FindFlag(cmd *cobra.Command, args []string, name string) (value string, rest []string) {
	flag := cmd.Flag(name)
	if flag == nil {
		return "", nil
	}
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.SetNormalizeFunc(cmd.Flags().GetNormalizeFunc())
	flags.ParseErrorsAllowlist.UnknownFlags = true
	flags.StringVar(&value, name, flag.DefValue, "")
	if flags.Parse(args) != nil {
		return "", nil
	}
	return value, flags.Args()
}

// HasJUnit reports whether the command was given --junit.
func HasJUnit(ctx context.Context) bool { return ctx.Value(junitReportKey{}) != nil }

// ReplaceJUnit makes write the writer of the --junit file, in place of the recorded cases.
func ReplaceJUnit(ctx context.Context, write func(io.Writer) error) {
	if report, ok := ctx.Value(junitReportKey{}).(*junitReport); ok {
		report.write = write
	}
}

// RecordJUnit adds test cases to the command's JUnit report. It does nothing if --junit was not given.
func RecordJUnit(ctx context.Context, cases ...junit.Case) {
	if report, ok := ctx.Value(junitReportKey{}).(*junitReport); ok {
		report.cases = append(report.cases, cases...)
	}
}

// DelegateJUnit makes a child senkei process responsible for writing the --junit file. It returns the
// arguments to pass to the child, or nil if --junit was not given.
//
// If the command then fails without a verdict, for example because the child cannot start, this process still
// writes the file.
func DelegateJUnit(ctx context.Context) []string {
	report, ok := ctx.Value(junitReportKey{}).(*junitReport)
	if !ok {
		return nil
	}
	report.delegated = true
	return []string{"--junit=" + report.file.Path}
}

// endOf describes the end of cmd for its JUnit file. outcome is the error that it returned.
func endOf(cmd *cobra.Command, outcome error, took time.Duration) junit.Command {
	end := junit.Command{Name: cmd.Name(), Took: took}
	if code, isVerdict := errors.AsType[ExitStatus](outcome); isVerdict {
		end.ExitCode = int(code)
	} else {
		end.Err = outcome
	}
	return end
}
