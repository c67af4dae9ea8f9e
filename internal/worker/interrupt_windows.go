package worker

import (
	"os/exec"
	"syscall"

	"golang.org/x/sys/windows"
)

// Interruptible arranges for the command to be interrupted when its context ends, so that the program can
// clean up. Windows can send an interrupt only to a whole process group, so the command gets a group of its
// own. As a result, a Ctrl-C at the terminal does not reach the command directly.
func Interruptible(command *exec.Cmd) {
	command.SysProcAttr = &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
	command.Cancel = func() error {
		return windows.GenerateConsoleCtrlEvent(windows.CTRL_BREAK_EVENT, uint32(command.Process.Pid))
	}
}
