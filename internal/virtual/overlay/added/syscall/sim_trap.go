//go:build ignore

package syscall

import (
	"internal/runtime/syscall/linux"
	"internal/sim/abi"
	"internal/strconv"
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
}

//go:nosplit
func simSyscall(number, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, err Errno) {
	t := simTrap{number: number, args: [6]uintptr{a1, a2, a3, a4, a5, a6}}
	t.lo, t.hi = runtime.SimStack()
	n, err := t.run()
	if err != 0 {
		n = -1
	}
	return uintptr(n), 0, err
}

//go:nosplit
func (t *simTrap) arg(i int) uintptr {
	a := t.args[i]
	if _, hi := runtime.SimStack(); t.lo <= a && a < t.hi {
		a += hi - t.hi
	}
	return a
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
	return 0, simRefuse("system call " + strconv.Itoa(int(t.number)))
}

const (
	sysSyncfs, sysRenameat2, sysGetrandom, sysCopyFileRange = 306, 316, 318, 326
	sysStatx, sysPidfdOpen, sysOpenat2, sysFaccessat2       = 332, 434, 437, 439
	sysFchmodat2                                            = 452
)

func (t *simTrap) run() (int, Errno) {
	if s := simSockets[int32(t.args[0])]; s != nil && t.args[0] == uintptr(s.fd) {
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
	case SYS_SENDFILE, sysCopyFileRange, sysPidfdOpen: // callers fall back to plainer calls
		return 0, ENOSYS
	}
	if !simIsNode {
		return t.real()
	}
	return t.runInNode()
}

// runInNode handles the calls that the coordinator's own process may pass to the kernel, but a node may not.
func (t *simTrap) runInNode() (int, Errno) {
	switch t.number {
	case SYS_KILL:
		sig := Signal(t.args[1])
		stops := sig >= SIGSTOP && sig <= SIGTTOU
		if t.args[0] != simPID {
			return 0, ESRCH
		} else if stops {
			return t.refuse()
		} else if sig != 0 {
			runtime.SimSignal(uint32(sig))
		}
		return 0, 0
	case SYS_RT_SIGACTION: // a program may restore a signal's usual effect, in order to die of it
		const defaultHandler = 0
		if t.args[1] != 0 && *(*uintptr)(t.pointer(1)) != defaultHandler {
			return t.refuse()
		} else if t.args[1] != 0 && t.args[0] < 32 {
			runtime.SimForgetSignal(uint32(t.args[0]))
		}
		return t.real()
	case SYS_UNAME:
		name := (*[6][65]byte)(t.pointer(0))
		*name = [6][65]byte{}
		copy(name[0][:], "Linux")
		copy(name[1][:], simPort.Hostname[:])
		copy(name[2][:], "6.1.0")
		copy(name[4][:], "x86_64")
		return 0, 0
	case SYS_GETRUSAGE:
		*(*Rusage)(t.pointer(1)) = Rusage{}
		return 0, 0
	case SYS_SYSINFO:
		*(*Sysinfo_t)(t.pointer(0)) = Sysinfo_t{Totalram: 8 << 30, Freeram: 4 << 30, Unit: 1}
		return 0, 0
	case SYS_IOCTL:
		return 0, ENOTTY
	case SYS_MLOCK, SYS_MUNLOCK, SYS_MLOCKALL, SYS_MUNLOCKALL, SYS_FADVISE64, SYS_READAHEAD, SYS_SYNC_FILE_RANGE:
		return 0, 0 // hints, as far as a program can tell
	case SYS_LSEEK, SYS_GETDENTS64, SYS_READLINKAT, SYS_FACCESSAT, sysFaccessat2,
		SYS_GETCWD, SYS_CHDIR, SYS_FCHDIR,
		SYS_FCHMOD, SYS_FCHMODAT, sysFchmodat2, SYS_FCHOWN, SYS_FCHOWNAT, SYS_GETGROUPS,
		SYS_MADVISE, SYS_GETRLIMIT, SYS_SETRLIMIT, SYS_PRLIMIT64:
		return t.real()
	case SYS_PIPE2:
		return simNewPipe(t)
	}
	if simIsSocketCall(t.number) {
		return simNotASocket(t)
	}
	return t.runOnFiles()
}

func simFillRandom(b []byte) int {
	for i := range b {
		b[i] = byte(runtime.SimRand())
	}
	return len(b)
}
