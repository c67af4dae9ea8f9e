//go:build ignore

package syscall

import (
	"cmp"
	"internal/byteorder"
	"internal/runtime/syscall/linux"
	"slices"
	"unsafe"
)

// The order of a real directory depends on the file system, and on ext4 even on the disk. So a node lists entries by a
// fixed hash of their names. Sorting by name would hide the bug of a store that forgets to sort.

// simListing holds the entries that the kernel has returned and the program has not yet read, each a Dirent.
type simListing struct{ entries [][]byte }

// list is getdents64.
func (t *simTrap) list() (n int, errno Errno) {
	listing := simFiles[t.args[0]].listing
	if listing == nil {
		return t.real() // it fails
	}
	if len(listing.entries) == 0 {
		listing.entries, errno = simReadDirectory(t.args[0])
	}
	buffer := t.bytes(1)
	for len(listing.entries) > 0 && n+len(listing.entries[0]) <= len(buffer) {
		n += copy(buffer[n:], listing.entries[0])
		listing.entries = listing.entries[1:]
	}
	if n == 0 && len(listing.entries) > 0 {
		return 0, EINVAL
	}
	return n, errno
}

// simReadDirectory returns all remaining entries. Not even its allocations depend on their real order.
func simReadDirectory(fd uintptr) (entries [][]byte, _ Errno) {
	data := make([]byte, 1024)
	for used := uintptr(0); ; {
		free := data[used:]
		n, _, errno := linux.Syscall6(SYS_GETDENTS64, fd, uintptr(unsafe.Pointer(unsafe.SliceData(free))), uintptr(len(free)), 0, 0, 0)
		switch {
		case Errno(errno) == EINVAL && len(free) < int(unsafe.Sizeof(Dirent{})):
			data = append(data, make([]byte, len(data))...)
		case errno != 0:
			return nil, Errno(errno)
		case n == 0:
			return simSortEntries(data[:used]), 0
		default:
			used += n
		}
	}
}

func simSortEntries(data []byte) (entries [][]byte) {
	for len(data) > 0 {
		length := byteorder.LEUint16(data[unsafe.Offsetof(Dirent{}.Reclen):])
		entries = append(entries, data[:length])
		data = data[length:]
	}
	slices.SortFunc(entries, func(a, b []byte) int { return cmp.Compare(simHashName(a), simHashName(b)) })
	return entries
}

func simHashName(entry []byte) (hash uint64) {
	name := entry[unsafe.Offsetof(Dirent{}.Name):]
	for _, b := range name[:clen(name)] {
		hash = (hash ^ uint64(b)) * 0x9e3779b97f4a7c15
		hash ^= hash >> 32
	}
	return hash
}
