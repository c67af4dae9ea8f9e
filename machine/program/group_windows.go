package program

import (
	"os/exec"
	"syscall"
)

// setProcessGroup configures cmd to start in its own process group, so that the program does not receive a Ctrl-C from
// the terminal. An exit caused by Ctrl-C would look like a failure of the program.
func setProcessGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}

// killProgram kills cmd's process, which may have exited already. On Windows, it does not kill the process's
// children.
func killProgram(cmd *exec.Cmd) { _ = cmd.Process.Kill() }

// killTagged does nothing: only Linux shows the environment of other processes.
func killTagged(string) {}
