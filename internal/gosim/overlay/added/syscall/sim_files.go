//go:build ignore

package syscall

import (
	"internal/runtime/syscall/linux"
	"internal/sim/abi"
	"internal/strconv"
	"runtime"
	"unsafe"
)

// Files are real, so that mappings and locks work as they do anywhere. But a sync only takes virtual time, and
// whatever differs between runs or machines is hidden.

// simFile marks the descriptors that need more than the kernel's help.
type simFile struct {
	random   bool          // /dev/urandom
	logs     bool          // /dev/stdout or /dev/stderr
	input    bool          // the standard input of a client program
	output   bool          // its standard output
	inode    int64         // if it is a regular file that is open for writing
	flags    *uintptr      // as the program gave them, if it opened a path; duplicates share them
	listing  *simListing   // likewise shared
	position *simPosition  // likewise shared; nil unless inode is set
	cache    *simPageCache // may be nil

	hidden bool    // it is the simulation's own; see simOpenHidden
	reader uintptr // a hidden descriptor that can read the file, or 0

	onDisk       bool
	namesVersion uint64 // Port.NamesVersion when onDisk was set
}

var simFiles = map[uintptr]simFile{}

const (
	simPathOnly = 0x200000 // O_PATH
	simUnnamed  = 0x400000 // O_TMPFILE, without O_DIRECTORY
	// simOwnFlags are the flags of a file that the kernel does not get as the program gave them.
	simOwnFlags = O_SYNC | O_DIRECT | O_NONBLOCK
)

func (f simFile) has(flag uintptr) bool { return f.flags != nil && *f.flags&flag == flag }

func (f simFile) writable() bool { return f.inode != 0 }

func simIsLog(fd uintptr) bool { return fd == 1 || fd == 2 || simFiles[fd].logs }

func (t *simTrap) open() (int, Errno) {
	if simPort == nil {
		return t.real()
	}
	path, flags := t.text(1), t.args[2]
	switch path {
	case "/etc/hosts", "/etc/nsswitch.conf", "/etc/resolv.conf":
		t.args[0] = uintptr(simWorldFD)
		t.args[1] += uintptr(len("/etc/"))
	}
	if !simIsNode {
		return t.real()
	}
	t.traceOpen(flags)
	t.args[2] = flags&^simOwnFlags | O_NONBLOCK // it might be a FIFO
	var fd int
	var errno Errno
	if flags&(O_CREAT|O_TRUNC|simUnnamed) != 0 {
		fd, errno = t.change(abi.DiskOpen, t.path(0, 1), int64(flags), 0)
	} else {
		fd, errno = t.real()
	}
	if errno != 0 {
		return 0, errno
	}
	file := simFile{
		random: path == "/dev/urandom" || path == "/dev/random", logs: path == "/dev/stdout" || path == "/dev/stderr",
		input: path == "/dev/stdin" && simFiles[0].input, output: path == "/dev/stdout" && simFiles[1].output,
		flags: &flags, listing: new(simListing),
	}
	if flags&(O_WRONLY|O_RDWR|O_CREAT|O_TRUNC) != 0 {
		stat, _ := simStatOf(uintptr(fd))
		regular := stat.Mode&S_IFMT == S_IFREG
		if regular && flags&(O_WRONLY|O_RDWR) != 0 {
			file.inode = int64(stat.Ino)
			file.position = new(simPosition)
		}
		if regular && stat.Size == 0 && flags&(O_CREAT|O_TRUNC|simUnnamed) != 0 {
			simTouch(int64(stat.Ino))
			simForgetPages(int64(stat.Ino))
		}
	}
	simFiles[uintptr(fd)] = file
	return fd, 0
}

// simOpenHidden opens the file of fd once more. The program can neither close nor replace the new descriptor.
func simOpenHidden(fd, flags uintptr) (uintptr, Errno) {
	path := []byte("/proc/self/fd/" + strconv.Itoa(int(fd)) + "\x00")
	hidden, _, errno := linux.Syscall6(SYS_OPENAT, 0, uintptr(unsafe.Pointer(&path[0])), flags|O_CLOEXEC, 0, 0, 0)
	if errno == 0 {
		simFiles[hidden] = simFile{hidden: true}
	}
	return hidden, Errno(errno)
}

// simCloseHidden does nothing unless fd is hidden.
func simCloseHidden(fd uintptr) {
	if simFiles[fd].hidden {
		delete(simFiles, fd)
		linux.Syscall6(SYS_CLOSE, fd, 0, 0, 0, 0, 0)
	}
}

