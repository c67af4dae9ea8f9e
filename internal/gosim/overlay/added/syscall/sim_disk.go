//go:build ignore

package syscall

import (
	"internal/runtime/syscall/linux"
	"internal/sim/abi"
	"runtime"
	"unsafe"
)

// This file tells the coordinator of changes to files, so that a power cut can undo them. While the disk is healthy,
// writes and syncs need no answer, and so cost no hand-over.

const (
	simSectorBytes = 512
	simBlockBytes  = 4096 // of the simulated file system, whatever the size of the kernel's pages
)

var (
	simTickets  int32              // counts disk calls
	simOldBytes [abi.ChunkMax]byte // the bytes that a write is about to replace
)

func simNewTicket() int32 {
	simTickets++
	return simTickets
}

// simOnDisk reports whether fd is on the faulty disk. It must precede each message about fd.
func simOnDisk(fd uintptr) bool {
	if !simPort.TrackedDisk {
		return false
	}
	file := simFiles[fd]
	if file.namesVersion != simPort.NamesVersion {
		reply, _ := simCall(abi.Message{Op: abi.DiskIdentify, FD: int32(fd)}, nil)
		file.onDisk = reply.Args[0] == 1
		file.namesVersion = simPort.NamesVersion
		simFiles[fd] = file
	}
	return file.onDisk
}

// simAskDisk makes a disk call. If the disk is busy, it waits and sets again. The caller must then ask once more with
// the same ticket, and other goroutines may have changed the file meanwhile.
func simAskDisk(m abi.Message, paths string) (result int64, errno Errno, again bool) {
	reply, _ := simCall(m, unsafe.Slice(unsafe.StringData(paths), len(paths)))
	if reply.Ticket != 0 {
		runtime.SimSleep(reply.Args[0])
		return 0, 0, true
	}
	return reply.Args[0], Errno(reply.Args[1]), false
}

// simTraceFile adds a disk call to the trace, if there is one.
func simTraceFile(m abi.Message, paths string) {
	if !simPort.Course.Trace || m.Op == abi.DiskWrite && runtime.SimIsLogging() {
		return
	}
	runtime.SimTraceCaller(abi.Calls)
	m.Ticket = int32(m.Op)
	m.Op = abi.ChangesFile
	simAskDisk(m, paths)
}

// traceOpen adds the opening of a file for reading to the trace, if there is one.
func (t *simTrap) traceOpen(flags uintptr) {
	if simPort.Course.Trace && flags&(O_WRONLY|O_TRUNC) == 0 {
		runtime.SimTraceCaller(abi.Calls)
		simAskDisk(abi.Message{Op: abi.OpensFile}, t.path(0, 1))
	}
}

// change makes a call that changes a file, if the disk lets it. Without paths, it is a call on a descriptor.
func (t *simTrap) change(op abi.Op, paths string, arg0, arg1 int64) (int, Errno) {
	if done, errno := t.announce(op, paths, [3]int64{arg0, arg1}); done || errno != 0 {
		return 0, errno
	}
	return t.real()
}

func (t *simTrap) announce(op abi.Op, paths string, args [3]int64) (done bool, errno Errno) {
	m := abi.Message{Op: op, FD: int32(t.args[0]), Ticket: simNewTicket(), Args: args}
	simTraceFile(m, paths)
	for simPort.TrackedDisk && (paths != "" || simOnDisk(t.args[0])) {
		if result, errno, again := simAskDisk(m, paths); !again {
			return result == 1, errno
		}
	}
	return false, 0
}

// simAtPosition is the offset of a read or a write that uses the descriptor's position.
const simAtPosition = -1

// offset returns the offset of any kind of read or write.
func (t *simTrap) offset() (int64, Errno) {
	offset := int64(t.args[3])
	switch t.number {
	case SYS_READ, SYS_READV, SYS_WRITE, SYS_WRITEV:
		return simAtPosition, 0
	}
	if offset < 0 {
		return 0, EINVAL
	}
	return offset, 0
}

// bufferCount and buffer return the buffers of any kind of read or write.
func (t *simTrap) bufferCount() int {
	if !t.isVectored() {
		return 1
	}
	return int(t.args[2])
}

func (t *simTrap) buffer(i int) []byte {
	if !t.isVectored() {
		return t.bytes(1)
	}
	v := unsafe.Slice((*Iovec)(t.pointer(1)), t.args[2])[i]
	return unsafe.Slice(v.Base, v.Len)
}

func (t *simTrap) isVectored() bool {
	return t.number == SYS_READV || t.number == SYS_PREADV || t.number == SYS_WRITEV || t.number == SYS_PWRITEV
}

