//go:build ignore

package runtime

import (
	"internal/goarch"
	"internal/sim/abi"
	"internal/stringslite"
	"unsafe"
)

// This file freezes goroutines, either as they wake or before they take a lock.

// SimStall thaws the frozen goroutines. From then on, one in wakeOneIn freezes when its turn comes, and one function in
// lockOneIn freezes every goroutine for which it is about to take a lock. Zero stands for none.
func SimStall(wakeOneIn, lockOneIn uint64) {
	sim.stallOneIn = wakeOneIn
	sim.lockStallOneIn = lockOneIn
	if lockOneIn != 0 {
		sim.lockStallSalt = simDraw(&sim.order)
	}
	sim.ready += copy(simReady[sim.ready:], simFrozen[:sim.frozen])
	sim.frozen = 0
}

func SimFrozen() int { return sim.frozen }

func simFreeze(gp *g) {
	simTraceFreeze(gp)
	simFrozen[sim.frozen].set(gp)
	sim.frozen++
}

func simTraceFreeze(gp *g) {
	if SimCourse.Trace {
		gp.simThawTraced = true
		simTrace(abi.Freezes, gp)
	}
}

// simFreezeRunning is the argument of mcall that freezes the caller.
func simFreezeRunning(gp *g) {
	casgstatus(gp, _Grunning, _Grunnable)
	dropg()
	simFreeze(gp)
	schedule()
}

// simIsStalledLock reports whether the stall has chosen the function that is about to take a lock. The choice depends on
// its name, and not on its address, so that it is the same in a build with a fix or without optimizations.
func simIsStalledLock() bool {
	name := simLockingFunction()
	hash := sim.lockStallSalt
	for i := range len(name) {
		hash = (hash ^ uint64(name[i])) * simGoldenRatio
	}
	return (hash>>32)%sim.lockStallOneIn == 0
}

// simLockingFunction returns the name of the innermost caller outside the packages runtime and sync.
//
//go:noinline
func simLockingFunction() string {
	for frame := unsafe.Pointer(getfp()); frame != nil; frame = *(*unsafe.Pointer)(frame) {
		pc := *(*uintptr)(add(frame, goarch.PtrSize))
		f := findfunc(pc)
		if !f.valid() {
			break
		}
		for u, call := newInlineUnwinder(f, pc-1); call.valid(); call = u.next(call) {
			name := u.srcFunc(call).name()
			if !stringslite.HasPrefix(name, "runtime.") && !stringslite.HasPrefix(name, "sync.") {
				return name
			}
		}
	}
	return ""
}
