//go:build ignore

package syscall

import (
	"internal/bytealg"
	"internal/runtime/syscall/linux"
	"internal/sim/abi"
	"internal/strconv"
	"internal/stringslite"
	"unsafe"
)

// A node sees a tree of files of its own, as it would in a mount namespace, which an ordinary user may not be allowed to
// create. This file translates between the node's virtual paths and real ones.
//
// Real paths differ from run to run. They stay in static buffers, so that not even their lengths reach the heap, whose
// addresses a program can observe.

// A simMount puts a real file or directory at a virtual path.
type simMount struct {
	virtual, real string
	private       bool // it belongs to the host, so the node may change it
	input         bool // it is one of Port.Inputs
}

const (
	simDescriptors = "/proc/self/fd/"
	simWorldDir    = simDescriptors + string(rune('0'+abi.WorldFD))
	simExecutable  = abi.HostDir + "/program"
)

var (
	simMounts  []simMount // the first match counts
	simMachine simMount   // holds every other path, under its real name
	simProcDir string     // /proc/PID

	simHostTarget, simWorldTarget string // where abi.RealHostDir and simWorldDir lead
	simStartupLinks               [3][PathMax]byte
	simLinkBuffer                 [PathMax]byte
)

// simEtcFiles come from the world's directory. As in a container, that has no machine-id, which all nodes would share.
var simEtcFiles = [...]string{
	"/hosts", "/nsswitch.conf", "/resolv.conf", "/passwd", "/group", "/os-release", "/lsb-release", "/machine-id",
}

func simMountAll() {
	simHostTarget, _ = simReadRealLink(abi.RealHostDir, &simStartupLinks[0])
	simWorldTarget, _ = simReadRealLink(simWorldDir, &simStartupLinks[1])
	executable, _ := simReadRealLink("/proc/self/exe", &simStartupLinks[2])
	simProcDir = "/proc/" + strconv.Itoa(simPID)

	for rest := unsafe.String(&simPort.Inputs[0], clen(simPort.Inputs[:])); rest != ""; {
		var input string
		input, rest, _ = stringslite.Cut(rest, "\n")
		simMounts = append(simMounts, simMount{virtual: input, real: input, input: true})
	}
	for _, dir := range abi.TempDirs {
		simMounts = append(simMounts, simMount{virtual: dir.Path, real: abi.RealHostDir + "/" + dir.Name, private: true})
	}
	simMounts = append(simMounts,
		simMount{virtual: simExecutable, real: executable},
		simMount{virtual: abi.HostDir, real: abi.RealHostDir, private: true},
	)
	for _, name := range []string{"/cmdline", "/comm", "/cwd", "/environ", "/exe", "/fd"} {
		simMounts = append(simMounts, simMount{virtual: simProcDir + name, real: "/proc/self" + name})
	}
	simMounts = append(simMounts,
		simMount{virtual: simProcDir, real: simWorldDir + "/proc/self"},
		simMount{virtual: "/proc", real: simWorldDir + "/proc"},
		simMount{virtual: "/sys", real: simWorldDir + "/sys"},
	)
	for _, name := range simEtcFiles {
		simMounts = append(simMounts, simMount{virtual: "/etc" + name, real: simWorldDir + name})
	}
}

// simCutDir reports whether path is dir or lies below it. The rest is empty or begins with a slash.
func simCutDir(path, dir string) (rest string, found bool) {
	rest, found = stringslite.CutPrefix(path, dir)
	return rest, found && (rest == "" || rest[0] == '/')
}

// simLocation is a place in the node's tree.
type simLocation struct {
	virtual string // absolute, and without dots or symbolic links before its last element; "" is the root
	real    string
	mount   *simMount
}

func simLocate(virtual string) simLocation {
	for i := range simMounts {
		m := &simMounts[i]
		if rest, found := simCutDir(virtual, m.virtual); found {
			return simLocation{virtual, m.real + rest, m}
		}
	}
	return simLocation{virtual, virtual, &simMachine}
}

// simLocateOpen returns the location of an open file, given its link in the real /proc.
func simLocateOpen(link string) (simLocation, Errno) {
	real, errno := simReadRealLink(link, &simLinkBuffer)
	if errno != 0 {
		return simLocation{}, errno
	}
	if rest, found := simCutDir(real, simHostTarget); found {
		real = abi.RealHostDir + rest
	} else if rest, found := simCutDir(real, simWorldTarget); found {
		real = simWorldDir + rest
	} else if rest, found := stringslite.CutPrefix(real, "/proc/"); found {
		_, rest, _ = stringslite.Cut(rest, "/") // the real process ID
		real = "/proc/self/" + rest
	} else if kind, _, found := stringslite.Cut(real, ":["); found && real[0] != '/' {
		real = kind + ":[0]" // a pipe, without its inode
	}
	innermost := &simMachine
	for i := range simMounts {
		m := &simMounts[i]
		if _, found := simCutDir(real, m.real); found && len(m.real) > len(innermost.real) {
			innermost = m
		}
	}
	rest := stringslite.Clone(stringslite.TrimSuffix(real[len(innermost.real):], "/"))
	return simLocation{innermost.virtual + rest, link, innermost}, 0
}

