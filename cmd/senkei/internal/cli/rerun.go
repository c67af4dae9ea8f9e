package cli

import (
	"errors"
	"fmt"
	"os/exec"

	"github.com/spf13/cobra"

	"senkei/cmd/senkei/internal/terminal"
	"senkei/internal/base/child"
	"senkei/internal/run/binaries"
)

// This file forwards a command to another senkei binary. Some commands need a feature that this binary may lack: a node
// with injected bugs, or the Kubernetes client.

// RerunWithBug runs cmd again in a senkei binary whose node has the named bug. It returns a non-zero exit
// code of that process as an ExitStatus error.
func RerunWithBug(cmd *cobra.Command, bug string, args ...string) error {
	path, remove, err := binaries.SelfWithBug(cmd.Context(), bug)
	if err != nil {
		return err
	}
	defer remove()
	if err := RunSenkei(cmd, path, ".", append(CommandLine(cmd, args...), "--bug="+bug)...); err != nil {
		return fmt.Errorf("a senkei with the bug %s: %w", bug, err)
	}
	return nil
}

// RunSenkei runs the senkei binary at path, with dir as its working directory. It returns the exit code as an
// ExitStatus error.
func RunSenkei(cmd *cobra.Command, path, dir string, args ...string) error {
	command := exec.Command(path, args...)
	command.Dir = dir
	command.Stdout = terminal.WithoutEscaping(cmd.OutOrStdout()) // the child escapes its own output
	command.Stderr = terminal.WithoutEscaping(cmd.ErrOrStderr())
	err := child.RunWorker(cmd.Context(), command)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() > 0 {
		return ExitStatus(exit.ExitCode())
	}
	return err
}
