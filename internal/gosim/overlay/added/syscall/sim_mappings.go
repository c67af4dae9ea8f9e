//go:build ignore

package syscall

import (
	"internal/runtime/syscall/linux"
	"internal/sim/abi"
	"runtime"
	"unsafe"
)

// This file finds the stores through shared mappings, in the same way as the kernel. A clean page is write-protected.
// The first store to it faults, and the handler sends the page's old contents to the coordinator and lifts the
// protection. A sync protects the file's pages again. So the cost depends on the pages that change, not on the size of
// the mapping, and the coordinator has all that it needs when the process is killed.

// simMapping is a shared mapping of a file on the faulty disk.
type simMapping struct {
	from, to           uintptr // addresses
	dirtyFrom, dirtyTo uintptr // these enclose its unprotected pages; 0 if there are none
	prot               uintptr // as the program asked
	offset, inode      int64
	fd                 uintptr // hidden, and with O_PATH, because closing any other kind would release the file's locks
}

var (
	simMappings []simMapping
	simFaults   int // counts the stores to clean pages
)

const (
	simAnyInode = -1
	// simDirtyPagesMax bounds the unprotected pages. Each may split a mapping, and Linux limits their number.
	simDirtyPagesMax = 8192
)

// simPageBytes is the size of the real kernel's pages, which is up to abi.ChunkMax on arm64.
var simPageBytes = uintptr(Getpagesize())

func simPageEnd(address uintptr) uintptr { return (address + simPageBytes - 1) &^ (simPageBytes - 1) }

func simMappingAt(address uintptr) *simMapping {
	for i := range simMappings {
		if m := &simMappings[i]; m.from <= address && address < m.to {
			return m
		}
	}
	return nil
}

func (m *simMapping) offsetOf(address uintptr) int64 { return m.offset + int64(address-m.from) }

// protect makes the next store to any of the given pages fault.
func (m *simMapping) protect(from, to uintptr) {
	if m.prot&PROT_WRITE != 0 && from < to {
		linux.Syscall6(SYS_MPROTECT, from, to-from, m.prot&^PROT_WRITE|PROT_READ, 0, 0, 0)
	}
	m.dirtyFrom, m.dirtyTo = 0, 0
}

func simProtectMappings(inode int64) {
	for i := range simMappings {
		if m := &simMappings[i]; m.inode == inode || inode == simAnyInode {
			m.protect(m.dirtyFrom, m.dirtyTo)
		}
	}
}

// simHandleFault runs in a signal handler, so it must not allocate. It reports whether the store may be repeated.
func simHandleFault(address uintptr) bool {
	simFaults++
	if simFaults%simDirtyPagesMax == 0 {
		simProtectMappings(simAnyInode)
	}
	return simUnprotect(address &^ (simPageBytes - 1))
}

// simUnprotect allows stores to a page, if it belongs to a writable mapping.
func simUnprotect(page uintptr) bool {
	m := simMappingAt(page)
	if m == nil || m.prot&PROT_WRITE == 0 {
		return false
	}
	offset := m.offsetOf(page)
	if size := simSizeOf(m.fd); offset < size { // otherwise the store raises SIGBUS
		length := min(int64(simPageBytes), size-offset)
		old := unsafe.Slice((*byte)(unsafe.Add(nil, page)), length)
		simPost(abi.Message{Op: abi.DiskStored, FD: int32(m.fd), Args: [3]int64{offset, length, size}}, old)
	}
	if m.dirtyTo == 0 || page < m.dirtyFrom {
		m.dirtyFrom = page
	}
	m.dirtyTo = max(m.dirtyTo, page+simPageBytes)
	_, _, errno := linux.Syscall6(SYS_MPROTECT, page, simPageBytes, m.prot|PROT_READ, 0, 0, 0)
	return errno == 0
}

// simPrepareStores comes before the kernel fills a buffer. It would fail with EFAULT at a protected page.
func simPrepareStores(buffer []byte) {
	start := uintptr(unsafe.Pointer(unsafe.SliceData(buffer)))
	page := start &^ (simPageBytes - 1)
	for page < start+uintptr(len(buffer)) && simUnprotect(page) {
		page += simPageBytes
	}
}

// simSplitMappings makes each mapping lie either within the given addresses or outside them.
func simSplitMappings(from, to uintptr) {
	for _, address := range [...]uintptr{from, to} {
		m := simMappingAt(address)
		if m == nil || m.from == address {
			continue
		}
		m.protect(m.dirtyFrom, m.dirtyTo)
		rest := *m
		rest.from = address
		rest.offset = m.offsetOf(address)
		m.to = address
		simMappings = append(simMappings, rest)
	}
}

