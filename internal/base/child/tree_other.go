//go:build !linux || portable

package child

import (
	"errors"
	"os/exec"
)

// Tree is a running program and its descendants.
type Tree struct {
	PID    int // of the program
	Reaper int // always 0 on this system

	cmd *exec.Cmd
}

// StartTree starts cmd in a new session. This platform has no reaper process, so the callback is never called.
func StartTree(cmd *exec.Cmd, _ func(reaper int) error) (*Tree, error) {
	cmd.SysProcAttr = ownSession()
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	return &Tree{PID: cmd.Process.Pid, cmd: cmd}, nil
}

// CanIsolate returns an error, because an [Isolation] needs Linux.
func CanIsolate() error { return errors.New("only Linux has mount namespaces") }

// StartIsolatedTree is [StartTree] if isolation is nil, and fails otherwise.
func StartIsolatedTree(cmd *exec.Cmd, isolation *Isolation, record func(reaper int) error) (*Tree, error) {
	if isolation != nil {
		return nil, CanIsolate()
	}
	return StartTree(cmd, record)
}

// Wait blocks until the program has exited, and returns a status such as "exit status 1". The argument is unused.
// On Linux, it is called to give early notice that the program has failed, while Wait is still waiting for the
// program's descendants.
func (t *Tree) Wait(func()) (status string) {
	_ = t.cmd.Wait() // the status is in ProcessState
	return t.cmd.ProcessState.String()
}
