//go:build ignore

package runtime

import "unsafe"

// The allocator's metadata lies in chunks that are too small for huge pages. It would cost each process hundreds of page
// faults, so this file cuts the chunks from huge pages.

// simHugePageBytes is the size of a huge page if pages have 4 KiB. With larger ones, the chunks stay in ordinary pages.
const simHugePageBytes = 2 << 20

// simMetadata is the unused rest of the latest huge page.
var simMetadata struct{ next, end uintptr }

// simAllocMetadata does the work of sysAllocOS for memory that is never freed. It returns nil for any other.
//
//go:nosplit
func simAllocMetadata(n uintptr, vmaName string) unsafe.Pointer {
	isImmortal := vmaName == "immortal metadata" || vmaName == "gc bits"
	if !isImmortal || n > persistentChunkSize || !simHasOneThread() {
		return nil
	}
	m := &simMetadata
	n = alignUp(n, physPageSize)
	if m.next+n > m.end {
		p, err := mmap(nil, 2*simHugePageBytes, _PROT_READ|_PROT_WRITE, _MAP_ANON|_MAP_PRIVATE, -1, 0)
		if err != 0 {
			return nil
		}
		m.next = alignUp(uintptr(p), simHugePageBytes)
		m.end = m.next + simHugePageBytes
		madvise(add(nil, m.next), simHugePageBytes, _MADV_HUGEPAGE)
	}
	m.next += n
	return add(nil, m.next-n)
}
