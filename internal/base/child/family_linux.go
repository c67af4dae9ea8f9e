package child

import (
	"slices"
	"syscall"

	"github.com/prometheus/procfs"

	"senkei/internal/base/procenv"
)

func killWithParent(a *syscall.SysProcAttr)      { a.Pdeathsig = syscall.SIGKILL }
func interruptWithParent(a *syscall.SysProcAttr) { a.Pdeathsig = syscall.SIGINT }

// Members returns the IDs of the process and its descendants, including daemons.
func (p *Process) Members() []int { return findTagged(p.tag) }

// killTagged kills every process whose environment contains tag. The descendants of a program inherit that entry,
// even if they leave its process group.
func killTagged(tag string) {
	// A process may fork after it was listed and before it is killed, so look again, a bounded number of times.
	for range 10 {
		pids := findTagged(tag)
		if len(pids) == 0 {
			return
		}
		for _, pid := range pids {
			_ = syscall.Kill(pid, syscall.SIGKILL) // it may have exited
		}
	}
}

// findTagged returns the IDs of the processes whose environment contains tag, an entry of the form NAME=value.
func findTagged(tag string) (pids []int) {
	all, _ := procfs.AllProcs() // without /proc, no process is found
	for _, p := range all {
		if slices.Contains(procenv.Read(p.PID), tag) {
			pids = append(pids, p.PID)
		}
	}
	return pids
}