// simRemoveMappings returns the mappings that were within the given addresses.
func simRemoveMappings(from, to uintptr) (removed []simMapping) {
	simSplitMappings(from, to)
	left := simMappings[:0]
	for _, m := range simMappings {
		if from <= m.from && m.to <= to {
			removed = append(removed, m)
		} else {
			left = append(left, m)
		}
	}
	simMappings = left
	return removed
}

// simReleaseMappings closes the descriptors of removed mappings, unless another part still has them.
func simReleaseMappings(removed []simMapping) {
	for _, gone := range removed {
		used := false
		for _, m := range simMappings {
			used = used || m.fd == gone.fd
		}
		if !used {
			simCloseHidden(gone.fd)
		}
	}
}

func (t *simTrap) mapMemory() (int, Errno) {
	t.args[3] &^= MAP_POPULATE // it only moves page faults, which take no virtual time
	address, errno := t.real()
	if errno != 0 {
		return 0, errno
	}
	flags, fd := t.args[3], t.args[4]
	m := simMapping{
		from: uintptr(address), to: simPageEnd(uintptr(address) + t.args[1]),
		prot: t.args[2], offset: int64(t.args[5]), inode: simFiles[fd].inode,
	}
	simReleaseMappings(simRemoveMappings(m.from, m.to)) // MAP_FIXED replaces them
	if flags&(MAP_SHARED|MAP_ANONYMOUS) != MAP_SHARED || !simFiles[fd].writable() || !simOnDisk(fd) {
		return address, 0
	}
	m.fd, errno = simOpenHidden(fd, simPathOnly)
	if errno != 0 {
		return 0, simRefuse("more mapped files than descriptors")
	}
	simOnDisk(m.fd) // the signal handler cannot do this
	runtime.SimFault = simHandleFault
	m.protect(m.from, m.to)
	simMappings = append(simMappings, m)
	return address, 0
}

func (t *simTrap) unmapMemory() (int, Errno) {
	_, errno := t.real()
	if errno == 0 {
		simReleaseMappings(simRemoveMappings(t.args[0], simPageEnd(t.args[0]+t.args[1])))
	}
	return 0, errno
}

func (t *simTrap) remapMemory() (int, Errno) {
	const keepOld = 4 // MREMAP_DONTUNMAP
	old := t.args[0]
	var moved simMapping
	if m := simMappingAt(old); m != nil {
		simProtectMappings(m.inode) // the kernel moves only pages that all have the same protection
		moved = *m
		moved.offset = m.offsetOf(old)
	}
	address, errno := t.real()
	if errno != 0 {
		return 0, errno
	}
	moved.from = uintptr(address)
	moved.to = simPageEnd(moved.from + t.args[2])
	removed := simRemoveMappings(moved.from, moved.to)
	if t.args[3]&keepOld == 0 {
		removed = append(removed, simRemoveMappings(old, simPageEnd(old+t.args[1]))...)
	}
	if moved.inode != 0 {
		simMappings = append(simMappings, moved)
	}
	simReleaseMappings(removed)
	return address, 0
}

func (t *simTrap) protectMemory() (int, Errno) {
	from, to := t.args[0], simPageEnd(t.args[0]+t.args[1])
	simSplitMappings(simPageEnd(from), to)
	if _, errno := t.real(); errno != 0 {
		return 0, errno
	}
	for i := range simMappings {
		if m := &simMappings[i]; from <= m.from && m.to <= to {
			m.prot = t.args[2]
			m.protect(m.from, m.to)
		}
	}
	return 0, 0
}

// syncMemory is msync. Without MS_SYNC, it does nothing on Linux.
func (t *simTrap) syncMemory() Errno {
	from, to := t.args[0], simPageEnd(t.args[0]+t.args[1])
	syncs := t.args[2]&(MS_SYNC|MS_ASYNC) == MS_SYNC
	if syncs {
		t.args[2] &^= MS_SYNC // the kernel only checks the arguments
	}
	if _, errno := t.real(); errno != 0 || !syncs {
		return errno
	}
	m := simFirstMapping(from, to)
	if m == nil {
		simAwaitDrive()
	}
	for ; m != nil; m = simFirstMapping(from, to) { // other goroutines may change the mappings during a sync
		start := max(from, m.from)
		from = min(to, m.to)
		if errno := simSync(m.fd, m.inode, m.offsetOf(start), int64(from-start), true); errno != 0 {
			return errno
		}
	}
	return 0
}

// simFirstMapping returns the lowest mapping that overlaps the given addresses, or nil.
func simFirstMapping(from, to uintptr) (first *simMapping) {
	for i := range simMappings {
		m := &simMappings[i]
		overlaps := max(from, m.from) < min(to, m.to)
		if overlaps && (first == nil || m.from < first.from) {
			first = m
		}
	}
	return first
}
