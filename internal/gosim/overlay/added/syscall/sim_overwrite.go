//go:build ignore

package syscall

import (
	"internal/runtime/syscall/linux"
	"runtime"
	"slices"
	"unsafe"
)

// A B-tree overwrites the same few pages at each commit. This file copies such writes into a hidden shared mapping of the
// file, which has the same effect as pwrite and needs no system call.
//
// A page here is a block of the file system. The mapping begins at offset 0, so the kernel's pages may be larger.

// simCachedPages is how many pages at the start of a file can be overwritten through a mapping.
const simCachedPages = 1 << 14

// simPageCache gives one descriptor direct access to the pages that it has written.
type simPageCache struct {
	inode   int64
	memory  []byte                      // nil until a page is written for the second time
	written [simCachedPages / 64]uint64 // a bit for each page that is known to lie wholly within the file
}

var simPageCaches []*simPageCache

// simWholePages returns the pages that a write fills. ok is false if it fills a part of one, or ends beyond the cache.
func simWholePages(offset, length int64) (first, end int64, ok bool) {
	first = offset / simBlockBytes
	end = first + length/simBlockBytes
	return first, end, offset%simBlockBytes == 0 && length%simBlockBytes == 0 && end <= simCachedPages
}

// simCachePages notes that the kernel has written the given bytes through fd.
func simCachePages(fd uintptr, offset, length int64) {
	file := simFiles[fd]
	first, end, ok := simWholePages(offset, length)
	if !ok || !file.has(O_RDWR) || file.has(O_APPEND) {
		return
	}
	if file.cache == nil {
		file.cache = &simPageCache{inode: file.inode}
		simFiles[fd] = file
		simPageCaches = append(simPageCaches, file.cache)
	}
	for page := first; page < end; page++ {
		file.cache.written[page/64] |= 1 << (page % 64)
	}
}

// simCachedBytes returns the file's own memory for the given bytes, or nil if they are not cached. Only
// runtime.SimTryCopy may touch it.
func simCachedBytes(fd uintptr, offset, length int64) []byte {
	simDropStaleCaches()
	file := simFiles[fd]
	first, end, ok := simWholePages(offset, length)
	c := file.cache
	if !ok || c == nil || file.has(O_APPEND) {
		return nil
	}
	for page := first; page < end; page++ {
		if c.written[page/64]&(1<<(page%64)) == 0 {
			return nil
		}
	}
	if c.memory == nil {
		const size = simCachedPages * simBlockBytes
		address, _, errno := linux.Syscall6(SYS_MMAP, 0, size, PROT_READ|PROT_WRITE, MAP_SHARED, fd, 0)
		if errno != 0 {
			return nil
		}
		c.memory = unsafe.Slice((*byte)(unsafe.Add(nil, address)), size)
	}
	return c.memory[offset : offset+length]
}

// simWriteAt is pwrite.
func simWriteAt(fd uintptr, data []byte, offset int64) (int, Errno) {
	cached := simCachedBytes(fd, offset, int64(len(data)))
	if cached != nil && runtime.SimTryCopy(cached, data) {
		return len(data), 0
	}
	n, _, errno := linux.Syscall6(SYS_PWRITE64, fd, uintptr(unsafe.Pointer(&data[0])), uintptr(len(data)), uintptr(offset), 0, 0)
	if errno != 0 {
		return 0, Errno(errno)
	}
	simCachePages(fd, offset, int64(n))
	return int(n), 0
}

// simForgetPages must follow whatever may have shortened a file, because a store beyond its end would be lost.
func simForgetPages(inode int64) {
	for _, c := range simPageCaches {
		if c.inode == inode || inode == simAnyInode {
			clear(c.written[:])
		}
	}
}

// release removes the mapping, which would keep the file open, and with that its locks.
func (c *simPageCache) release() {
	if c.memory != nil {
		linux.Syscall6(SYS_MUNMAP, uintptr(unsafe.Pointer(&c.memory[0])), uintptr(len(c.memory)), 0, 0, 0, 0)
	}
	simPageCaches = slices.DeleteFunc(simPageCaches, func(other *simPageCache) bool { return other == c })
}
