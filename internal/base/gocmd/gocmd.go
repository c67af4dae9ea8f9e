// Package gocmd starts the go command for every program that Senkei builds while it runs.
package gocmd

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"syscall"
)

// ErrNotInstalled is the error of a [Command] on a machine without Go.
var ErrNotInstalled = errors.New("this needs the go command, which is not in PATH; install Go 1.26")

// Command returns a go command that runs in dir, and builds without cgo. In the root of Senkei's source, it builds for
// this machine, and ignores the user's workspace and GOFLAGS. So Senkei's own programs must be built from there. The
// caller may append to Env, for example to build for another platform.
func Command(ctx context.Context, dir string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "go", args...)
	if errors.Is(cmd.Err, exec.ErrNotFound) {
		cmd.Err = ErrNotInstalled
	}
	cmd.Dir = dir
	// The compiler is faster if it collects garbage less often. The user's own settings come later, and win.
	cmd.Env = append([]string{"GOGC=400", "GOMEMLIMIT=1GiB"}, cmd.Environ()...)
	// Environ has set PWD to dir. So the go command spells paths as an -overlay file does, even if dir is reached
	// through a symbolic link.
	cmd.Env = append(cmd.Env, "CGO_ENABLED=0")

	if isOwn, _ := IsSourceRoot(dir); isOwn { // the go command reports a go.mod that it cannot read
		cmd.Env = append(cmd.Env, ownSettings()...)
	}
	return cmd
}

// Output runs a [Command], and returns its standard output. The error includes the command's [Complaints], and wraps
// [syscall.ENOSPC] if the disk is full.
func Output(cmd *exec.Cmd) ([]byte, error) {
	var complaints strings.Builder
	cmd.Stderr = &complaints

	text, err := cmd.Output()
	if err == nil {
		return text, nil
	}

	if strings.Contains(complaints.String(), syscall.ENOSPC.Error()) {
		err = syscall.ENOSPC
	}
	return text, fmt.Errorf("go %s: %w\n%s", cmd.Args[1], err, Complaints(complaints.String()))
}