// simLocateDescriptor returns the location of an open file, or for AT_FDCWD that of the working directory.
func simLocateDescriptor(fd int32) (simLocation, Errno) {
	if fd == _AT_FDCWD {
		return simLocateOpen("/proc/self/cwd")
	}
	l, errno := simLocateOpen(simDescriptors + strconv.Itoa(int(fd)))
	if errno == ENOENT {
		errno = EBADF
	}
	return l, errno
}

// path returns the virtual path as a program would spell it.
func (l simLocation) path() string {
	if l.virtual == "" {
		return "/"
	}
	return l.virtual
}

// isOpenFile reports whether l is one of the links in /proc that lead to an open file, even if that has no name.
func (l simLocation) isOpenFile() bool {
	name, found := simCutDir(l.virtual, simProcDir)
	return found && (name == "/cwd" || name == "/exe" || stringslite.HasPrefix(name, "/fd/"))
}

// mayBeLink reports whether l might be a symbolic link. Few stores make any, and asking costs a call for each element.
func (l simLocation) mayBeLink() bool { return !l.mount.private || simPort.HasSymlinks }

// readLink returns the virtual target of the symbolic link at l. The error is EINVAL if l is another kind of file.
func (l simLocation) readLink() (string, Errno) {
	switch {
	case l.virtual == "/proc/self" || l.virtual == "/proc/thread-self":
		return strconv.Itoa(simPID), 0
	case l.isOpenFile():
		file, errno := simLocateOpen(l.real)
		return file.path(), errno
	case l.virtual == abi.HostDir:
		return "", EINVAL
	}
	target, errno := simReadRealLink(l.real, &simLinkBuffer)
	return stringslite.Clone(target), errno
}

// simWalk resolves a path from the directory at, element by element as the kernel does. It follows a symbolic link in
// the last element only if told to, and that element need not exist.
//
// The kernel cannot be left to follow links or "..", because it would do so in the real tree. If /senkei/data/wal is a
// link to ../../tmp, then "wal/1" leads from /senkei/data through /senkei, the root and /tmp to /tmp/1, which is in the
// host's own temporary directory.
func simWalk(at simLocation, path string, follow bool) (simLocation, Errno) {
	const linksMax = 40
	for links := 0; ; {
		name, rest, isDir := stringslite.Cut(path, "/")
		for stringslite.HasPrefix(rest, "/") {
			rest = rest[1:]
		}
		isLast := rest == ""
		next, errno := at.step(name)
		if errno != 0 {
			return next, errno
		}
		isName := name != "" && name != "." && name != ".."
		if isName && (follow || !isLast) && next.mayBeLink() {
			if next.isOpenFile() && !isDir {
				return simLocateOpen(next.real)
			}
			target, errno := next.readLink()
			switch {
			case errno == 0 && links == linksMax:
				return next, ELOOP
			case errno == 0:
				links++
				path = target + path[len(name):]
				continue
			case errno != EINVAL && (errno != ENOENT || !isLast):
				return next, errno
			}
		}
		if isLast {
			// These endings make the kernel insist on a directory, and keep it from removing "dir/.".
			if !isName || next.virtual == abi.HostDir {
				next.real += "/."
			} else if isDir {
				next.real += "/"
			}
			return next, 0
		}
		at, path = next, rest
	}
}

// step returns the location of one element of a path in the directory l. The empty name begins an absolute path.
func (l simLocation) step(name string) (simLocation, Errno) {
	switch name {
	case "":
		return simLocate(""), 0
	case ".":
		return l, 0
	case "..":
		parent := l.virtual[:max(0, bytealg.LastIndexByteString(l.virtual, '/'))]
		return simLocate(parent), simLookUp(l.real + "/.")
	}
	if len(name) > NAME_MAX {
		return l, ENAMETOOLONG
	}
	next := simLocate(l.virtual + "/" + name)
	if l.virtual == "/proc" {
		if pid, err := strconv.Atoi(name); err == nil && pid > 0 && simKill(pid, 0) == 0 {
			next.real = simWorldDir + "/proc/self" // another process's directory only shows that it lives
		}
	}
	return next, 0
}

// simLookUp returns 0 if there is a file of any kind at a real path.
func simLookUp(real string) Errno {
	if _, errno := simReadRealLink(real, &simLinkBuffer); errno != EINVAL {
		return errno
	}
	return 0
}

var simPathBuffer [PathMax]byte

// simReadRealLink asks the kernel for the target of a symbolic link. The result points into buffer.
func simReadRealLink(real string, buffer *[PathMax]byte) (string, Errno) {
	real = stringslite.TrimPrefix(real, abi.RealHostDir+"/") // spares the kernel the way through /proc
	if len(real) >= PathMax {
		return "", ENAMETOOLONG
	}
	simPathBuffer[copy(simPathBuffer[:], real)] = 0
	n, _, errno := linux.Syscall6(SYS_READLINKAT, abi.HostFD,
		uintptr(unsafe.Pointer(&simPathBuffer)), uintptr(unsafe.Pointer(buffer)), PathMax, 0, 0)
	if errno != 0 {
		return "", Errno(errno)
	}
	return unsafe.String(&buffer[0], n), 0
}
