//go:build ignore

package syscall

import (
	"internal/runtime/syscall/linux"
	"internal/sim/abi"
	"runtime"
	"unsafe"
)

// simTrap is a system call of a user goroutine.
//
// Arguments may point into the goroutine's stack, which moves when it grows. So simTrap remembers where the stack was,
// and arg follows the move.
type simTrap struct {
	number uintptr
	args   [6]uintptr
	lo, hi uintptr
	// replaced holds the arguments that point to memory of the overlay's own, and keeps that alive. It may be nil.
	replaced *[6]unsafe.Pointer
}

//go:nosplit
func simSyscall(number, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, err Errno) {
	t := simTrap{number: number, args: [6]uintptr{a1, a2, a3, a4, a5, a6}}
	t.lo, t.hi = runtime.SimStack()
	second := t.args[simSecondResult] // run may change the arguments
	n, err := t.run()
	if err != 0 {
		return ^uintptr(0), 0, err
	}
	return uintptr(n), second, 0
}

// The next three functions stand in for assembly that would enter the kernel directly.

//go:nosplit
func simSyscallNoError(number, a1, a2, a3 uintptr) (r1, r2 uintptr) {
	r1, r2, _ = RawSyscall6(number, a1, a2, a3, 0, 0, 0)
	return r1, r2
}

//go:nosplit
//go:linkname simUnixSyscallNoError golang.org/x/sys/unix.SyscallNoError
func simUnixSyscallNoError(number, a1, a2, a3 uintptr) (r1, r2 uintptr) {
	return simSyscallNoError(number, a1, a2, a3)
}

//go:nosplit
//go:linkname simUnixRawSyscallNoError golang.org/x/sys/unix.RawSyscallNoError
func simUnixRawSyscallNoError(number, a1, a2, a3 uintptr) (r1, r2 uintptr) {
	return simSyscallNoError(number, a1, a2, a3)
}

//go:nosplit
func (t *simTrap) arg(i int) uintptr {
	a := t.args[i]
	if t.replaced != nil && t.replaced[i] != nil { // the heap may have reused the old stack's addresses
		return a
	}
	if _, hi := runtime.SimStack(); t.lo <= a && a < t.hi {
		a += hi - t.hi
	}
	return a
}

// replace makes argument i point to p.
func (t *simTrap) replace(i int, p unsafe.Pointer) {
	if t.replaced == nil {
		t.replaced = new([6]unsafe.Pointer)
	}
	t.replaced[i] = p
	t.args[i] = uintptr(p)
}

//go:nosplit
func (t *simTrap) pointer(i int) unsafe.Pointer { return unsafe.Pointer(t.arg(i)) }

// bytes returns the buffer whose address and length are the arguments i and i+1.
func (t *simTrap) bytes(i int) []byte { return unsafe.Slice((*byte)(t.pointer(i)), t.args[i+1]) }

func (t *simTrap) text(i int) string {
	p, n := t.pointer(i), 0
	for *(*byte)(unsafe.Add(p, n)) != 0 {
		n++
	}
	return string(unsafe.Slice((*byte)(p), n))
}

// real passes the call to the kernel.
//
//go:nosplit
func (t *simTrap) real() (int, Errno) {
	r, _, errno := linux.Syscall6(t.number, t.arg(0), t.arg(1), t.arg(2), t.arg(3), t.arg(4), t.arg(5))
	return int(r), Errno(errno)
}

func (t *simTrap) refuse() (int, Errno) {
	return 0, simRefuse("the system call " + abi.SyscallNames[t.number])
}

// Newer system calls have the same number on every architecture.
const (
	sysIoUringSetup          = 425
	sysPidfdOpen             = 434
	sysOpenat2               = 437
	sysFaccessat2            = 439
	sysLandlockCreateRuleset = 444
	sysFchmodat2             = 452
)

func (t *simTrap) run() (int, Errno) {
	if simIsNode {
		runtime.SimCheckTraps()
		if t.number >= uintptr(len(abi.SyscallNames)) || abi.SyscallNames[t.number] == "" {
			return 0, ENOSYS
		}
		simPort.Syscalls[t.number] = true
		t.modernize()
		if errno := t.translatePaths(); errno != 0 {
			return 0, errno
		}
	}
	if s := simSockets.Get(int32(t.args[0])); s != nil && t.args[0] == uintptr(s.fd) {
		return s.run(t)
	}
	switch t.number {
	case abi.AttachTrap:
		if simPort != nil {
			return 0, EBUSY
		}
		c := *(*abi.Coordinator)(t.pointer(0))
		runtime.SimSeed(c.Seed)
		simAttach(c)
		return 0, 0
	case SYS_SOCKET:
		return simNewSocket(t)
	case SYS_SOCKETPAIR:
		return simNewSocketPair(t)
	case sysGetrandom:
		return simFillRandom(t.bytes(0)), 0
	case SYS_OPENAT:
		return t.open()
	case SYS_SENDFILE, SYS_SPLICE, sysCopyFileRange, sysPidfdOpen: // callers fall back to plainer calls
		return 0, ENOSYS
	}
	if !simIsNode {
		return t.real()
	}
	return t.runInNode()
}

// runInNode handles the calls that the coordinator's own process may pass to the kernel, but a node may not.
func (t *simTrap) runInNode() (int, Errno) {
	if n, errno, handled := t.runOnMachine(); handled {
		return n, errno
	}
	switch t.number {
	case SYS_READLINKAT:
		return t.readLink()
	case SYS_GETCWD:
		return t.workingDir()
	case SYS_IOCTL:
		return 0, ENOTTY
	case SYS_MLOCK, SYS_MUNLOCK, SYS_MLOCKALL, SYS_MUNLOCKALL, SYS_FADVISE64, SYS_READAHEAD, SYS_SYNC_FILE_RANGE:
		return 0, 0 // hints, as far as a program can tell
	case SYS_GETDENTS64:
		return t.list()
	case SYS_LSEEK:
		return t.seek()
	case SYS_FACCESSAT, sysFaccessat2, SYS_CHDIR, SYS_FCHDIR,
		SYS_FCHMOD, SYS_FCHMODAT, sysFchmodat2, SYS_FCHOWN, SYS_FCHOWNAT, SYS_MADVISE:
		return t.real()
	case SYS_PIPE2:
		return simNewPipe(t)
	case SYS_POLL:
		return t.poll(t.milliseconds(2)), 0
	case SYS_PPOLL:
		return t.ppoll()
	case SYS_EPOLL_CREATE1:
		return simNewNotifier(simEpollFamily, t.args[0])
	case SYS_INOTIFY_INIT1:
		return simNewNotifier(simInotifyFamily, t.args[0])
	case SYS_EVENTFD2:
		return simNewEventFD(uint32(t.args[0]), t.args[1])
	case SYS_EPOLL_CTL, SYS_EPOLL_WAIT, SYS_EPOLL_PWAIT, SYS_INOTIFY_ADD_WATCH, SYS_INOTIFY_RM_WATCH:
		return t.rejectDescriptor(EINVAL)
	}
	if simIsSocketCall(t.number) {
		return t.rejectDescriptor(ENOTSOCK)
	}
	return t.runOnFiles()
}

func simFillRandom(b []byte) int {
	for i := range b {
		b[i] = byte(runtime.SimRand())
	}
	return len(b)
}
