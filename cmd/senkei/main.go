// Command senkei tests whether a replicated key-value store stays linearizable under crashes, pauses and
// network partitions. Run "senkei help all" for the list of commands.
//
// The commands only parse flags and print. Each core command has a file here, such as run.go and check.go, and
// commands.go lists all commands. The main test is [runFlags.run].
//
// The packages in cmd/senkei/internal hold the rest:
//
//   - cli: exit codes, shared flags and signals
//   - terminal and verdicttext: printing
//   - help: help, completion and suggestions
//   - simcmd, huntcmd, replaycmd, campaigncmd, coursecmd and maelstromcmd: the commands beyond the core
//
// The tests in this package drive whole command lines, also those of the other packages, so that they share one binary.
//
// Two terms are used throughout. The "reference node" is Senkei's own Raft node. A "description" is a YAML
// file that tells Senkei how to start any other store and how to talk to it.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"senkei/checker/parallel"
	"senkei/checker/pipeline"
	"senkei/cmd/senkei/internal/cli"
	"senkei/cmd/senkei/internal/help"
	"senkei/cmd/senkei/internal/terminal"
	"senkei/harness/record/rundir"
	"senkei/harness/runner"
	"senkei/history"
	"senkei/internal/base/dockerapi"
	"senkei/internal/base/gocmd"
	"senkei/internal/base/textfmt"
	"senkei/internal/run/binaries"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/usage"
)

func main() {
	if play := multiCallMain(os.Args); play != nil {
		os.Exit(play())
	}
	binaries.SelfPath, _ = os.Executable() // on error, nodes are started from a separate binary
	ctx, ended := cli.NotifyInterrupt()
	code := execute(ctx, commandArgs(os.Args), os.Stdout, os.Stderr)
	ended()
	os.Exit(code)
}

// typedArgsKey is the context key of the command line's arguments, as the user typed them.
type typedArgsKey struct{}

// execute runs one command line and returns its exit code.
func execute(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	out, endOut := terminal.NewWriter(stdout)
	errs, endErrs := terminal.NewWriter(stderr)
	defer endOut()
	defer endErrs()
	stderr = errs
	root := newRoot()
	out.WriteErr = new(error)
	root.SetArgs(args)
	root.SetOut(out)
	if len(args) > 0 &&
		slices.Contains([]string{"completion", cobra.ShellCompRequestCmd, cobra.ShellCompNoDescRequestCmd}, args[0]) {
		root.SetOut(stdout) // unescaped, because shells parse the tabs in completions
		// Only here, because cobra keeps these flags in a global table, and with them all that they refer to.
		help.CompleteValues(root, help.FlagValueLists())
	}
	root.SetErr(stderr)
	ctx = context.WithValue(ctx, typedArgsKey{}, args)
	cmd, err := root.ExecuteContextC(pipeline.WithCollectorControl(ctx))
	err = cli.ContinueInContainer(cmd, args, err)
	if isUsageError(err) || errors.As(err, new(*history.LineError)) {
		err = cmp.Or(help.FindMisplaced(cmd), err)
	}
	if errors.As(err, new(usage.Error)) {
		cli.WriteJUnitUsageError(cmd, args, err)
	}
	_, isVerdict := err.(cli.ExitStatus)
	completed := err == nil || isVerdict
	if !completed {
		recordFailedRun(cmd, args, err)
	}
	if completed && *out.WriteErr != nil {
		err = *out.WriteErr // the verdict was not printed, so report the write error instead
	}
	printError := func(remedy string) { fmt.Fprintf(stderr, "senkei: %s\n%s", escapedErrorText(args, err), remedy) }
	var v cli.ExitStatus
	cancelled := ctx.Err() != nil && errors.Is(err, context.Canceled)
	switch {
	case err == nil:
		return 0
	case errors.As(err, &v):
		return int(v)
	case (cancelled || errors.Is(err, syscall.EPIPE)) && terminal.IsOutputClosed():
		return cli.ExitOutputClosed
	case isUsageError(err):
		printError("See `senkei --help`, or `senkei COMMAND --help`.\n")
		return cli.ExitUsage
	case errors.Is(err, parallel.ErrCheckTimeout), errors.Is(err, parallel.ErrInterrupted), cancelled:
		printError("UNKNOWN: not checked; no file was changed.\n")
		return cli.ExitUnknown
	case errors.Is(err, pipeline.ErrUnproved), errors.Is(err, pipeline.ErrUnreported):
		printError("")
		return cli.ExitUnknown
	case isDamagedInput(err), errors.Is(err, gocmd.ErrNotInstalled), errors.Is(err, dockerapi.ErrImageUnavailable):
		printError("")
		return cli.ExitUsage
	case errors.Is(err, runner.ErrDiskFull), errors.Is(err, syscall.ENOSPC):
		fmt.Fprintf(stderr, "senkei: %v\n", err)
		return cli.ExitDiskFull
	default:
		printError("")
		return cli.ExitFailed
	}
}

func isDamagedInput(err error) bool {
	return errors.As(err, new(*history.LineError)) || errors.As(err, new(rundir.DamagedError))
}

func isUsageError(err error) bool {
	return errors.As(err, new(usage.Error)) || errors.As(err, new(pipeline.UsageError))
}

// escapedErrorText returns err's text, with control characters escaped in every command-line argument that
// the text quotes. This keeps a file name, for example, from inserting line breaks into the message.
func escapedErrorText(args []string, err error) string {
	text := err.Error()
	for _, arg := range args {
		text = strings.ReplaceAll(text, arg, textfmt.Escape(arg))
	}
	return text
}

func newRoot() *cobra.Command {
	root := &cobra.Command{
		Use:           "senkei",
		Short:         "Test whether a replicated store stays linearizable under faults",
		SilenceErrors: true,
		SilenceUsage:  true,
		Version:       versionText(),
		Args:          help.RejectUnknownCommand,
		RunE:          func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	root.SetVersionTemplate("senkei {{.Version}}\n")
	root.SetFlagErrorFunc(help.FlagError)
	root.CompletionOptions.HiddenDefaultCmd = true
	root.SetHelpFunc(help.Print)
	addCommands(root)
	cli.AddVerboseFlag(root)
	return root
}

// recordFailedRun saves the error of a command that should have recorded a run. It does nothing for other commands.
func recordFailedRun(cmd *cobra.Command, args []string, failure error) {
	store, _ := cli.FindFlag(cmd, args, "results")
	if store == "" || !slices.Contains([]string{"senkei run", "senkei maelstrom test"}, cmd.CommandPath()) {
		return
	}
	if isDry, _ := cmd.Flags().GetBool("dry-run"); isDry {
		return
	}
	runcommand.RecordFailure(store, escapedErrorText(args, failure))
}