func (t *simTrap) read() (int, Errno) {
	fd := t.args[0]
	file := simFiles[fd]
	if file.input {
		return t.readInput()
	}
	if t.number == SYS_READ || t.number == SYS_READV {
		defer file.position.forget()
	}
	if !file.random && !file.has(O_DIRECT) && len(simMappings) == 0 {
		return t.real()
	}
	length := 0
	for i := range t.bufferCount() {
		buffer := t.buffer(i)
		length += len(buffer)
		simPrepareStores(buffer)
		if file.random {
			simFillRandom(buffer)
		}
	}
	if file.random {
		return length, 0
	}
	if offset, errno := t.offset(); errno == 0 && file.has(O_DIRECT) {
		offset = simResolveOffset(fd, offset)
		if simUnaligned(offset, length) && offset < simSizeOf(fd) {
			return 0, EINVAL
		}
	}
	return t.real()
}

// simUnaligned reports whether O_DIRECT forbids a transfer. The buffer's address is not checked, as drives differ there.
func simUnaligned(offset int64, length int) bool {
	return length > 0 && (offset%simSectorBytes != 0 || length%simSectorBytes != 0)
}

func (t *simTrap) write() (int, Errno) {
	fd := t.args[0]
	file := simFiles[fd]
	logs := simIsLog(fd)
	if !logs && !file.writable() {
		return t.real() // a pipe, a device or an error
	}
	offset, errno := t.offset()
	data := t.gather()
	switch {
	case errno != 0 || len(data) == 0:
		return 0, errno
	case file.output:
		simWriteOutput(data)
		return len(data), 0
	case logs:
		simLog(data)
		return len(data), 0
	case file.has(O_DIRECT) && simUnaligned(simWriteOffset(fd, offset, simSizeOf(fd)), len(data)):
		return 0, EINVAL
	}
	at, length, errno := simAnnounceWrite(fd, offset, int64(len(data)))
	if errno != 0 {
		return 0, errno
	}
	simTraceFile(abi.Message{Op: abi.DiskWrite, FD: int32(fd), Args: [3]int64{at, length}}, "")
	var n int
	if offset == simAtPosition {
		n, errno = simWriteAtPosition(fd, data[:length])
	} else {
		n, errno = simWriteAt(fd, data[:length], offset)
	}
	if errno != 0 {
		return 0, errno
	}
	simTouch(file.inode)
	if file.has(O_DSYNC) {
		errno = simSync(fd, file.inode, at, length, !file.has(O_SYNC))
	}
	return n, errno
}

// gather returns the data of any kind of write.
func (t *simTrap) gather() (data []byte) {
	if t.bufferCount() == 1 {
		return t.buffer(0)
	}
	for i := range t.bufferCount() {
		data = append(data, t.buffer(i)...)
	}
	return data
}

// simAnnounceWrite returns where in the file a write will begin, and how much of it the disk takes.
func simAnnounceWrite(fd uintptr, offset, length int64) (at, taken int64, errno Errno) {
	m := abi.Message{Op: abi.DiskWrite, FD: int32(fd), Ticket: simNewTicket()}
	for waited := false; simOnDisk(fd); waited = true {
		size := simSizeOf(fd)
		at = simWriteOffset(fd, offset, size)
		m.Args = [3]int64{at, length, size}
		if simPort.HealthyDisk && !waited {
			if old, ok := simReadOld(fd, at, min(length, size-at)); ok {
				m.Op = abi.DiskWritten
				simPost(m, old)
				break
			}
		}
		if taken, errno, again := simAskDisk(m, ""); !again {
			return at, taken, errno
		}
	}
	return at, length, 0
}

func simWriteOffset(fd uintptr, offset, size int64) int64 {
	if simFiles[fd].has(O_APPEND) { // on Linux, this applies to pwrite as well
		return size
	}
	return simResolveOffset(fd, offset)
}

func simResolveOffset(fd uintptr, offset int64) int64 {
	if offset != simAtPosition {
		return offset
	}
	return simPositionOf(fd)
}

// simSizeOf asks for the size alone. Once a file's times have been read, Linux journals new ones at the next write.
func simSizeOf(fd uintptr) int64 {
	const sizeOnly, sizeWord = 0x200, 5 // STATX_SIZE and stx_size
	var noPath byte
	var words [32]int64
	_, _, errno := linux.Syscall6(sysStatx, fd, uintptr(unsafe.Pointer(&noPath)), _AT_EMPTY_PATH, sizeOnly,
		uintptr(unsafe.Pointer(&words)), 0)
	if errno != 0 {
		stat, _ := simStatOf(fd)
		return stat.Size
	}
	return words[sizeWord]
}

// simReadOld returns the bytes that a write will replace, if they fit into a message and can be read.
func simReadOld(fd uintptr, at, length int64) (old []byte, ok bool) {
	if length <= 0 {
		return nil, true
	}
	if length > abi.ChunkMax {
		return nil, false
	}
	if cached := simCachedBytes(fd, at, length); cached != nil {
		return simOldBytes[:length], runtime.SimTryCopy(simOldBytes[:], cached)
	}
	if file := simFiles[fd]; !file.has(O_RDWR) {
		if file.reader == 0 {
			reader, errno := simOpenHidden(fd, O_RDONLY)
			if errno != 0 {
				return nil, false
			}
			file.reader = reader
			simFiles[fd] = file
		}
		fd = file.reader
	}
	n, _, _ := linux.Syscall6(SYS_PREAD64, fd, uintptr(unsafe.Pointer(&simOldBytes)), uintptr(length), uintptr(at), 0, 0)
	return simOldBytes[:length], int64(n) == length
}

