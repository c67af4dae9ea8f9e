//go:build ignore

package runtime

import (
	"internal/goarch"
	"internal/sim/abi"
	"internal/stringslite"
	"unsafe"
)

// This file holds goroutines inside the functions that have a trap; see world.Trap.

var (
	// SimTraps points into the port, once the process belongs to a world.
	SimTraps = &abi.Traps{}
	// SimAskTraps asks the coordinator whether one of a set of traps holds the calling goroutine.
	SimAskTraps func(traps uint32) (isHeld bool)
)

// simTrapped lists the goroutines that traps hold.
var simTrapped gList

// simTrapSites caches simTrapsAt, by return address.
var simTrapSites [1 << 12]struct {
	pc      uintptr
	version uint32 // of SimTraps
	traps   uint32
}

// SimCheckTraps comes before each operation by which a goroutine can affect another, or the outside world. It returns once
// no trap holds the caller.
func SimCheckTraps() {
	if SimTraps.Set != 0 {
		simWaitInTraps()
	}
}

func simWaitInTraps() {
	if !simIsProgram() {
		return
	}

	// A goroutine that is released asks again, because another trap may hold it too.
	for {
		traps := simTrapsOfCallers() & SimTraps.Set
		if traps == 0 || !SimAskTraps(traps) {
			return
		}
		mcall(simHoldRunning)
	}
}

// simHoldRunning is the argument of mcall that holds the caller. To a trace, that is a stall like any other.
func simHoldRunning(gp *g) {
	casgstatus(gp, _Grunning, _Grunnable)
	dropg()
	simTraceFreeze(gp)
	simTrapped.push(gp)
	schedule()
}

// SimReleaseTrapped lets all goroutines that traps hold go on.
func SimReleaseTrapped() {
	for !simTrapped.empty() {
		simReady[sim.ready].set(simTrapped.pop())
		sim.ready++
	}
}

// simTrapsOfCallers returns the set of traps whose functions are on the stack.
//
//go:noinline
func simTrapsOfCallers() (traps uint32) {
	for frame := unsafe.Pointer(getfp()); frame != nil; frame = *(*unsafe.Pointer)(frame) {
		pc := *(*uintptr)(add(frame, goarch.PtrSize))
		site := &simTrapSites[pc%uintptr(len(simTrapSites))]
		if site.pc != pc || site.version != SimTraps.Version {
			site.pc, site.version, site.traps = pc, SimTraps.Version, simTrapsAt(pc)
		}
		traps |= site.traps
	}
	return traps
}

// simTrapsAt returns the set of traps in whose functions a return address lies. Those may have been inlined.
func simTrapsAt(pc uintptr) (traps uint32) {
	f := findfunc(pc)
	if !f.valid() {
		return 0
	}

	for u, frame := newInlineUnwinder(f, pc-1); frame.valid(); frame = u.next(frame) {
		symbol := u.srcFunc(frame).name()
		if simIsOwnFunction(symbol) {
			continue
		}
		for i := range SimTraps.Functions {
			name := &SimTraps.Functions[i]
			if name.Len > 0 && abi.NamesFunction(unsafe.String(&name.Bytes[0], name.Len), symbol) {
				traps |= 1 << i
			}
		}
	}
	return traps
}

// simIsOwnFunction reports whether a symbol belongs to the runtime or to the overlay. A short name, such as "run", must not
// match those: they are on the stack of every system call, and of the goroutine that serves the port.
func simIsOwnFunction(symbol string) bool {
	return stringslite.HasPrefix(symbol, "runtime.") || stringslite.HasPrefix(symbol, "syscall.sim") ||
		stringslite.HasPrefix(symbol, "syscall.(*sim")
}
