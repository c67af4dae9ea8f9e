//go:build unix

package processes

import (
	"syscall"
	"time"
)

// Used returns the CPU time that this process has used.
func Used() time.Duration { return cpuTime(syscall.RUSAGE_SELF) }

// UsedByChildren returns the CPU time of the child processes that have exited and been waited for.
func UsedByChildren() time.Duration { return cpuTime(syscall.RUSAGE_CHILDREN) }

func cpuTime(who int) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(who, &used); err != nil {
		return 0
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
