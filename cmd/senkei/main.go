// Command senkei tests whether a replicated key-value store stays linearizable under crashes, pauses and
// network partitions. Run "senkei help all" for the list of commands.
//
// This package only parses flags and prints. The work is done in package harness and in the packages under internal.
// For example, packages systems and runtimes hold the tables of stores and runtimes, package runsetup prepares a run,
// package sweep runs ranges of simulations, and package campaignrunner runs batches of tests. To add a command, list it in
// commandGroups.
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

	"senkei/harness"
	"senkei/history"
	"senkei/internal/base/dockerapi"
	"senkei/internal/base/gocmd"
	"senkei/internal/base/textfmt"
	"senkei/internal/check/pipeline"
	"senkei/internal/run/binaries"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/usage"
)

// Exit codes. A command exits with 0 if the verdict is valid, or if a certificate is verified. The codes are part of
// Senkei's public interface and must not change (see docs/compatibility.md).
const (
	exitInvalid      = 1   // a violation was found, or a certificate is rejected
	exitUnknown      = 2   // no verdict was reached
	exitOutputClosed = 141 // nobody reads the output any more; a shell shows this code after SIGPIPE
	exitDiskFull     = 253 // a full disk ended a run early; its history so far is kept
	exitUsage        = 254 // bad arguments or a malformed input file
	exitFailed       = 255 // the harness itself failed
)

func main() {
	if play := multiCallMain(os.Args); play != nil {
		os.Exit(play())
	}
	binaries.SelfPath, _ = os.Executable() // on error, nodes are started from a separate binary
	ctx, ended := notifyInterrupt()
	code := execute(ctx, commandArgs(os.Args), os.Stdout, os.Stderr)
	ended()
	os.Exit(code)
}

// exitStatus is an error that carries only an exit code. A command returns it when it has completed but must exit with
// a non-zero code. The error is not printed.
type exitStatus int

func (s exitStatus) Error() string { return fmt.Sprintf("exit code %d", int(s)) }

// exitWith returns code as an exitStatus error, or nil if code is 0.
func exitWith(code int) error {
	if code == 0 {
		return nil
	}
	return exitStatus(code)
}

// typedArgsKey is the context key of the command line's arguments, as the user typed them.
type typedArgsKey struct{}

// execute runs one command line and returns its exit code.
func execute(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	out, endOut := newDisplayWriter(stdout)
	errs, endErrs := newDisplayWriter(stderr)
	defer endOut()
	defer endErrs()
	stderr = errs
	root := newRoot()
	out.writeErr = new(error)
	root.SetArgs(args)
	root.SetOut(out)
	if len(args) > 0 &&
		slices.Contains([]string{"completion", cobra.ShellCompRequestCmd, cobra.ShellCompNoDescRequestCmd}, args[0]) {
		root.SetOut(stdout) // unescaped, because shells parse the tabs in completions
		// Only here, because cobra keeps these flags in a global table, and with them all that they refer to.
		completeValues(root, flagValueLists())
	}
	root.SetErr(stderr)
	ctx = context.WithValue(ctx, typedArgsKey{}, args)
	cmd, err := root.ExecuteContextC(pipeline.WithCollectorControl(ctx))
	err = continueInContainer(cmd, args, err)
	if isUsageError(err) || errors.As(err, new(*history.LineError)) {
		err = cmp.Or(findMisplaced(cmd), err)
	}
	if errors.As(err, new(usage.Error)) {
		writeJUnitUsageError(cmd, args, err)
	}
	_, isVerdict := err.(exitStatus)
	completed := err == nil || isVerdict
	if !completed {
		recordFailedRun(cmd, args, err)
	}
	if completed && *out.writeErr != nil {
		err = *out.writeErr // the verdict was not printed, so report the write error instead
	}
	printError := func(remedy string) { fmt.Fprintf(stderr, "senkei: %s\n%s", escapedErrorText(args, err), remedy) }
	var v exitStatus
	var damaged *history.LineError
	cancelled := ctx.Err() != nil && errors.Is(err, context.Canceled)
	switch {
	case err == nil:
		return 0
	case errors.As(err, &v):
		return int(v)
	case (cancelled || errors.Is(err, syscall.EPIPE)) && isOutputClosed():
		return exitOutputClosed
	case isUsageError(err):
		printError("See `senkei --help`, or `senkei COMMAND --help`.\n")
		return exitUsage
	case errors.Is(err, harness.ErrCheckTimeout), errors.Is(err, harness.ErrInterrupted), cancelled:
		printError("UNKNOWN: not judged; no file was changed.\n")
		return exitUnknown
	case errors.Is(err, pipeline.ErrUnproved), errors.Is(err, pipeline.ErrUnreported):
		printError("")
		return exitUnknown
	case errors.As(err, &damaged), errors.Is(err, gocmd.ErrNotInstalled), errors.Is(err, dockerapi.ErrImageUnavailable):
		printError("")
		return exitUsage
	case errors.Is(err, harness.ErrDiskFull), errors.Is(err, syscall.ENOSPC):
		fmt.Fprintf(stderr, "senkei: %v\n", err)
		return exitDiskFull
	default:
		printError("")
		return exitFailed
	}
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
		Args:          rejectUnknownCommand,
		RunE:          func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	root.SetVersionTemplate("senkei {{.Version}}\n")
	root.SetFlagErrorFunc(flagError)
	root.CompletionOptions.HiddenDefaultCmd = true
	root.SetHelpFunc(printHelp)
	addCommands(root)
	addVerboseFlag(root)
	return root
}

// usageArgs wraps a cobra argument check so that its errors are usage errors, which exit with exitUsage.
func usageArgs(check cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if err := check(cmd, args); err != nil {
			return usage.Wrap(err)
		}
		return nil
	}
}

// recordFailedRun saves the error of a command that should have recorded a run. It does nothing for other commands.
func recordFailedRun(cmd *cobra.Command, args []string, failure error) {
	store, _ := findFlag(cmd, args, "results")
	if store == "" || !slices.Contains([]string{"senkei run", "senkei maelstrom test"}, cmd.CommandPath()) {
		return
	}
	if isDry, _ := cmd.Flags().GetBool("dry-run"); isDry {
		return
	}
	runcommand.RecordFailure(store, escapedErrorText(args, failure))
}
