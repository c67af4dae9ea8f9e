//go:build unix

package declared

import (
	"os/exec"
	"syscall"
)

// setProcessGroup makes cmd the leader of a new process group. It must be called before cmd starts.
func setProcessGroup(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }

// killGroup kills cmd's process group. The command may already have exited.
func killGroup(cmd *exec.Cmd) { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
