//go:build ignore

package syscall

import (
	"internal/runtime/syscall/linux"
	"internal/strconv"
	"internal/stringslite"
	"runtime"
	"unsafe"
)

// The watchdog ends a node that would take the machine's CPU or memory without bound. It runs in a signal handler, so
// it must not allocate.

// simWatchdogRate is the number of checks for each second of CPU time. A busy machine thus does not matter.
const simWatchdogRate = 20

func simStartWatchdog() {
	runtime.SimWatchdog = simWatchdog
	event := [16]int32{2: int32(SIGVTALRM)} // a struct sigevent
	period := [2]Timespec{{Nsec: 1e9 / simWatchdogRate}, {Nsec: 1e9 / simWatchdogRate}}
	var timer int32
	linux.Syscall6(SYS_TIMER_CREATE, simClockThreadCPU, uintptr(unsafe.Pointer(&event)), uintptr(unsafe.Pointer(&timer)), 0, 0, 0)
	linux.Syscall6(SYS_TIMER_SETTIME, uintptr(timer), 0, uintptr(unsafe.Pointer(&period)), 0, 0, 0)
}

var (
	simStillSince  int64
	simStillChecks int
)

// simWatchdog reports whether the process must end. Time that passes by watching the clock is no progress, except in a
// traced run.
func simWatchdog() bool {
	port := simPort

	// A trace makes a polling loop many times slower. It must not end a process that the same run spared without it.
	progress := port.Now
	if !port.Course.Trace {
		progress -= runtime.SimTimeWatched()
	}

	if progress-simStillSince > 100e6 {
		simStillSince = progress
		simStillChecks = 0
	}
	simStillChecks++
	port.OutOfMemory = simAnonymousBytes() > port.MemoryMax
	port.Stuck = port.OutOfMemory || simStillChecks > port.StuckAfter*simWatchdogRate
	port.StuckAt = port.Out.Len
	return port.Stuck
}

var (
	simStatmPath = []byte("/proc/self/statm\x00")
	simStatm     [128]byte
)

// simAnonymousBytes returns the size of the resident memory that no file backs, or 0 if it is unknown. Mapped files and
// untouched reservations, which may be huge, do not count.
func simAnonymousBytes() int64 {
	fd, errno := linux.Open(&simStatmPath[0], O_RDONLY, 0)
	if errno != 0 {
		return 0
	}
	n, _ := linux.Read(fd, simStatm[:])
	linux.Close(fd)
	_, rest, _ := stringslite.Cut(unsafe.String(&simStatm[0], max(n, 0)), " ")
	resident, rest, _ := stringslite.Cut(rest, " ")
	shared, _, _ := stringslite.Cut(rest, " ")
	residentPages, _ := strconv.ParseInt(resident, 10, 64)
	sharedPages, _ := strconv.ParseInt(shared, 10, 64)
	return (residentPages - sharedPages) * int64(simPageBytes)
}
