package blackbox

import (
	"sync"
	"unsafe"
)

// idleBytesMax limits the memory that finished checks leave behind for later ones.
const idleBytesMax = 16 << 20

// idle holds finished checks, so that later checks can reuse their buffers. Allocating fresh buffers takes
// about a third of the time of a typical check.
//
// A sync.Pool would rarely help here. A test usually allocates so much between two checks that the garbage
// collector empties the pool.
var idle struct {
	mu     sync.Mutex
	checks []*partitionCheck
	bytes  int
}

// takeIdle returns a finished check whose buffers can be reused, or a new one if there is none.
func takeIdle() *partitionCheck {
	idle.mu.Lock()
	defer idle.mu.Unlock()
	last := len(idle.checks) - 1
	if last < 0 {
		return new(partitionCheck)
	}
	p := idle.checks[last]
	idle.checks[last], idle.checks = nil, idle.checks[:last]
	idle.bytes -= p.bufferBytes()
	return p
}

// recycle offers the buffers of p to later checks. The caller must not use p again.
func (p *partitionCheck) recycle() {
	size := p.bufferBytes()
	if size > idleBytesMax {
		return
	}
	p.search.reset()
	p.callOrder.reset()
	clear(p.timeline.firstResults)
	p.checkState, p.timeline.ops, p.timeline.firstResults = checkState{}, nil, p.timeline.firstResults[:0]

	idle.mu.Lock()
	defer idle.mu.Unlock()
	if idle.bytes+size <= idleBytesMax {
		idle.checks = append(idle.checks, p)
		idle.bytes += size
	}
}

// bufferBytes returns the memory that p would hold on to while it waits to be reused.
func (p *partitionCheck) bufferBytes() int {
	t, s, c := &p.timeline, &p.search, &p.callOrder
	size := int(unsafe.Sizeof(*p))
	size += bytesOf(t.info) + bytesOf(t.calls) + bytesOf(t.returns) + bytesOf(t.lateOps) + bytesOf(t.firstResults)
	size += bytesOf(s.points) + bytesOf(s.alwaysLegal) + bytesOf(s.farLists) + bytesOf(s.orderTree)
	size += bytesOf(s.scratch) + bytesOf(s.successors) + bytesOf(s.selected) + bytesOf(s.cache.entries)
	size += bytesOf(c.prefixes) + bytesOf(c.openSets) + bytesOf(c.buckets) + bytesOf(c.pending)
	for _, page := range s.candidates.pages {
		size += bytesOf(page.candidates) + bytesOf(page.opSets)
	}
	return size
}

func bytesOf[T any](buffer []T) int {
	var element T
	return cap(buffer) * int(unsafe.Sizeof(element))
}