// truncate is ftruncate or truncate.
func (t *simTrap) truncate() (int, Errno) {
	size := int64(t.args[1])
	var path string
	if t.number == SYS_TRUNCATE {
		path = t.path(-1, 0)
	}
	if size < 0 || path == "" && !simFiles[t.args[0]].writable() {
		return t.real() // it fails
	}
	if _, errno := t.change(abi.DiskTruncate, path, size, 0); errno != 0 {
		return 0, errno
	}
	inode := simFiles[t.args[0]].inode
	if path != "" {
		inode = int64(simStatAt(path, 0).Ino)
	}
	simTouch(inode)
	simForgetPages(inode)
	simProtectMappings(inode)
	return 0, 0
}

// allocate is fallocate. It reserves no space, which would be slow and make no difference.
func (t *simTrap) allocate() (int, Errno) {
	const keepSize, punchHole, zeroRange = 1, 2, 16
	fd, mode := t.args[0], t.args[1]
	offset, length := int64(t.args[2]), int64(t.args[3])
	if offset < 0 || length <= 0 || offset+length < 0 || !simFiles[fd].writable() {
		return t.real() // it fails
	}
	zeroes := mode == punchHole|keepSize || mode&^keepSize == zeroRange
	if !zeroes && mode&^keepSize != 0 {
		return 0, EOPNOTSUPP
	}
	if _, errno := t.announce(abi.DiskAllocate, "", [3]int64{offset, length, int64(mode)}); errno != 0 {
		return 0, errno
	}
	simProtectMappings(simFiles[fd].inode)
	var errno uintptr
	if zeroes {
		_, _, errno = linux.Syscall6(SYS_FALLOCATE, fd, punchHole|keepSize, uintptr(offset), uintptr(length), 0, 0)
	}
	if errno == 0 && mode&keepSize == 0 && simSizeOf(fd) < offset+length {
		_, _, errno = linux.Syscall6(SYS_FTRUNCATE, fd, uintptr(offset+length), 0, 0, 0, 0)
	}
	return 0, Errno(errno)
}

// syncFile is fsync or fdatasync.
func (t *simTrap) syncFile() Errno {
	fd := t.args[0]
	file := simFiles[fd]
	if simIsLog(fd) {
		return 0
	}
	if file.inode == 0 {
		stat, errno := simStatOf(fd)
		switch kind := stat.Mode & S_IFMT; {
		case errno != 0 || file.hidden || file.has(simPathOnly):
			return EBADF
		case kind != S_IFREG && kind != S_IFDIR:
			return EINVAL
		}
		file.inode = int64(stat.Ino)
	}
	return simSync(fd, file.inode, 0, 0, t.number == SYS_FDATASYNC)
}

// simSync syncs a part of a file, or all of it if length is 0. It does not cover what other goroutines write meanwhile.
func simSync(fd uintptr, inode, offset, length int64, dataOnly bool) (errno Errno) {
	call := abi.Message{Op: abi.DiskBeginSync, FD: int32(fd)}
	simTraceFile(call, "")
	defer func() {
		if errno == 0 {
			call.Op = abi.DiskSync
			simTraceFile(call, "")
		}
	}()
	if !simOnDisk(fd) {
		simAwaitDrive()
		return 0
	}
	m := abi.Message{Op: abi.DiskBeginSync, FD: int32(fd), Ticket: simNewTicket(), Args: [3]int64{offset, length}}
	if dataOnly {
		m.Args[2] = 1
	}
	simProtectMappings(inode)
	simPost(m, nil)
	simAwaitDrive()
	m.Op = abi.DiskSync
	for !simPort.HealthyDisk {
		if _, errno, again := simAskDisk(m, ""); !again {
			return errno
		}
	}
	simPost(m, nil)
	return 0
}

// syncAll is sync or syncfs.
func (t *simTrap) syncAll() Errno {
	if _, errno := simStatOf(t.args[0]); t.number != SYS_SYNC && errno != 0 {
		return errno
	}
	if simPort.TrackedDisk && (t.number == SYS_SYNC || simOnDisk(t.args[0])) {
		simProtectMappings(simAnyInode)
		simPost(abi.Message{Op: abi.DiskSyncAll}, nil)
	}
	simAwaitDrive()
	return 0
}

// simAwaitDrive takes the time of a sync, between 0.1 and 0.5 ms, during which other goroutines run.
func simAwaitDrive() { runtime.SimSleep(100e3 + int64(runtime.SimRand()%400e3)) }
