package processes

import (
	"github.com/shirou/gopsutil/v4/process"
	"golang.org/x/sys/unix"
)

// These are the values of SSTOP and SZOMB in macOS's header sys/proc.h.
const stopped, zombie = 4, 5

// state returns process.Stop, process.Zombie or "". It asks the kernel, because gopsutil would start ps.
func state(p *process.Process) string {
	info, err := unix.SysctlKinfoProc("kern.proc.pid", int(p.Pid))
	if err != nil {
		return ""
	}
	switch info.Proc.P_stat {
	case stopped:
		return process.Stop
	case zombie:
		return process.Zombie
	}
	return ""
}