func (t *simTrap) runOnFiles() (int, Errno) {
	switch t.number {
	case SYS_READ, SYS_PREAD64, SYS_READV, SYS_PREADV:
		return simRefuseToWait(t.read())
	case SYS_FLOCK:
		waits := t.args[1]&LOCK_NB == 0
		t.args[1] |= LOCK_NB
		return t.lock(waits)
	case SYS_DUP, SYS_DUP2, SYS_DUP3:
		return t.duplicate()
	case SYS_FCNTL:
		return t.controlFile()
	case SYS_CLOSE:
		return t.closeFile()
	case SYS_WRITE, SYS_PWRITE64, SYS_WRITEV, SYS_PWRITEV:
		return simRefuseToWait(t.write())
	case SYS_FSTAT:
		return t.stat(1)
	case SYS_NEWFSTATAT:
		return t.stat(2)
	case SYS_STATFS, SYS_FSTATFS:
		const ext4, blocks = 0xef53, 1 << 24
		_, errno := t.real()
		*(*Statfs_t)(t.pointer(1)) = Statfs_t{
			Type: ext4, Bsize: simBlockBytes, Frsize: simBlockBytes, Namelen: 255,
			Blocks: blocks, Bfree: blocks / 2, Bavail: blocks / 2, Files: blocks, Ffree: blocks / 2,
		}
		return 0, errno
	case sysStatx, sysOpenat2:
		return 0, ENOSYS
	case SYS_FSYNC, SYS_FDATASYNC:
		return 0, t.syncFile()
	case SYS_SYNC, sysSyncfs:
		return 0, t.syncAll()
	case SYS_MMAP:
		return t.mapMemory()
	case SYS_MUNMAP:
		return t.unmapMemory()
	case SYS_MREMAP:
		return t.remapMemory()
	case SYS_MPROTECT:
		return t.protectMemory()
	case SYS_MSYNC:
		return 0, t.syncMemory()
	case SYS_FALLOCATE:
		return t.allocate()
	case SYS_FTRUNCATE, SYS_TRUNCATE:
		return t.truncate()
	case SYS_UTIMENSAT:
		return t.setTimes()
	case SYS_MKDIRAT, SYS_MKNODAT:
		return t.makeNode()
	case SYS_SYMLINKAT:
		simPort.HasSymlinks = true
		return t.change(abi.DiskCreate, t.path(1, 2), 0, 0)
	case SYS_LINKAT:
		return t.change(abi.DiskCreate, t.path(2, 3), 0, 0)
	case SYS_UNLINKAT:
		return t.change(abi.DiskRemove, t.path(0, 1), int64(t.args[2]), 0)
	case SYS_RENAMEAT:
		return t.change(abi.DiskRename, t.path(0, 1)+t.path(2, 3), 0, 0)
	case sysRenameat2:
		return t.change(abi.DiskRename, t.path(0, 1)+t.path(2, 3), int64(t.args[4]), 0)
	}
	return t.refuse()
}

func (t *simTrap) closeFile() (int, Errno) {
	file := simFiles[t.args[0]]
	if file.hidden {
		return 0, EBADF
	}
	file.release()
	delete(simFiles, t.args[0])
	return t.real()
}

// release frees what the simulation holds for a descriptor that is closed.
func (f simFile) release() {
	simCloseHidden(f.reader)
	if f.cache != nil {
		f.cache.release()
	}
}

func (t *simTrap) duplicate() (int, Errno) {
	old := t.args[0]
	if replaces := t.number == SYS_DUP2 || t.number == SYS_DUP3; replaces && simFiles[t.args[1]].hidden {
		return 0, simRefuse("replacing a descriptor that the program has not opened")
	}
	fd, errno := t.real()
	if errno == 0 && uintptr(fd) != old {
		simFiles[uintptr(fd)].release()
		file := simFiles[old]
		simFiles[uintptr(fd)] = simFile{
			random: file.random, logs: simIsLog(old), input: file.input, output: file.output, inode: file.inode,
			flags: file.flags, listing: file.listing, position: file.position,
		}
	}
	return fd, errno
}

// controlFile is fcntl. Package os gets and sets the flags twice for each file, so that rarely reaches the kernel.
func (t *simTrap) controlFile() (int, Errno) {
	const setDescriptionLockAndWait = 38 // F_OFD_SETLKW
	file := simFiles[t.args[0]]
	known := file.flags != nil && !file.has(simPathOnly)
	switch t.args[1] {
	case F_DUPFD, F_DUPFD_CLOEXEC:
		return t.duplicate()
	case F_SETLKW, setDescriptionLockAndWait:
		t.args[1]-- // the command that does not wait
		return t.lock(true)
	case F_SETFL:
		const settable = O_APPEND | O_DIRECT | O_NOATIME | O_NONBLOCK
		if known {
			changed := (*file.flags ^ t.args[2]) & settable
			*file.flags ^= changed
			if changed&^simOwnFlags == 0 {
				return 0, 0
			}
		}
		t.args[2] = t.args[2]&^simOwnFlags | O_NONBLOCK // see open
	case F_GETFL:
		const onlyAtOpen = O_CLOEXEC | O_CREAT | O_EXCL | O_NOCTTY | O_TRUNC
		if known {
			return int(*file.flags&^onlyAtOpen | simLargeFile), 0
		}
	}
	return t.real()
}

func simRefuseToWait(n int, errno Errno) (int, Errno) {
	if errno == EAGAIN {
		errno = simRefuse("waiting for a named pipe")
	}
	return n, errno
}

// lock waits for a file lock on the virtual clock.
func (t *simTrap) lock(waits bool) (int, Errno) {
	for {
		if n, errno := t.real(); errno != EAGAIN || !waits {
			return n, errno
		}
		runtime.SimSleep(10e6)
	}
}

// path joins the arguments dir, a descriptor, and name to an absolute path that ends in a zero byte.
func (t *simTrap) path(dir, name int) string {
	path := t.text(name) + "\x00"
	switch {
	case path[0] == '/':
		return path
	case dir < 0 || int32(t.args[dir]) == _AT_FDCWD:
		return "/proc/self/cwd/" + path
	}
	return "/proc/self/fd/" + strconv.Itoa(int(t.args[dir])) + "/" + path
}
