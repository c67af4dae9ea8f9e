//go:build unix

package worker

import (
	"os"
	"os/exec"
)

// Interruptible arranges for the command to receive SIGINT instead of SIGKILL when its context ends, so that the
// program can clean up.
func Interruptible(command *exec.Cmd) {
	command.Cancel = func() error { return command.Process.Signal(os.Interrupt) }
}
