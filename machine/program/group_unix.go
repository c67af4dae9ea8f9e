//go:build unix

package program

import (
	"os/exec"
	"syscall"
)

// setProcessGroup configures cmd to start in its own process group, so that the program does not receive a Ctrl-C from
// the terminal. An exit caused by Ctrl-C would look like a failure of the program.
func setProcessGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	endWithParent(cmd.SysProcAttr)
}

// killProgram kills cmd's process group, which may have exited already.
func killProgram(cmd *exec.Cmd) { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
