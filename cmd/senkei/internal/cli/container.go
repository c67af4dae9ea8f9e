package cli

import (
	"errors"
	"sync/atomic"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/terminal"
	"senkei/internal/gosim/simcontainer"
)

// This file goes on with a command in a container, if it simulates Go programs and this machine cannot. See package
// simcontainer.

// OutputFlags lists the flags with which a command that simulates writes a file. The container may write nothing else
// but runs.
var OutputFlags = []string{"cover", "junit", "save"}

// usesContainer is set once this process may have a container to remove.
var usesContainer atomic.Bool

// needsContainer reports whether a command has ended with err only to be run again by [ContinueInContainer].
func needsContainer(err error) bool { return errors.As(err, new(*simcontainer.NeededError)) }

// ContinueInContainer runs the command line in a container if cmd has asked for that by its error, and returns the
// outcome in the form of a command's error. Otherwise it returns that error.
func ContinueInContainer(cmd *cobra.Command, args []string, outcome error) error {
	needed, ok := errors.AsType[*simcontainer.NeededError](outcome)
	if !ok {
		return outcome
	}

	results, _ := FindFlag(cmd, args, "results")
	debuggedNode, _ := FindFlag(cmd, args, "debug")
	command := simcontainer.Command{
		Args: args, System: needed.System, Version: Version, Results: results, Debugs: debuggedNode != "",

		// The container's senkei escapes and wraps its own output.
		Stdin: cmd.InOrStdin(), Stdout: terminal.WithoutEscaping(cmd.OutOrStdout()), Stderr: terminal.WithoutEscaping(cmd.ErrOrStderr()),
		Progress: func(line string) { terminal.PrintLine(cmd.ErrOrStderr(), "%s", line) },
	}
	for _, name := range OutputFlags {
		if path, _ := FindFlag(cmd, args, name); path != "" {
			command.Outputs = append(command.Outputs, path)
		}
	}

	usesContainer.Store(true)
	container, err := simcontainer.Start(cmd.Context(), command)
	if err != nil {
		return err
	}
	defer forwardSignals(container.Signal)()

	code, err := container.Wait(cmd.Context())
	if err != nil {
		return err
	}
	return ExitWith(code)
}
