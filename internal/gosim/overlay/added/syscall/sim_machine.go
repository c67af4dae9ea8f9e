//go:build ignore

package syscall

import (
	"internal/sim/abi"
	"runtime"
	"unsafe"
)

// This file answers the calls about a node's process, its clocks and its machine.

// simPID is the process's ID. The coordinator gives each node another.
var simPID = abi.FirstPID

// simParentPID is the ID of every node's parent, init, which ignores signals.
const simParentPID = 1

// runOnMachine handles the calls that concern neither files nor sockets. It reports whether t was one of them.
func (t *simTrap) runOnMachine() (n int, errno Errno, handled bool) {
	switch t.number {
	case SYS_GETPID, SYS_GETTID, SYS_GETPGRP:
		n = simPID
	case SYS_GETPGID, SYS_GETSID:
		n, errno = simPID, t.requireSelf()
	case SYS_GETPPID:
		n = simParentPID
	case SYS_GETUID, SYS_GETEUID, SYS_GETGID, SYS_GETEGID, SYS_GETRESUID, SYS_GETRESGID, SYS_GETGROUPS:
		n, errno = t.real() // they must match the owners of the real files
	case SYS_UMASK, SYS_EXIT_GROUP:
		n, errno = t.real()
	case SYS_PRLIMIT64:
		errno = t.prlimit()
	case SYS_PRCTL:
		n, errno = t.prctl()
	case SYS_WAIT4, SYS_WAITID:
		errno = ECHILD

	case SYS_KILL, SYS_TKILL:
		errno = simKill(int(int32(t.args[0])), Signal(t.args[1]))
	case SYS_TGKILL:
		errno = simKill(int(int32(t.args[1])), Signal(t.args[2]))
	case SYS_RT_SIGACTION:
		n, errno = t.sigaction()

	case SYS_SCHED_YIELD:
		runtime.Gosched()
	case SYS_SCHED_GETAFFINITY:
		n, errno = t.getAffinity()
	case SYS_SCHED_SETAFFINITY, SYS_SETPRIORITY, SYS_IOPRIO_SET: // the seed decides what runs
	case SYS_GETPRIORITY:
		n = 20 // a niceness of 0
	case sysGetcpu:
		simStore(t, 0, uint32(0))
		simStore(t, 1, uint32(0))

	case SYS_CLOCK_GETTIME:
		var now int64
		now, errno = simReadClock(t.args[0])
		simStore(t, 1, NsecToTimespec(now))
	case SYS_CLOCK_GETRES:
		_, errno = simReadClock(t.args[0])
		simStore(t, 1, Timespec{Nsec: 1})
	case SYS_GETTIMEOFDAY:
		now, _ := simReadClock(simClockRealtime)
		simStore(t, 0, Timeval{Sec: now / 1e9, Usec: now % 1e9 / 1e3})
	case SYS_TIME:
		now, _ := simReadClock(simClockRealtime)
		n = int(now / 1e9)
		simStore(t, 0, n)
	case SYS_CLOCK_NANOSLEEP:
		errno = t.sleep()
	case SYS_TIMES:
		const tick = 10e6
		uptime, _ := simReadClock(simClockMonotonic)
		n = int(uptime / tick)
		simStore(t, 0, Tms{})
	case SYS_GETRUSAGE:
		simStore(t, 1, Rusage{})

	case SYS_UNAME:
		var name [6][65]byte
		copy(name[0][:], "Linux")
		copy(name[1][:], simPort.Hostname[:])
		copy(name[2][:], abi.KernelRelease)
		copy(name[4][:], abi.Machine)
		simStore(t, 0, name)
	case SYS_MINCORE:
		errno = t.findResidentPages()
	case SYS_SYSINFO:
		uptime, _ := simReadClock(simClockMonotonic)
		simStore(t, 0, Sysinfo_t{Uptime: uptime / 1e9, Totalram: abi.RAMBytes, Freeram: abi.RAMBytes / 2, Procs: 1, Unit: 1})
	default:
		errno = simMissingFeature(t.number)
		return 0, errno, errno != 0
	}
	return n, errno, true
}

// simStore stores a result through argument i, unless that is nil.
func simStore[T any](t *simTrap, i int, result T) {
	if t.args[i] != 0 {
		*(*T)(t.pointer(i)) = result
	}
}

// requireSelf fails unless the first argument, a process ID, means the caller.
func (t *simTrap) requireSelf() Errno {
	if pid := int(int32(t.args[0])); pid != 0 && pid != simPID {
		return ESRCH
	}
	return 0
}

// simLimits holds the resource limits that are not infinite. They are not enforced.
var simLimits = map[uintptr]Rlimit{RLIMIT_NOFILE: {abi.OpenFilesMax, abi.OpenFilesMax}}

func (t *simTrap) prlimit() Errno {
	const resources, infinite = 16, 1<<64 - 1
	resource, wanted := t.args[1], (*Rlimit)(t.pointer(2))
	old, limited := simLimits[resource]
	if !limited {
		old = Rlimit{infinite, infinite}
	}
	switch {
	case t.requireSelf() != 0:
		return ESRCH
	case resource >= resources:
		return EINVAL
	case wanted == nil:
	case wanted.Cur > wanted.Max:
		return EINVAL
	case wanted.Max > old.Max:
		return EPERM
	default:
		simLimits[resource] = *wanted
	}
	simStore(t, 3, old)
	return 0
}

