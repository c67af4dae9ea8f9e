//go:build ignore

package runtime

import (
	"internal/runtime/sys"
	"internal/sim/abi"
	"unsafe"
)

// This file reports what goroutines do, with their stacks. It must neither allocate nor draw a random number, so that a
// traced run is the same run.

// SimPost sends a message to the coordinator.
var SimPost func(abi.Message, []byte)

var (
	simSentStacks [1 << 14]uintptr // the hashes of stacks that the coordinator knows
	simTraceback  [16 << 10]byte
)

// SimTracePass reports that the calling goroutine passes a point of interest, if steps are traced.
func SimTracePass() {
	if SimCourse.TraceSteps && simIsProgram() {
		SimTraceCaller(abi.Passes)
	}
}

// SimTraceLocked reports that the calling goroutine has taken a lock, if steps are traced.
func SimTraceLocked(lock uintptr) {
	if SimCourse.TraceSteps {
		simTraceLock(abi.Locked, lock)
	}
}

// SimTraceUnlock reports that the calling goroutine releases a lock, if steps are traced.
func SimTraceUnlock(lock uintptr) {
	if SimCourse.TraceSteps {
		simTraceLock(abi.Unlocks, lock)
	}
}

func simTraceLock(op abi.Op, lock uintptr) {
	if SimIsUser() {
		SimPost(abi.Message{Op: op, Args: [3]int64{int64(getg().goid), int64(lock)}}, nil)
	}
}

// SimTraceCaller reports an event of the calling goroutine.
func SimTraceCaller(op abi.Op) { simTraceCaller(op, 0) }

//go:noinline
func simTraceCaller(op abi.Op, arg uint64) {
	gp := getg()
	pc, sp := sys.GetCallerPC(), sys.GetCallerSP()
	systemstack(func() { simTraceAt(op, arg, gp, pc, sp) })
}

// simTrace reports an event of a goroutine that is not running.
func simTrace(op abi.Op, gp *g) {
	const saved = ^uintptr(0) // the registers are in gp.sched
	simTraceAt(op, 0, gp, saved, saved)
}

// simTraceAt runs on the system stack. It may use write barriers, because the only thread never loses its P.
//
//go:yeswritebarrierrec
func simTraceAt(op abi.Op, arg uint64, gp *g, pc, sp uintptr) {
	var u unwinder
	var pcs [64]uintptr
	u.initAt(pc, sp, 0, gp, unwindSilentErrors)
	tracebackPCs(&u, 0, pcs[:])
	hash := memhash(noescape(unsafe.Pointer(&pcs)), gp.gopc, unsafe.Sizeof(pcs))

	length := 0
	if sent := &simSentStacks[hash%uintptr(len(simSentStacks))]; *sent != hash {
		*sent = hash
		g0 := getg()
		g0.m.traceback = 1 // whatever GOTRACEBACK says
		g0.writebuf = simTraceback[:0]
		goroutineheader(gp) // says what a blocked goroutine waits for
		traceback(pc, sp, 0, gp)
		length = len(g0.writebuf)
		g0.writebuf = nil
		g0.m.traceback = 0
	}
	SimPost(abi.Message{Op: op, Args: [3]int64{int64(gp.goid), int64(hash), int64(arg)}}, simTraceback[:length])
}
