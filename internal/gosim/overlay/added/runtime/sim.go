//go:build ignore

package runtime

import (
	"internal/sim/abi"
	"internal/strconv"
	"math/bits"
	"unsafe"
)

// A simulated process has one thread, and nothing preempts a goroutine, so no state here needs a lock.
//
// A user goroutine that wakes goes to simReady, from which the seed picks the next to run. The runtime's own queues
// hold only the collector's goroutines and the goroutine that the collector interrupted. They are served first, so a
// collection does not change the order of anything else.
var sim struct {
	isNode         bool
	order          uint64 // the random stream that picks from simReady
	logRand        uint64 // the random stream of loggers
	timerRand      uint64 // the random stream that seeds the goroutines of time.AfterFunc
	yieldOneIn     uint64
	stallOneIn     uint64
	lockStallOneIn uint64
	lockStallSalt  uint64 // chooses the functions whose locks stall
	ready, frozen  int    // lengths of simReady and simFrozen
	spins          int    // calls of Gosched since the process was last idle
	wall, lastWall int64
	signals        uint32   // a semaphore that wakes os/signal
	idler          guintptr // waits in SimAwaitIdle
	gosched        func()   // simGosched, hidden from the compiler's check for write barriers
	sockets        abi.SocketTable[*pollDesc]
}

// simStep is the state of the current step. Its random streams begin anew in each step, so that an added lock or map
// shifts no later draw.
var simStep struct {
	running guintptr // zero between steps
	yields  uint64   // the stream that decides which locks yield
	hashes  uint64   // the stream of runtime.rand, which seeds hash tables
}

// SimCourse points into the port, once the process belongs to a world.
var SimCourse = &abi.Course{}

// simClock is the state of simTick.
var simClock struct {
	readings     int   // since the process was last idle
	watched      int64 // the time for which some goroutine has slept in simTick
	watchedUntil int64
}

// simGarbageMax is the most that the heap may grow between two collections.
const simGarbageMax = 512 << 20

// simReusedStackMax is the size of the largest stack that a new goroutine takes over from one that has ended.
const simReusedStackMax = 64 << 10

var simReady, simFrozen [1 << 22]guintptr

var (
	SimLog      func([]byte) // takes standard output and standard error
	SimWatchdog func() bool  // is called for SIGVTALRM, and reports whether the process is stuck
)

// SimFault is called for SIGSEGV, and reports whether it has made the address writable.
var SimFault func(address uintptr) bool

// simStart runs on the main goroutine, before any other package is initialized.
//
//lint:ignore U1000 only assembly calls runtime.main, its caller
func simStart() {
	debug.gcstoptheworld, debug.asyncpreemptoff = 2, 1
	debug.gcshrinkstackoff = 1
	MemProfileRate = 0
	sigtable[_SIGVTALRM].flags |= _SigThrow
	gcBgMarkStartWorkers() // waiting for them later would let another goroutine run
	sim.gosched = simGosched
	seed, _ := strconv.ParseUint(gogetenv("SENKEI_SIM_SEED"), 10, 64)
	SimSeed(seed)
	getg().simUser = true
}

// SimSeed seeds the scheduler and the calling goroutine. Each goroutine has a random stream of its own, which its
// parent seeds.
func SimSeed(seed uint64) {
	sim.order = simDraw(&seed)
	sim.logRand = simDraw(&seed)
	getg().simRand = simDraw(&seed)
	sim.timerRand = simDraw(&seed)
	simSeedStep()
}

func simSeedStep() {
	simStep.yields = simDraw(&sim.order)
	simStep.hashes = simDraw(&sim.order)
}

const simGoldenRatio = 0x9e3779b97f4a7c15

