package declared

import (
	"os/exec"
	"strconv"
)

// setProcessGroup does nothing: on Windows, killGroup finds descendants through their parent process.
func setProcessGroup(*exec.Cmd) {}

// killGroup kills cmd and its descendants. The command may already have exited.
func killGroup(cmd *exec.Cmd) {
	_ = exec.Command("taskkill", "/T", "/F", "/PID", strconv.Itoa(cmd.Process.Pid)).Run()
	_ = cmd.Process.Kill()
}