func (t *simTrap) prctl() (int, Errno) {
	switch t.args[0] {
	case PR_SET_NAME, PR_GET_NAME, PR_GET_DUMPABLE:
		return t.real()
	case PR_SET_DUMPABLE, PR_SET_PDEATHSIG: // the coordinator relies on the real settings
		return 0, 0
	}
	return 0, EINVAL
}

// simKill sends a signal to a process of the same host. Each process is a process group of its own.
func simKill(pid int, sig Signal) Errno {
	const lastSignal = 64
	pid = max(pid, -pid)
	switch {
	case sig < 0 || sig > lastSignal:
		return EINVAL
	case sig >= SIGSTOP && sig <= SIGTTOU:
		return simRefuse("a signal that stops a process")
	case pid == simParentPID:
	case pid != 0 && pid != simPID:
		reply, _ := simCall(abi.Message{Op: abi.Kill, Args: [3]int64{int64(pid), int64(sig)}}, nil)
		return Errno(reply.Args[1])
	case sig != 0:
		runtime.SimSignal(uint32(sig))
	}
	return 0
}

// sigaction lets a program restore a signal's usual effect, in order to die of it.
func (t *simTrap) sigaction() (int, Errno) {
	const defaultHandler = 0
	handler := (*uintptr)(t.pointer(1))
	if handler != nil && *handler != defaultHandler {
		return 0, simRefuse("a signal handler that bypasses package os/signal")
	}
	if handler != nil && t.args[0] < 32 {
		runtime.SimForgetSignal(uint32(t.args[0]))
	}
	return t.real()
}

func (t *simTrap) getAffinity() (int, Errno) {
	const onlyFirstCPU = uint64(1)
	if t.args[1] < unsafe.Sizeof(onlyFirstCPU) {
		return 0, EINVAL
	}
	simStore(t, 2, onlyFirstCPU)
	return int(unsafe.Sizeof(onlyFirstCPU)), t.requireSelf()
}

// findResidentPages is mincore. It hides the state of the real page cache, and reports every page as resident.
func (t *simTrap) findResidentPages() Errno {
	if _, errno := t.real(); errno != 0 {
		return errno
	}
	pages := unsafe.Slice((*byte)(t.pointer(2)), simPageEnd(t.args[1])/simPageBytes)
	for i := range pages {
		pages[i] = 1
	}
	return 0
}

// The clocks of clock_gettime.
const (
	simClockRealtime = iota
	simClockMonotonic
	simClockProcessCPU
	simClockThreadCPU
	simClockMonotonicRaw
	simClockRealtimeCoarse
	simClockMonotonicCoarse
	simClockBoottime
	simClockTAI = 11
)

func simReadClock(clock uintptr) (int64, Errno) {
	wall, monotonic := runtime.SimReadClocks()
	switch clock {
	case simClockRealtime, simClockRealtimeCoarse, simClockTAI:
		return wall, 0
	case simClockMonotonic, simClockMonotonicRaw, simClockMonotonicCoarse, simClockBoottime:
		return monotonic - abi.Boot + abi.UptimeSeconds*1e9, 0
	case simClockProcessCPU, simClockThreadCPU:
		return 0, 0
	}
	return 0, EINVAL
}

// simDuration converts a timeout to nanoseconds, without overflow.
func simDuration(timeout Timespec) (int64, Errno) {
	if timeout.Sec < 0 || timeout.Nsec < 0 || timeout.Nsec >= 1e9 {
		return 0, EINVAL
	}
	timeout.Sec = min(timeout.Sec, abi.Never/int64(1e9)-1)
	return timeout.Nano(), 0
}

// sleep is clock_nanosleep.
func (t *simTrap) sleep() Errno {
	const absolute = 1 // TIMER_ABSTIME
	now, errno := simReadClock(t.args[0])
	if errno != 0 {
		return errno
	}
	duration, errno := simDuration(*(*Timespec)(t.pointer(2)))
	if errno != 0 {
		return errno
	}
	if t.args[1]&absolute != 0 {
		duration -= now
	}
	runtime.SimSleep(duration)
	return 0
}

// simMissingFeature returns the error of a call on a Linux that was built without the call's feature, or 0 if the
// feature is not optional. A portable program expects these errors. Any other call must be refused instead, or the
// program would be blamed for failing.
func simMissingFeature(number uintptr) Errno {
	switch number {
	case SYS_SETXATTR, SYS_LSETXATTR, SYS_FSETXATTR, SYS_GETXATTR, SYS_LGETXATTR, SYS_FGETXATTR,
		SYS_LISTXATTR, SYS_LLISTXATTR, SYS_FLISTXATTR, SYS_REMOVEXATTR, SYS_LREMOVEXATTR, SYS_FREMOVEXATTR:
		return ENOTSUP
	case SYS_FANOTIFY_INIT, SYS_IO_SETUP, sysIoUringSetup,
		SYS_MBIND, SYS_GET_MEMPOLICY, SYS_SET_MEMPOLICY, sysMemfdCreate, sysUserfaultfd, sysMembarrier,
		SYS_PERF_EVENT_OPEN, sysBpf, sysSeccomp, sysLandlockCreateRuleset, SYS_ADD_KEY, SYS_KEYCTL,
		SYS_QUOTACTL, sysNameToHandleAt:
		return ENOSYS
	}
	return 0
}
