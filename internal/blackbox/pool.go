package blackbox

import (
	"sync"
	"unsafe"
)

// idleBytesMax limits the memory that finished checks leave behind for later ones.
const idleBytesMax = 16 << 20

// idle holds the buffers of finished partitions. Allocating fresh ones takes about a third of the time of a
// typical check.
//
// A sync.Pool would rarely help here. A test usually allocates so much between two checks that the garbage
// collector empties the pool.
var idle struct {
	mu         sync.Mutex
	partitions []*partition
	bytes      int
}

// takeIdle returns a partition with buffers to reuse, or a new one.
func takeIdle() *partition {
	idle.mu.Lock()
	defer idle.mu.Unlock()
	last := len(idle.partitions) - 1
	if last < 0 {
		return new(partition)
	}
	p := idle.partitions[last]
	idle.partitions[last], idle.partitions = nil, idle.partitions[:last]
	idle.bytes -= p.bufferBytes()
	return p
}

// recycle offers the buffers of p to later checks. The caller must not use p again.
func (p *partition) recycle() {
	size := p.bufferBytes()
	if size > idleBytesMax {
		return
	}
	p.search.reset()
	p.ops, p.timeline.ops, p.result, p.err = nil, nil, Result{}, nil

	idle.mu.Lock()
	defer idle.mu.Unlock()
	if idle.bytes+size <= idleBytesMax {
		idle.partitions = append(idle.partitions, p)
		idle.bytes += size
	}
}

// bufferBytes returns the memory that p would hold on to while it is idle.
func (p *partition) bufferBytes() int {
	t, s := &p.timeline, &p.search
	size := int(unsafe.Sizeof(*p))
	size += bytesOf(t.info) + bytesOf(t.calls) + bytesOf(t.returns) + bytesOf(t.tail)
	size += bytesOf(s.levels) + bytesOf(s.hideable) + bytesOf(s.openLists) + bytesOf(s.trail)
	size += bytesOf(s.scratch) + bytesOf(s.successors) + bytesOf(s.selected)
	for _, page := range s.configs.pages {
		size += bytesOf(page.configs[:]) + bytesOf(page.marks)
	}
	return size
}

func bytesOf[T any](buffer []T) int {
	var element T
	return cap(buffer) * int(unsafe.Sizeof(element))
}
