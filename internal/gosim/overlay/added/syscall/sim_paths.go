//go:build ignore

package syscall

import (
	"internal/sim/abi"
	"internal/stringslite"
	"unsafe"
)

// This file replaces the virtual paths in a node's calls by real ones (see sim_mounts.go), and refuses any change to a
// file that is not the host's own. Such a change would reach other nodes, later runs and the user, and no power cut
// would undo it.

// simPathUse says what a call does with a path.
type simPathUse uint8

const (
	simFollows simPathUse = 1 << iota // a symbolic link in the last element
	simChanges                        // the file, if it exists
	simCreates                        // the file, unless it exists
	simOnEntry                        // it works on the directory entry, so not even "link/" is followed
)

// simNoDir stands for the directory argument of a call that has none.
const simNoDir = -1

// translatePaths prepares a call for the kernel. If it returns an error, the call must not be made.
func (t *simTrap) translatePaths() (errno Errno) {
	switch t.number {
	case SYS_OPENAT:
		errno = t.translate(0, 1, simUseOfOpen(t.args[2]))
	case SYS_CHDIR, SYS_STATFS:
		errno = t.translate(simNoDir, 0, simFollows)
	case SYS_FACCESSAT:
		errno = t.translate(0, 1, simFollows)
	case SYS_NEWFSTATAT, sysFaccessat2:
		errno = t.translate(0, 1, t.followsUnlessFlagged(3))
	case SYS_TRUNCATE:
		errno = t.translate(simNoDir, 0, simChanges|simFollows)
	case SYS_FCHMODAT:
		errno = t.translate(0, 1, simChanges|simFollows)
	case sysFchmodat2, SYS_UTIMENSAT:
		errno = t.translate(0, 1, simChanges|t.followsUnlessFlagged(3))
	case SYS_FCHOWNAT:
		errno = t.translate(0, 1, simChanges|t.followsUnlessFlagged(4))
	case SYS_FCHMOD, SYS_FCHOWN: // unlike a write, these work on a file that is open for reading
		var file simLocation
		if file, errno = simLocateDescriptor(int32(t.args[0])); errno == 0 {
			errno = file.permit(simChanges)
		}
	case SYS_MKDIRAT, SYS_MKNODAT:
		if kind := t.args[2] & S_IFMT; t.number == SYS_MKNODAT && (kind == S_IFBLK || kind == S_IFCHR) {
			return EPERM // a device would lead out of the host
		}
		errno = t.translate(0, 1, simCreates|simOnEntry)
	case SYS_SYMLINKAT:
		errno = t.translate(1, 2, simCreates|simOnEntry)
	case SYS_UNLINKAT:
		errno = t.translate(0, 1, simChanges|simOnEntry)
	case SYS_RENAMEAT, sysRenameat2:
		errno = t.translatePair(simChanges | simOnEntry)
	case SYS_LINKAT:
		const follow = 0x400 // AT_SYMLINK_FOLLOW
		use := simChanges
		if t.args[4]&follow != 0 {
			use |= simFollows
		}
		errno = t.translatePair(use)
	}
	return errno
}

func simUseOfOpen(flags uintptr) (use simPathUse) {
	if flags&(O_CREAT|O_EXCL) == O_CREAT|O_EXCL {
		return simCreates
	}
	if flags&O_NOFOLLOW == 0 {
		use |= simFollows
	}
	if flags&(O_WRONLY|O_RDWR|O_TRUNC|O_CREAT) != 0 {
		use |= simChanges
	}
	if flags&O_CREAT != 0 {
		use |= simCreates
	}
	return use
}

func (t *simTrap) followsUnlessFlagged(flags int) simPathUse {
	if t.args[flags]&_AT_SYMLINK_NOFOLLOW != 0 {
		return 0
	}
	return simFollows
}

// translate translates the path in the argument name, which starts at the directory in the argument dir.
func (t *simTrap) translate(dir, name int, use simPathUse) Errno {
	l, errno := t.resolve(dir, name, use)
	if errno != 0 {
		return errno
	}
	if isRmdir := t.number == SYS_UNLINKAT && t.args[2]&_AT_REMOVEDIR != 0; isRmdir && stringslite.HasSuffix(l.real, "/.") {
		return EINVAL // the disk removes directories itself, and would overlook the dot
	}
	if t.number == SYS_OPENAT {
		switch l.real {
		case simDescriptors + "1", simDescriptors + "2":
			t.replacePath(name, "/dev/stdout") // the log
			return 0
		case "/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom":
			return 0
		case "/dev/tty":
			return ENXIO
		}
	}
	return l.permit(use)
}

