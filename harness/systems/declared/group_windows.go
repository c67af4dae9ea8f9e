package declared

import (
	"os/exec"
	"strconv"
)

// This file kills a command with its descendants on Windows. Keep it in step with group_unix.go, the version for Unix.

// setProcessGroup does nothing: on Windows, killGroup finds descendants through their parent process.
func setProcessGroup(*exec.Cmd) {}

// killGroup kills cmd and its descendants. The command may already have exited.
func killGroup(cmd *exec.Cmd) {
	_ = exec.Command("taskkill", "/T", "/F", "/PID", strconv.Itoa(cmd.Process.Pid)).Run()
	_ = cmd.Process.Kill()
}
