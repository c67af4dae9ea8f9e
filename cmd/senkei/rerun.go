package main

// This file forwards a command to another senkei binary. Some commands need a feature that this binary may lack: a node
// with injected bugs, or the Kubernetes client.

import (
	"errors"
	"fmt"
	"os/exec"
	"strings"

	"github.com/spf13/cobra"

	"senkei/internal/base/child"
	"senkei/internal/run/binaries"
	"senkei/internal/run/runcommand"
	"senkei/internal/run/usage"
)

// commandLine reconstructs cmd's arguments for another senkei process.
func commandLine(cmd *cobra.Command, args ...string) []string {
	words := append(strings.Fields(cmd.CommandPath())[1:], args...)
	return append(words, runcommand.Args(cmd.Flags())...)
}

// rerunWithBug runs cmd again in a senkei binary whose node has the named bug. It returns a non-zero exit
// code of that process as an exitStatus error.
func rerunWithBug(cmd *cobra.Command, bug string, args ...string) error {
	path, remove, err := binaries.SelfWithBug(cmd.Context(), bug)
	if err != nil {
		return err
	}
	defer remove()
	if err := runSenkei(cmd, path, ".", append(commandLine(cmd, args...), "--bug="+bug)...); err != nil {
		return fmt.Errorf("a senkei with the bug %s: %w", bug, err)
	}
	return nil
}

// runSenkei runs the senkei binary at path, with dir as its working directory. It returns the exit code as an
// exitStatus error.
func runSenkei(cmd *cobra.Command, path, dir string, args ...string) error {
	command := exec.Command(path, args...)
	command.Dir = dir
	command.Stdout = withoutEscaping(cmd.OutOrStdout()) // the child escapes its own output
	command.Stderr = withoutEscaping(cmd.ErrOrStderr())
	err := child.RunWorker(cmd.Context(), command)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() > 0 {
		return exitStatus(exit.ExitCode())
	}
	return err
}

// kubernetesNotice tells the user that the command must first rebuild senkei with the Kubernetes client.
// Packaged binaries include the client, and so never show it.
const kubernetesNotice = "senkei: this binary was built without the Kubernetes client, " +
	"which few users need and which " +
	"slows every build. Building one with it now, which takes a minute or two the first time. To skip this step, " +
	"use a packaged senkei, or build with -tags kubernetes."

// rerunWithKubernetes rebuilds senkei from source with the Kubernetes libraries, and reruns cmd in that
// binary. Packaged binaries already include the libraries.
func rerunWithKubernetes(cmd *cobra.Command, args ...string) error {
	root, err := binaries.SourceRoot()
	if err != nil {
		return usage.Errorf("this senkei was built without Kubernetes support; the packaged ones have it: %w", err)
	}
	fmt.Fprintln(cmd.ErrOrStderr(), kubernetesNotice)
	path, remove, err := binaries.BuildWithKubernetes(cmd.Context(), root)
	if err != nil {
		return err
	}
	defer remove()
	return runSenkei(cmd, path, ".", commandLine(cmd, args...)...)
}