// translatePair translates the two paths of a rename or a link. use applies to the first.
func (t *simTrap) translatePair(use simPathUse) Errno {
	from, errno := t.resolve(0, 1, use)
	if errno != 0 {
		return errno
	}
	to, errno := t.resolve(2, 3, simOnEntry)
	switch {
	case errno != 0:
		return errno
	case from.mount != to.mount:
		return EXDEV
	case to.virtual == to.mount.virtual:
		return EBUSY
	}
	return from.permit(use)
}

// resolve finds the location of a path, and replaces the argument name by the real path.
func (t *simTrap) resolve(dir, name int, use simPathUse) (simLocation, Errno) {
	var path string
	if t.args[name] != 0 {
		path = t.text(name)
	}
	if path == "" && (use&simOnEntry != 0 || !t.acceptsEmptyPath()) {
		return simLocation{}, ENOENT
	}
	var start simLocation
	if !stringslite.HasPrefix(path, "/") {
		fd := int32(_AT_FDCWD)
		if dir != simNoDir {
			fd = int32(t.args[dir])
		}
		var errno Errno
		start, errno = simLocateDescriptor(fd)
		if errno != 0 || path == "" { // the call is on the descriptor itself, if it is valid
			return start, errno
		}
		if start.path()[0] != '/' {
			return start, ENOTDIR
		}
	}
	follow := use&simFollows != 0 || use&simOnEntry == 0 && stringslite.HasSuffix(path, "/")
	l, errno := simWalk(start, path, follow)
	if errno != 0 {
		return l, errno
	}
	if rest, found := stringslite.CutPrefix(l.real, abi.RealHostDir+"/"); found && dir != simNoDir {
		t.args[dir] = abi.HostFD // spares the kernel the way through /proc
		t.replacePath(name, rest)
	} else {
		t.replacePath(name, l.real)
	}
	return l, 0
}

// acceptsEmptyPath reports whether an empty path makes the call work on its directory argument.
func (t *simTrap) acceptsEmptyPath() bool {
	const emptyPath = 0x1000 // AT_EMPTY_PATH
	switch t.number {
	case SYS_READLINKAT:
		return true
	case SYS_UTIMENSAT:
		return t.args[1] == 0 || t.args[3]&emptyPath != 0
	case SYS_NEWFSTATAT, sysFaccessat2, sysFchmodat2:
		return t.args[3]&emptyPath != 0
	case SYS_FCHOWNAT, SYS_LINKAT:
		return t.args[4]&emptyPath != 0
	}
	return false
}

func (t *simTrap) replacePath(i int, path string) {
	t.replace(i, unsafe.Pointer(unsafe.StringData(path+"\x00")))
}

// permit refuses a use that would change a file which is not the host's own. A call that would fail on Linux anyway,
// such as creating a directory that exists, only gets its error.
func (l simLocation) permit(use simPathUse) Errno {
	const removes = simChanges | simOnEntry
	if use&removes == removes && l.mount.private && l.virtual == l.mount.virtual {
		return EBUSY
	}
	if l.mount.private || use&(simChanges|simCreates) == 0 {
		return 0
	}
	errno := simLookUp(l.real)
	switch {
	case errno == 0 && use&simChanges == 0:
		return EEXIST
	case errno != 0 && use&simCreates == 0:
		return errno
	case stringslite.HasPrefix(l.virtual, "/proc/") || stringslite.HasPrefix(l.virtual, "/sys/"):
		return EROFS // as in a container
	case l.mount.input:
		return simRefuse("changing " + l.path() + ", which is not private to the node while " + l.mount.real +
			" exists on this machine")
	}
	return simRefuse("changing " + l.path() + ", which is not in the node's own data, home or temporary folder")
}

// readLink is readlinkat.
func (t *simTrap) readLink() (int, Errno) {
	l, errno := t.resolve(0, 1, 0)
	if errno != 0 {
		return 0, errno
	}
	if t.args[1] == 0 || t.text(1) == "" || int32(t.args[3]) <= 0 {
		return t.real()
	}
	target, errno := l.readLink()
	return copy(t.bytes(2), target), errno
}

// workingDir is getcwd.
func (t *simTrap) workingDir() (int, Errno) {
	l, errno := simLocateDescriptor(_AT_FDCWD)
	switch {
	case errno != 0:
		return 0, errno
	case stringslite.HasSuffix(l.virtual, " (deleted)"):
		return 0, ENOENT
	case len(l.path()) >= len(t.bytes(0)):
		return 0, ERANGE
	}
	return copy(t.bytes(0), l.path()+"\x00"), 0
}
