package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/cmd/senkei/internal/verdicttext"
	"senkei/harness"
	"senkei/harness/record/rundir"
	"senkei/harness/report"
	"senkei/harness/report/junit"
	"senkei/harness/verdict"
	"senkei/internal/base/checkout"
	"senkei/internal/base/cmdline"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/usage"
)

func viewCommand() *cobra.Command {
	j := newCheckFlags()
	var open, markdown bool
	cmd := &cobra.Command{
		Use:   "view [RUN|FILE]",
		Short: "Show the result of a run, by default the last one, or that of a history file",
		Long: `Show the result of a run, or check a history file and write its report into a temporary
directory. Most flags say how to read and check a file. With --markdown, FILE may also be
the --junit file of a command, such as a whole hunt.`,
		Args: cli.UsageArgs(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := filepath.Join(checkout.ResultsDir(), "latest")
			if len(args) == 1 {
				path = args[0]
			}
			if err := j.Validate(); err != nil {
				return err
			}
			if junit.IsFile(path) {
				return printJUnitSummary(cmd, path, markdown)
			}
			switch failure := runcommand.FailureAfter(path); {
			case failure != "" && markdown:
				_, err := fmt.Fprint(terminal.AsCode(cmd.OutOrStdout()), report.MarkdownOfError(failure))
				return err
			case failure != "":
				terminal.PrintLine(cmd.ErrOrStderr(), "Warning: the last attempt to run came to no verdict: %s",
					strings.Join(strings.Fields(failure), " "))
			}
			result, run, err := j.loadResult(cmd, path)
			if err != nil {
				return err
			}
			if markdown {
				text, err := verdict.Markdown(result.Result, run)
				if err != nil {
					return err
				}
				_, err = fmt.Fprint(terminal.AsCode(cmd.OutOrStdout()), text)
				return err
			}
			verdicttext.OfResult(result).Print(cmd.OutOrStdout(), cli.IsVerbose(cmd))
			if !open {
				return nil
			}
			if result.Report == "" {
				return usage.Errorf("%s has no report; write one with `%s`", path, cmdline.Senkei("check", path))
			}
			opener := map[string][]string{
				"darwin": {"open"}, "windows": {"rundll32", "url.dll,FileProtocolHandler"},
			}[runtime.GOOS]
			if opener == nil {
				opener = []string{"xdg-open"}
			}
			if err := exec.Command(opener[0], append(opener[1:], result.Report)...).Run(); err != nil {
				return fmt.Errorf("%s could not start a browser (%w); open %s yourself", opener[0], err, result.Report)
			}
			return nil
		},
	}
	j.flags(cmd)
	cmd.Flags().BoolVar(&markdown, "markdown", false,
		"print a Markdown summary, for a pull request, a CI job or a bug report")
	cmd.Flags().BoolVar(&open, "open", false, "open the report in the browser")
	return cmd
}

// printJUnitSummary prints the JUnit file at path as Markdown, which is the only form in which view shows one.
func printJUnitSummary(cmd *cobra.Command, path string, markdown bool) error {
	if !markdown {
		return usage.Errorf("%s is a JUnit file; `%s` summarizes it", path, cmdline.Senkei("view", "--markdown", path))
	}
	suite, err := rundir.ReadFile(path, junit.Read)
	if err != nil {
		return usage.Wrap(err)
	}
	_, err = fmt.Fprint(terminal.AsCode(cmd.OutOrStdout()), suite.Markdown())
	return err
}

// loadResult returns the result to show for path. If path is a run directory, it reads the saved result and
// also returns the directory. If path is a history file, it checks the file, writes a report to a temporary
// directory, and returns an empty Dir.
func (f *checkFlags) loadResult(cmd *cobra.Command, path string) (runcommand.Checked, harness.Dir, error) {
	if file, isRun, err := locate(path); err == nil && !isRun {
		dir, err := os.MkdirTemp("", "senkei-view-*")
		if err != nil {
			return runcommand.Checked{}, "", err
		}
		f.report.Path = filepath.Join(dir, "report.html")
		result, err := f.checkFile(cmd, file)
		err = errors.Join(err, result.WriteErr)
		if err != nil {
			_ = os.RemoveAll(dir) // the directory is empty
		}
		return result, "", err
	}
	dir := harness.Dir(path)
	stored, err := runcommand.ReadStored(dir)
	return stored, dir, err
}