// simDraw is SplitMix64.
//
//go:nosplit
func simDraw(state *uint64) uint64 {
	*state += simGoldenRatio
	z := *state
	if SimCourse.Step > SimCourse.BranchAfter {
		z ^= SimCourse.Salt
	}
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// simDrawBelow draws a number in [0, n), without a division.
func simDrawBelow(state *uint64, n uint64) uint64 {
	high, _ := bits.Mul64(simDraw(state), n)
	return high
}

// simDrawUnlessLogging draws from a stream for a user goroutine, but leaves that stream alone for a logger.
func simDrawUnlessLogging(state *uint64) uint64 {
	if SimIsLogging() {
		state = &sim.logRand
	}
	return simDraw(state)
}

// SimRand draws from the stream of the calling goroutine.
//
//go:linkname SimRand
func SimRand() uint64 {
	if gp := getg(); gp.simUser {
		return simDrawUnlessLogging(&gp.simRand)
	}
	return rand()
}

func simAdopt(child, parent *g) {
	child.simUser = !isSystemGoroutine(child, true)
	if !child.simUser {
		return
	}

	// The runtime itself starts a timer's goroutine, and has no seeded stream to pass on. Nodes that draw their election
	// timeouts there would all draw the same ones, and could split the vote for ever.
	stream := &parent.simRand
	if !parent.simUser {
		stream = &sim.timerRand
	}
	child.simRand = simDraw(stream)
}

func simPut(pp *p, gp *g, next bool) {
	if !gp.simUser {
		runqput(pp, gp, next)
		return
	}
	simReady[sim.ready].set(gp)
	sim.ready++
}

// simNext returns the next user goroutine to run, or nil if the runtime's own queues come first.
func simNext(pp *p) *g {
	for gcphase == _GCoff && runqempty(pp) && sched.runq.empty() {
		simEndStep()
		pp.timers.check(0, nil)
		for sim.ready > 0 {
			if gp := simBeginStep(); gp != nil {
				return gp
			}
		}
		if gp := sim.idler.ptr(); gp != nil {
			sim.idler = 0
			sim.spins = 0
			simClock.readings = 0
			casgstatus(gp, _Gwaiting, _Grunnable)
			return gp
		}
		// The process belongs to no world, so it keeps its own time.
		next := pp.timers.wakeTime()
		if next == 0 {
			fatal("all goroutines are asleep - deadlock!")
		}
		faketime = max(faketime, next)
	}
	return nil
}

// simBeginStep picks a ready goroutine. It returns nil if a stall freezes that one.
func simBeginStep() *g {
	if sim.isNode {
		SimCourse.Step++
	}
	i := simDrawBelow(&sim.order, uint64(sim.ready))
	gp := simReady[i].ptr()
	sim.ready--
	simReady[i] = simReady[sim.ready]
	if sim.stallOneIn != 0 && simDrawBelow(&sim.order, sim.stallOneIn) == 0 {
		simFreeze(gp)
		return nil
	}
	if SimCourse.TraceSteps || gp.simThawTraced {
		gp.simThawTraced = false
		simTrace(abi.Resumes, gp)
	}
	simStep.running.set(gp)
	simSeedStep()
	return gp
}

func simEndStep() {
	gp := simStep.running.ptr()
	simStep.running = 0
	if gp != nil && SimCourse.TraceSteps && readgstatus(gp) != _Gdead {
		simTrace(abi.Stops, gp)
	}
}

// SimAwaitIdle blocks until no other goroutine can run. It returns the time at which to fire the earliest timer, or 0.
// That is slightly late, because programs expect to wake after a deadline.
func SimAwaitIdle() int64 {
	sim.idler.set(getg())
	gopark(nil, nil, waitReasonIOWait, traceBlockNet, 1)
	timers := &getg().m.p.ptr().timers
	timers.lock() // a timer that was stopped or moved must not cost a hand-over
	timers.cleanHead()
	if moved := timers.minWhenModified.Load(); moved != 0 && moved == timers.wakeTime() {
		timers.adjust(faketime, true)
	}
	timers.unlock()
	next := timers.wakeTime()
	if next == 0 || next >= maxWhen-simReadingsMax {
		return 0
	}
	if sim.isNode { // timers that were set in one turn fire together, so that their goroutines race
		return next + simReadingsMax
	}
	return next + 1
}

// SimSetClock sets the monotonic clock, and the wall clock's distance from it.
func SimSetClock(now, wall int64) {
	faketime = max(faketime, now)
	if wall != sim.wall {
		sim.wall, sim.lastWall = wall, 0
	}
}

// SimBecomeNode makes each reading of the clock take time, and each pick of a goroutine a step. The driver's clock stays
// exact, for its history.
func SimBecomeNode() { sim.isNode = true }

// A process that reads the clock simReadingsMax times without becoming idle is taken to be watching it.
const (
	simReadingsMax = 1000
	simWatchSleep  = 1e6
)

// simTick comes before a reading of the clock. A reading takes a nanosecond, so that no measured duration is zero. A
// goroutine that watches the clock sleeps now and then, as if it had been preempted.
func simTick() {
	c := &simClock
	if !sim.isNode {
		return
	}
	faketime++
	c.readings++
	if c.readings < simReadingsMax {
		return
	}
	c.readings = 0
	until := faketime + simWatchSleep + 2*simReadingsMax // with the timer's lateness and the next readings
	c.watched += until - max(faketime, c.watchedUntil)
	c.watchedUntil = until
	timeSleep(simWatchSleep)
}

// SimTimeWatched returns how much virtual time has passed while a goroutine watched the clock.
func SimTimeWatched() int64 { return simClock.watched }

// SimReadClocks reads both clocks, as time.Now does. No two readings of the wall clock are equal, because programs use
// them as unique numbers.
func SimReadClocks() (wall, monotonic int64) {
	if !simIsProgram() {
		return faketime + sim.wall, faketime
	}
	simTick()
	sim.lastWall = max(faketime+sim.wall, sim.lastWall+1)
	return sim.lastWall, faketime
}

// simIsProgram reports whether the caller is the program itself. The collector and loggers must leave no trace in a run.
func simIsProgram() bool { return SimIsUser() && !SimIsLogging() }

func SimSleep(ns int64) { timeSleep(ns) }

// simGosched lets another goroutine run. A goroutine that keeps doing so waits for something that takes time.
func simGosched() {
	sim.spins++
	if sim.spins > 200 {
		timeSleep(1e6)
		return
	}
	mcall(simYield)
}

func simYield(gp *g) {
	casgstatus(gp, _Grunning, _Grunnable)
	dropg()
	simPut(nil, gp, false)
	schedule()
}

func SimSetYield(oneIn uint64) { sim.yieldOneIn = oneIn }

// SimBeforeLock sometimes lets another goroutine go first.
func SimBeforeLock(lock uintptr) {
	SimCheckTraps()
	if sim.lockStallOneIn != 0 && simIsProgram() && simIsStalledLock() {
		mcall(simFreezeRunning)
	}
	if sim.yieldOneIn == 0 || !simIsProgram() {
		return
	}
	if SimCourse.TraceSteps {
		simTraceCaller(abi.Locks, uint64(lock))
	}
	if simDrawBelow(&simStep.yields, sim.yieldOneIn) == 0 {
		mcall(simYield)
	}
}

// SimIsUser reports whether the caller is a user goroutine that may block. The child of a fork is not.
//
//go:nosplit
func SimIsUser() bool {
	gp := getg()
	return gp.simUser && gp.m.locks == 0
}

//go:nosplit
func SimStack() (lo, hi uintptr) {
	gp := getg()
	return gp.stack.lo, gp.stack.hi
}

func simPollOpen(fd uintptr, pd *pollDesc) uintptr {
	if fd < abi.FirstSocket {
		return 1 // EPERM, as for a regular file
	}
	if sim.sockets.Get(int32(fd)) != nil {
		return 17 // EEXIST
	}
	sim.sockets.Set(int32(fd), pd)
	return 0
}

// SimSocketReady wakes the goroutines that wait to read ('r'), to write ('w'), or either ('r'+'w').
func SimSocketReady(fd uintptr, mode int32) {
	pd := sim.sockets.Get(int32(fd))
	if pd == nil {
		return
	}
	var woken gList
	netpollAdjustWaiters(netpollready(&woken, pd, mode))
	for !woken.empty() {
		goready(woken.pop(), 0)
	}
}

// SimSignal passes a signal to os/signal. If the program has not asked for it, it has its usual effect.
func SimSignal(s uint32) {
	wasWoken := sig.note.key != 0
	if !sigsend(s) {
		raise(s)
	} else if !wasWoken && sig.note.key != 0 {
		semrelease(&sim.signals)
	}
}

// SimForgetSignal undoes the program's request for a signal.
func SimForgetSignal(s uint32) { sig.wanted[0] &^= 1 << s }

//go:nowritebarrierrec
func simWrite(fd uintptr, p unsafe.Pointer, n int32) int32 {
	if SimLog == nil || fd != 1 && fd != 2 {
		return write1(fd, p, n)
	}
	SimLog(unsafe.Slice((*byte)(noescape(p)), n))
	return n
}
