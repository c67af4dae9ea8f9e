package program

import (
	"bytes"
	"os"
	"strconv"
	"syscall"
)

// Other Unix systems get stubs of these functions from parent_other.go. Windows gets killTagged from group_windows.go.

// endWithParent makes the kernel kill the program when the calling process exits. Most programs exit when their input
// closes, but a program that is stuck in a loop does not.
func endWithParent(a *syscall.SysProcAttr) { a.Pdeathsig = syscall.SIGKILL }

// killTagged kills every process whose environment contains tag, an entry of the form NAME=value. The descendants of a
// program inherit that entry. So killTagged finds even descendants that have left the program's process group, such as
// daemons.
func killTagged(tag string) {
	// A process may fork after it was listed and before it is killed, so look again, a bounded number of times.
	for range 10 {
		if killTaggedOnce(tag) == 0 {
			return
		}
	}
}

func killTaggedOnce(tag string) (killed int) {
	for _, pid := range findTagged(tag) {
		if syscall.Kill(pid, syscall.SIGKILL) == nil {
			killed++
		}
	}
	return killed
}

// findTagged returns the IDs of the processes whose environment contains `tag`, an entry of the form
// NAME=value.
func findTagged(tag string) (pids []int) {
	entries, _ := os.ReadDir("/proc") // without /proc, no process is found
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		environment, err := os.ReadFile("/proc/" + e.Name() + "/environ")
		if err == nil && bytes.Contains(environment, []byte(tag)) {
			pids = append(pids, pid)
		}
	}
	return pids
}
