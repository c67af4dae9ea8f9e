package parallel

import (
	"cmp"
	"context"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"

	"senkei/checker"
)

const (
	// The heap may exceed the budget by some slack, which leaves room for garbage. The slack is a sixteenth
	// of the budget, clamped to this range.
	garbageSlackMin, garbageSlackMax = 4 << 20, 48 << 20
	// garbageMax is roughly the most garbage, in bytes, that may build up between two collections. By
	// default, Go lets the heap double between collections. That wastes too much memory when the heap holds a
	// long history.
	garbageMax    = 384 << 20
	guardInterval = 5 * time.Millisecond

	liveHeap      = "/gc/heap/live:bytes"                // as of the last collection
	allocatedHeap = "/memory/classes/heap/objects:bytes" // including garbage
)

type collectorKey struct{}

// WithCollectorControl lets a MemoryBudget change the settings of the garbage collector. Only a
// program that owns its process should allow that. A check that runs inside a user's test must not.
func WithCollectorControl(ctx context.Context) context.Context {
	return context.WithValue(ctx, collectorKey{}, true)
}

// MemoryBudget is the memory that all stages of a check share. Memory that one stage still holds is not
// available to later stages.
type MemoryBudget struct {
	// Bytes is the limit on the growth of the live heap; 0 means checker.DefaultMemoryBytes.
	Bytes int64
	// FewPointers says that the history and the checker's data hold few pointers, as is the case for
	// transactions.
	//
	// The garbage collector is then made to run more often. Collecting such a heap is cheaper than letting it
	// grow, because there is little to scan, whereas every new page costs a page fault.
	FewPointers bool
}

// heapLimit expresses a MemoryBudget as two heap sizes in bytes: the limit for live objects, and the limit
// for live objects plus garbage.
type heapLimit struct{ live, withGarbage int64 }

type heapLimitKey struct{}

// Begin starts the budget, and returns a context that carries it. Call it after loading the history: memory
// that is already in use does not count against the budget.
//
// Begin does not enforce the budget. To enforce it, pass the context to [GuardMemory].
func (b MemoryBudget) Begin(parent context.Context) (ctx context.Context, release func()) {
	runtime.GC()
	inUse, bytes := readMetric(liveHeap), cmp.Or(b.Bytes, checker.DefaultMemoryBytes)
	limit := heapLimit{live: inUse + bytes}
	limit.withGarbage = limit.live + min(max(bytes/16, garbageSlackMin), garbageSlackMax)
	ctx = context.WithValue(parent, heapLimitKey{}, limit)
	if !ownsCollector(ctx) {
		return ctx, func() {}
	}
	oldLimit := debug.SetMemoryLimit(-1)
	debug.SetMemoryLimit(min(oldLimit, limit.withGarbage+runtimeOverhead()))
	oldPercent := debug.SetGCPercent(b.garbagePercent(inUse))
	return ctx, func() {
		debug.SetMemoryLimit(oldLimit)
		debug.SetGCPercent(oldPercent)
	}
}

// garbagePercent returns the GOGC value to use when the live heap holds inUse bytes.
func (b MemoryBudget) garbagePercent(inUse int64) int {
	const fewPointersPercent, fewPointersBytesMin = 20, 32 << 20
	percent := int64(100)
	if b.FewPointers && inUse >= fewPointersBytesMin {
		percent = fewPointersPercent
	}
	return int(min(percent, 100*garbageMax/max(1, inUse)))
}

func ownsCollector(ctx context.Context) bool { return ctx.Value(collectorKey{}) != nil }

// runtimeOverhead returns the bytes that the Go runtime spends on stacks, metadata and the gaps between
// objects. This memory counts against debug.SetMemoryLimit, and cannot be returned to the operating system.
func runtimeOverhead() int64 {
	return readMetric("/memory/classes/total:bytes") - readMetric("/memory/classes/heap/released:bytes") -
		readMetric("/memory/classes/heap/free:bytes") - readMetric(allocatedHeap)
}

// GuardMemory enforces the MemoryBudget that the parent context carries. If there is no budget, it starts one
// of lim.MemoryBytes. When the live heap outgrows the budget, the returned context is canceled with the cause
// checker.ErrMemory. Call the release function to stop watching.
//
// GuardMemory watches the heap of the whole process. A checker's own accounting is not enough, because it
// misses the memory that the model's code allocates.
func GuardMemory(parent context.Context, lim checker.Limits) (guarded context.Context, release func()) {
	endBudget := func() {}
	if parent.Value(heapLimitKey{}) == nil {
		parent, endBudget = MemoryBudget{Bytes: lim.MemoryBytes}.Begin(parent)
	}
	limit := parent.Value(heapLimitKey{}).(heapLimit)
	ctx, cancel := context.WithCancelCause(parent)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		if limit.watch(ctx) {
			cancel(checker.ErrMemory)
		}
	})
	return parentErrContext{ctx, parent}, func() {
		cancel(nil)
		watcher.Wait()
		endBudget()
	}
}

// watch returns true as soon as the live heap exceeds the limit, and false when ctx ends.
func (l heapLimit) watch(ctx context.Context) (exceeded bool) {
	if ctx.Err() == nil && readMetric(liveHeap) > l.live {
		runtime.GC() // the metric dates from the last collection, and may count memory that is garbage by now
	}
	collects := !ownsCollector(ctx)
	tick := time.NewTicker(guardInterval)
	defer tick.Stop()
	for readMetric(liveHeap) <= l.live {
		select {
		case <-ctx.Done():
			return false
		case <-tick.C:
		}
		if collects && readMetric(allocatedHeap) > l.withGarbage {
			runtime.GC()
		}
	}
	return true
}

func readMetric(name string) int64 {
	sample := []metrics.Sample{{Name: name}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}

// parentErrContext is a context whose Err method also calls the Err method of its parent. An ordinary context
// learns of its parent's end only through the parent's Done channel.
//
// Package senkeitest needs this. Under testing/synctest, timers do not fire while a checker is busy, so no Done
// channel closes at the deadline. Instead, senkeitest supplies a parent whose Err method reads the real clock.
type parentErrContext struct {
	context.Context
	parent context.Context
}

func (c parentErrContext) Err() error {
	if err := c.Context.Err(); err != nil {
		return err
	}
	return c.parent.Err()
}
