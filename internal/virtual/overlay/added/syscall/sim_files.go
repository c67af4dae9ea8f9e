//go:build ignore

package syscall

import (
	"internal/runtime/syscall/linux"
	"internal/sim/abi"
	"internal/strconv"
	"internal/stringslite"
	"runtime"
	"unsafe"
)

// Files are real, so that mappings and locks work as they do anywhere. But a sync only takes virtual time, and
// whatever differs between runs or machines is hidden.

// simFile marks the descriptors that need more than the kernel's help.
type simFile struct {
	random bool  // /dev/urandom
	syncs  bool  // opened with O_SYNC or O_DSYNC
	logs   bool  // /dev/stdout or /dev/stderr
	inode  int64 // if it is open for writing; the coordinator keeps the times of modification
}

var simFiles = map[uintptr]simFile{}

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
	ofKernel := stringslite.HasPrefix(path, "/proc/") || stringslite.HasPrefix(path, "/sys/")
	if ofKernel && !stringslite.HasPrefix(path, "/proc/self/fd") {
		return 0, ENOENT
	}
	t.args[2] = flags&^(O_SYNC|O_DIRECT) | O_NONBLOCK // it might be a FIFO
	var fd int
	var errno Errno
	if flags&(O_CREAT|O_TRUNC) != 0 {
		fd, errno = t.change(abi.DiskOpen, t.path(0, 1), int64(flags), 0)
	} else {
		fd, errno = t.real()
	}
	if errno != 0 {
		return 0, errno
	}
	file := simFile{
		random: path == "/dev/urandom" || path == "/dev/random", logs: path == "/dev/stdout" || path == "/dev/stderr",
		syncs: flags&O_DSYNC != 0,
	}
	if flags&(O_WRONLY|O_RDWR|O_CREAT) != 0 {
		var stat Stat_t
		linux.Syscall6(SYS_FSTAT, uintptr(fd), uintptr(unsafe.Pointer(&stat)), 0, 0, 0, 0)
		if file.inode = int64(stat.Ino); stat.Size == 0 {
			file.touch()
		}
	}
	simFiles[uintptr(fd)] = file
	return fd, 0
}

func (f simFile) touch() {
	if f.inode != 0 {
		simPost(abi.Message{Op: abi.Modified, Args: [3]int64{f.inode, simPort.Now + simPort.Wall}}, nil)
	}
}

