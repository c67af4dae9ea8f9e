//go:build ignore

package syscall

import "unsafe"

// The numbers of the system calls for which this package has no name on some architecture.
const (
	sysBpf            = 321
	sysCopyFileRange  = 326
	sysGetcpu         = 309
	sysGetrandom      = 318
	sysMembarrier     = 324
	sysMemfdCreate    = 319
	sysNameToHandleAt = 303
	sysRenameat2      = 316
	sysSeccomp        = 317
	sysSendmmsg       = 307
	sysStatx          = 332
	sysSyncfs         = 306
	sysUserfaultfd    = 323
)

const (
	simLargeFile = 0x8000 // the kernel's O_LARGEFILE
	// simSecondResult is the argument that a call returns as its second result, because the kernel preserves its register.
	simSecondResult = 2
)

// simGettimeofday stands in for assembly that would enter the vDSO.
//
//lint:ignore U1000 assembly jumps here
func simGettimeofday(now *Timeval) Errno {
	_, _, errno := RawSyscall(SYS_GETTIMEOFDAY, uintptr(unsafe.Pointer(now)), 0, 0)
	return errno
}

// modernizeForArch is modernize for the legacy calls that only x86-64 has.
func (t *simTrap) modernizeForArch() {
	const cwd = ^uintptr(-_AT_FDCWD - 1)
	a, b, c := t.args[0], t.args[1], t.args[2]
	switch t.number {
	case SYS_OPEN:
		t.become(SYS_OPENAT, cwd, a, b, c)
	case SYS_CREAT:
		t.become(SYS_OPENAT, cwd, a, O_CREAT|O_WRONLY|O_TRUNC, b)
	case SYS_STAT:
		t.become(SYS_NEWFSTATAT, cwd, a, b)
	case SYS_LSTAT:
		t.become(SYS_NEWFSTATAT, cwd, a, b, _AT_SYMLINK_NOFOLLOW)
	case SYS_ACCESS:
		t.become(SYS_FACCESSAT, cwd, a, b)
	case SYS_READLINK:
		t.become(SYS_READLINKAT, cwd, a, b, c)
	case SYS_MKDIR:
		t.become(SYS_MKDIRAT, cwd, a, b)
	case SYS_MKNOD:
		t.become(SYS_MKNODAT, cwd, a, b, c)
	case SYS_UNLINK:
		t.become(SYS_UNLINKAT, cwd, a)
	case SYS_RMDIR:
		t.become(SYS_UNLINKAT, cwd, a, _AT_REMOVEDIR)
	case SYS_RENAME:
		t.become(SYS_RENAMEAT, cwd, a, cwd, b)
	case SYS_LINK:
		t.become(SYS_LINKAT, cwd, a, cwd, b)
	case SYS_SYMLINK:
		t.become(SYS_SYMLINKAT, a, cwd, b)
	case SYS_CHMOD:
		t.become(SYS_FCHMODAT, cwd, a, b)
	case SYS_CHOWN:
		t.become(SYS_FCHOWNAT, cwd, a, b, c)
	case SYS_LCHOWN:
		t.become(SYS_FCHOWNAT, cwd, a, b, c, _AT_SYMLINK_NOFOLLOW)
	case SYS_UTIMES:
		t.become(SYS_UTIMENSAT, cwd, a, b)
		t.convertTimevals(2)
	case SYS_FUTIMESAT:
		t.become(SYS_UTIMENSAT, a, b, c)
		t.convertTimevals(2)
	case SYS_PIPE:
		t.become(SYS_PIPE2, a)
	case SYS_EPOLL_CREATE:
		t.become(SYS_EPOLL_CREATE1)
	case SYS_INOTIFY_INIT:
		t.become(SYS_INOTIFY_INIT1)
	case SYS_EVENTFD:
		t.become(SYS_EVENTFD2, a)
	}
}

// convertTimevals replaces argument i, a pair of Timevals or nil, by a pair of Timespecs.
func (t *simTrap) convertTimevals(i int) {
	if old := (*[2]Timeval)(t.pointer(i)); old != nil {
		t.replace(i, unsafe.Pointer(&[2]Timespec{NsecToTimespec(old[0].Nano()), NsecToTimespec(old[1].Nano())}))
	}
}
