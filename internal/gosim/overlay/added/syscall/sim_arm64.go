//go:build ignore

package syscall

// The numbers of the system calls for which this package has no name on some architecture.
const (
	sysBpf            = 280
	sysCopyFileRange  = 285
	sysGetcpu         = 168
	sysGetrandom      = 278
	sysMembarrier     = 283
	sysMemfdCreate    = 279
	sysNameToHandleAt = 264
	sysRenameat2      = 276
	sysSeccomp        = 277
	sysSendmmsg       = 269
	sysStatx          = 291
	sysSyncfs         = 267
	sysUserfaultfd    = 282
)

const SYS_NEWFSTATAT = SYS_FSTATAT

// arm64 lacks these calls. They get numbers beyond abi.SyscallNames, which simTrap.run rejects.
const (
	SYS_DUP2 = 1<<16 + iota
	SYS_EPOLL_WAIT
	SYS_GETPGRP
	SYS_POLL
	SYS_TIME
)

const (
	simLargeFile = 0x20000 // the kernel's O_LARGEFILE
	// simSecondResult is the argument that a call returns as its second result, because the kernel preserves its register.
	simSecondResult = 1
)

// modernizeForArch does nothing, because arm64 has no legacy calls of its own.
func (t *simTrap) modernizeForArch() {}