func (t *simTrap) runOnFiles() (int, Errno) {
	switch t.number {
	case SYS_READ:
		if simFiles[t.args[0]].random {
			return simFillRandom(t.bytes(1)), 0
		}
		return simRefuseToWait(t.real())
	case SYS_FLOCK:
		waits := t.args[1]&LOCK_NB == 0
		t.args[1] |= LOCK_NB
		return t.lock(waits)
	case SYS_DUP, SYS_DUP2, SYS_DUP3:
		return t.duplicate()
	case SYS_FCNTL:
		if t.args[1] == F_DUPFD || t.args[1] == F_DUPFD_CLOEXEC {
			return t.duplicate()
		}
		const setDescriptionLockAndWait = 38 // F_OFD_SETLKW
		waits := t.args[1] == F_SETLKW || t.args[1] == setDescriptionLockAndWait
		if waits {
			t.args[1]-- // the command that does not wait
		} else if t.args[1] == F_SETFL {
			t.args[2] |= O_NONBLOCK // see SYS_PIPE2
		}
		return t.lock(waits)
	case SYS_CLOSE:
		delete(simFiles, t.args[0])
		return t.real()
	case SYS_WRITE, SYS_PWRITE64:
		return simRefuseToWait(t.write())
	case SYS_FSTAT, SYS_STAT, SYS_LSTAT:
		return t.stat(1)
	case SYS_NEWFSTATAT:
		return t.stat(2)
	case SYS_STATFS, SYS_FSTATFS:
		const ext4, blocks = 0xef53, 1 << 24
		_, errno := t.real()
		*(*Statfs_t)(t.pointer(1)) = Statfs_t{
			Type: ext4, Bsize: 4096, Frsize: 4096, Namelen: 255,
			Blocks: blocks, Bfree: blocks / 2, Bavail: blocks / 2, Files: blocks, Ffree: blocks / 2,
		}
		return 0, errno
	case sysStatx, sysOpenat2:
		return 0, ENOSYS
	case SYS_FSYNC, SYS_FDATASYNC:
		return 0, t.sync(abi.DiskSync)
	case SYS_MSYNC:
		return 0, t.sync(abi.DiskSyncMapping)
	case SYS_SYNC, sysSyncfs:
		return 0, t.sync(abi.DiskSyncAll)
	case SYS_FALLOCATE:
		return t.allocate()
	case SYS_FTRUNCATE:
		return t.change(abi.DiskTruncate, "", int64(t.args[1]), 0)
	case SYS_TRUNCATE:
		return t.change(abi.DiskTruncate, t.path(-1, 0), int64(t.args[1]), 0)
	case SYS_MKDIRAT, SYS_MKNODAT:
		return t.change(abi.DiskCreate, t.path(0, 1), 0, 0)
	case SYS_SYMLINKAT:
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

func (t *simTrap) duplicate() (int, Errno) {
	fd, errno := t.real()
	if errno == 0 {
		simFiles[uintptr(fd)] = simFiles[t.args[0]]
	}
	return fd, errno
}

func simRefuseToWait(n int, errno Errno) (int, Errno) {
	if errno == EAGAIN {
		errno = simRefuse("waiting for a pipe")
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

// allocate only extends a file. Reserving the space as well would be slow, and make no difference.
func (t *simTrap) allocate() (int, Errno) {
	const keepSize = 1
	fd, mode, offset, size := int(t.args[0]), t.args[1], int64(t.args[2]), int64(t.args[3])
	if mode&^keepSize != 0 {
		return t.change(abi.DiskWrite, "", offset, size)
	}
	var stat Stat_t
	if _, errno := t.askDisk(abi.DiskWrite, "", -1, size); errno != 0 {
		return 0, errno
	}
	if mode == keepSize || Fstat(fd, &stat) == nil && stat.Size >= offset+size {
		return 0, 0
	}
	t.number, t.args[1] = SYS_FTRUNCATE, uintptr(offset+size)
	return t.real()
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

func (t *simTrap) stat(i int) (int, Errno) {
	_, errno := t.real()
	if errno != 0 {
		return 0, errno
	}
	stat := (*Stat_t)(t.pointer(i))
	stat.Mtim = NsecToTimespec(abi.Epoch)
	switch stat.Mode & S_IFMT {
	case S_IFDIR:
		stat.Size = 4096
	case S_IFREG:
		reply, _ := simCall(abi.Message{Op: abi.ModifiedAt, Args: [3]int64{int64(stat.Ino)}}, nil)
		stat.Mtim = NsecToTimespec(reply.Args[0])
	}
	stat.Atim, stat.Ctim = stat.Mtim, stat.Mtim
	stat.Blksize, stat.Blocks = 4096, (stat.Size+511)/512
	return 0, 0
}

func (t *simTrap) write() (int, Errno) {
	fd, size, offset := t.args[0], int64(t.args[2]), int64(t.args[3])
	if fd == 1 || fd == 2 || simFiles[fd].logs {
		simLog(t.bytes(1))
		return int(size), 0
	}
	if simPort.TrackedDisk && t.number == SYS_WRITE {
		position, _, _ := linux.Syscall6(SYS_LSEEK, fd, 0, 1, 0, 0, 0)
		offset = int64(position)
		if flags, _, _ := linux.Syscall6(SYS_FCNTL, fd, F_GETFL, 0, 0, 0, 0); flags&O_APPEND != 0 {
			offset = -1
		}
	}
	n, errno := t.change(abi.DiskWrite, "", offset, size)
	if errno != 0 {
		return n, errno
	}
	simFiles[fd].touch()
	if simFiles[fd].syncs {
		errno = t.sync(abi.DiskSync)
	}
	return n, errno
}

// sync takes between 0.1 and 0.5 ms, during which other goroutines run.
func (t *simTrap) sync(op abi.Op) Errno {
	runtime.SimSleep(100e3 + int64(runtime.SimRand()%400e3))
	_, errno := t.askDisk(op, "", int64(t.args[0]), 0)
	return errno
}

// change makes a call that changes a file, if the disk lets it.
func (t *simTrap) change(op abi.Op, paths string, arg0, arg1 int64) (int, Errno) {
	if done, errno := t.askDisk(op, paths, arg0, arg1); done || errno != 0 {
		return 0, errno
	}
	return t.real()
}

func (t *simTrap) askDisk(op abi.Op, paths string, arg0, arg1 int64) (done bool, errno Errno) {
	if !simPort.TrackedDisk {
		return false, 0
	}
	m := abi.Message{Op: op, FD: int32(t.args[0]), Args: [3]int64{arg0, arg1}}
	for {
		reply, _ := simCall(m, unsafe.Slice(unsafe.StringData(paths), len(paths)))
		if reply.Ticket == 0 {
			return reply.Args[0] == 1, Errno(reply.Args[1])
		}
		m.Ticket = reply.Ticket
		runtime.SimSleep(reply.Args[0])
	}
}
