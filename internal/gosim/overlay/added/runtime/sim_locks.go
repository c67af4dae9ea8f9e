//go:build ignore

package runtime

import (
	"internal/goversion"
	"unsafe"
)

// The runtime's own locks need no atomic instructions while the process has one thread. A lock looks the same either way,
// so it may be held while a second thread starts.

//go:nosplit
func simHasOneThread() bool { return sched.mnext <= 1 }

// simLocksDelta returns the amount that lock2 adds to m.locks.
//
//go:nosplit
func simLocksDelta() int32 {
	if goversion.Version >= 27 {
		return 16 // mutexMLocksDelta
	}
	return 1
}

// simTryLock reports whether it has done the work of lock2.
//
//go:nosplit
func simTryLock(l *mutex) bool {
	if l.key != 0 || !simHasOneThread() {
		return false
	}
	getg().m.locks += simLocksDelta()
	l.key = mutexLocked
	return true
}

// simTryUnlock reports whether it has done the work of unlock2.
//
//go:nosplit
func simTryUnlock(l *mutex) bool {
	if l.key != mutexLocked || !simHasOneThread() {
		return false
	}
	l.key = 0
	mp := getg().m
	mp.locks -= simLocksDelta() - 1 // releasem subtracts the rest
	releasem(mp)
	return true
}

// simSwapStatus does the work of gp.atomicstatus.CompareAndSwap.
//
//go:nosplit
func simSwapStatus(gp *g, from, to uint32) bool {
	status := (*uint32)(unsafe.Pointer(&gp.atomicstatus))
	if *status != from || !simHasOneThread() {
		return gp.atomicstatus.CompareAndSwap(from, to)
	}
	*status = to
	return true
}

// simPlain replaces the atomic type of a field that only the holder of the P writes.
type simPlain[T comparable] struct{ value T }

//go:nosplit
func (p *simPlain[T]) Load() T { return p.value }

//go:nosplit
func (p *simPlain[T]) Store(value T) { p.value = value }

//go:nosplit
func (p *simPlain[T]) CompareAndSwap(from, to T) bool {
	if p.value != from {
		return false
	}
	p.value = to
	return true
}
