package main

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"syscall"
	"time"
	"unsafe"
)

// cpuTime returns the CPU time that all threads of a process have used.
func cpuTime(pid int) (time.Duration, error) {
	// This is the clock that clock_getcpuclockid(3) returns on Linux.
	const schedulerClock = 2
	clock := ^pid<<3 | schedulerClock
	var used syscall.Timespec
	_, _, errno := syscall.Syscall(syscall.SYS_CLOCK_GETTIME, uintptr(clock), uintptr(unsafe.Pointer(&used)), 0)
	if errno != 0 {
		return 0, fmt.Errorf("read the CPU time of process %d: %w", pid, errno)
	}
	return time.Duration(used.Nano()), nil
}

// cpuTimeWithChildren is like cpuTime, but includes the descendants that have been waited for.
func cpuTimeWithChildren(pid int) (used time.Duration, _ error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	const tick = 10 * time.Millisecond
	afterName := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	for _, field := range afterName[11:15] { // utime, stime, cutime and cstime
		ticks, err := strconv.Atoi(string(field))
		if err != nil {
			return 0, err
		}
		used += time.Duration(ticks) * tick
	}
	return used, nil
}

// sharesModel reports whether both checkers get the same Porcupine model. Either may then use several processors, so
// the row's times and its time limit are CPU time.
func (r row) sharesModel() bool {
	_, _, isUserModel := r.userModel()
	_, isService := r.service()
	return isUserModel || isService
}

// stopwatch returns a function that reports the time that the process has taken for the row since this call.
func (r row) stopwatch(pid int) func() time.Duration {
	if !r.sharesModel() {
		began := time.Now()
		return func() time.Duration { return time.Since(began) }
	}
	before, _ := cpuTime(pid) // an error means that the process has exited
	return func() time.Duration {
		now, _ := cpuTime(pid)
		return max(0, now-before)
	}
}
