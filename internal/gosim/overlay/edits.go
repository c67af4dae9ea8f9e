package overlay

// An edit changes one place in a file of the standard library.
type edit struct {
	file   string // relative to GOROOT/src
	anchor string // must occur exactly once
	with   string // replaces the anchor; @ stands for the anchor itself
}

// A change is a set of edits with one purpose.
type change struct {
	name   string // the test of the change has this name, too; see package world
	reason string
	edits  []edit
}

// disable returns an edit that makes a function return at once. signature is the function's first line.
func disable(file, signature, results string) edit {
	return edit{file, "\n" + signature + " {\n", "@\treturn " + results + "\n"}
}

const (
	proc     = "runtime/proc.go"
	syscalls = "syscall/syscall_linux.go"
)

var changes = []change{
	{"scheduler", "The seed, not the machine, picks the goroutine that runs next.", []edit{
		{"runtime/runtime2.go", "\tvalgrindStackID uintptr\n", "@\tsimUser, simThawTraced bool\n\tsimRand uint64\n"},
		{proc, "\tdefaultGOMAXPROCSUpdateEnable() // don't STW before runtime initialized.\n", "@\tsimStart()\n"},
		{proc, "\tnewg.startpc = fn.fn\n", "@\tsimAdopt(newg, callergp)\n"},
		{proc, "\t\trunqput(pp, newg, true)\n", "\t\tsimPut(pp, newg, true)\n"},
		{proc, "\trunqput(mp.p.ptr(), gp, next)\n", "\tsimPut(mp.p.ptr(), gp, next)\n"},
		{proc, "\t// relevant.\n\tnow, pollUntil, _ := pp.timers.check(0, nil)\n",
			"\tif gp := simNext(pp); gp != nil {\n\t\treturn gp, false, false\n\t}\n\tvar now, pollUntil int64\n"},
	}},
	{"threads", "A second thread would race with the first, and sysmon preempts by real time.", []edit{
		{proc, "\t\t\tnewm(sysmon, nil, -1)\n", "\n"},
		{proc, "\tif procresize(procs) != nil {\n", "\tprocs = 1\n@"},
		{"runtime/debug.go", "func GOMAXPROCS(n int) int {\n", "@\tn = 0\n"},
		disable("runtime/os_linux.go", "func getCPUCount() int32", "1"),
		disable("runtime/cgroup_linux.go", "func defaultGOMAXPROCSInit()", ""),
		disable(proc, "func LockOSThread()", ""),
		disable(proc, "func UnlockOSThread()", ""),
		disable(proc, "func lockOSThread()", ""),
		disable(proc, "func unlockOSThread()", ""),
		{proc, "\nfunc wakep() {\n", "@\tif simHasOneThread() {\n\t\treturn\n\t}\n"},
		{"runtime/lock_spinbit.go", "\nfunc lock2(l *mutex) {\n", "@\tif simTryLock(l) {\n\t\treturn\n\t}\n"},
		{"runtime/lock_spinbit.go", "\nfunc unlock2(l *mutex) {\n", "@\tif simTryUnlock(l) {\n\t\treturn\n\t}\n"},
		// With one P and no preemption, the most frequent atomic instructions can be plain ones.
		{proc, "for i := 0; !gp.atomicstatus.CompareAndSwap(oldval, newval);", "for i := 0; !simSwapStatus(gp, oldval, newval);"},
		{"internal/sync/mutex.go", "\tif atomic.CompareAndSwapInt32(&m.state, 0, mutexLocked) {\n",
			"\tif m.state == 0 { m.state = mutexLocked\n"},
		{"internal/sync/mutex.go", "new := atomic.AddInt32(&m.state, -mutexLocked)", "new := m.state - mutexLocked; m.state = new"},
		{"sync/atomic/type.go", "{ return AddInt32(&x.v, delta) }", "{ x.v += delta; return x.v }"},
		{"runtime/atomic_pointer.go", "sync_atomic_StoreUintptr((*uintptr)(unsafe.Pointer(ptr)), uintptr(new))",
			"*(*uintptr)(unsafe.Pointer(ptr)) = uintptr(new)"},
		{"runtime/runtime2.go", "parkingOnChan atomic.Bool", "parkingOnChan simPlain[bool]"},
		{"runtime/runtime2.go", "selectDone      atomic.Uint32", "selectDone simPlain[uint32]"},
		{"runtime/time.go", "astate atomic.Uint8", "astate simPlain[uint8]"},
		{"runtime/time.go", "len atomic.Uint32", "len simPlain[uint32]"},
		{"runtime/time.go", "minWhenHeap atomic.Int64", "minWhenHeap simPlain[int64]"},
		{"runtime/time.go", "minWhenModified atomic.Int64", "minWhenModified simPlain[int64]"},
		{"runtime/mheap.go", "\ts atomic.Uint8", "\ts simPlain[uint8]"},
	}},
	// A select sorts its channels only to lock them without a deadlock. With one P, it is enough to prevent preemption.
	// Shrinking a stack needs the sorted order too, but simStart turns that off.
	{"select", "A select would arm its timers in the order of their addresses, which a log line or a collection changes.", []edit{
		{"runtime/select.go", "\tfor i := range lockorder {\n", "\tcopy(lockorder, pollorder); if false { @"},
		{"runtime/select.go", "\t// lock all the channels involved in the select\n", "\t}\n"},
		{"runtime/select.go", "func sellock(scases []scase, lockorder []uint16) {", "@ acquirem(); return"},
		{"runtime/select.go", "func selunlock(scases []scase, lockorder []uint16) {", "@ releasem(getg().m); return"},
		{"runtime/select.go", "\tvar lastc *hchan\n", "\treleasem(getg().m); return true; @"},
	}},
	{"spinning", "A goroutine that waits by calling Gosched must let virtual time pass.", []edit{
		{proc, "\nfunc Gosched() {\n", "@\tif gcphase == _GCoff && SimIsUser() {\n\t\tsim.gosched()\n\t\treturn\n\t}\n"},
	}},
	{"watching", "A goroutine that waits by reading the clock must let virtual time pass.", []edit{
		{"runtime/time.go", "\t\treturn gp.bubble.now\n\t}\n", "@\tif simIsProgram() {\n\t\tsimTick()\n\t}\n"},
	}},
	{"locks", "Without preemption, goroutines would never interleave between two critical sections.", []edit{
		{"sync/mutex.go", "import (\n", "import \"runtime\"; import \"unsafe\"; @"},
		{"sync/mutex.go", "func (m *Mutex) Lock() {\n", "@\truntime.SimBeforeLock(uintptr(unsafe.Pointer(m)))\n"},
		{"sync/rwmutex.go", "import (\n", "import \"runtime\"; @"},
		{"sync/rwmutex.go", "func (rw *RWMutex) RLock() {\n", "@\truntime.SimBeforeLock(uintptr(unsafe.Pointer(rw)))\n"},
	}},
	{"randomness", "Hash keys, addresses, maps, select, math/rand and crypto/rand follow the seed.", []edit{
		{"runtime/rand.go", "\tglobalRand.state.Init(*seed)\n", "\t*seed = [32]byte{1}\n@"},
		{"runtime/rand.go", "func rand() uint64 {\n", "@\tif getg().simUser {\n\t\treturn simDrawUnlessLogging(&simStep.hashes)\n\t}\n"},
		{"runtime/select.go", "\tnorder := 0\n", "@\tshuffle := SimRand()\n"},
		{"runtime/select.go", "cheaprandn(uint32(norder + 1))", "simDrawBelow(&shuffle, uint64(norder+1))"},
		disable("runtime/vgetrandom_linux.go", "func vgetrandomInit()", ""),
	}},
	{"logging", "A map of fields for a log line draws its seed, which must not shift the numbers that a program sees.", []edit{
		{"math/rand/rand.go", "runtime_rand runtime.rand\n", "runtime_rand runtime.SimRand\n"},
		{"math/rand/v2/rand.go", "runtime_rand runtime.rand\n", "runtime_rand runtime.SimRand\n"},
		{"internal/runtime/maps/table.go", "it.entryOffset = rand()", "it.entryOffset = simRand()"},
		{"internal/runtime/maps/table.go", "it.dirOffset = rand()", "it.dirOffset = simRand()"},
	}},
	{"tracing", "A handler's reply waits in a buffer, and is sent when the handler has left the stack.", []edit{
		{"bufio/bufio.go", "import (\n", "import \"runtime\"; @"},
		{"bufio/bufio.go", "func (b *Writer) Write(p []byte) (nn int, err error) {", "@ runtime.SimTracePass()"},
		{"bufio/bufio.go", "func (b *Writer) WriteString(s string) (int, error) {", "@ runtime.SimTracePass()"},
		{"net/http/server.go", "func checkWriteHeaderCode(code int) {", "@ runtime.SimTracePass()"},
	}},
	{"wakers", "A goroutine that starts or wakes another need not take a lock, and would be missing from a trace.", []edit{
		{proc, "\nfunc newproc(fn *funcval) {", "@ SimTracePass()"},
		{"runtime/chan.go", "func chansend(c *hchan, ep unsafe.Pointer, block bool, callerpc uintptr) bool {", "@ SimTracePass()"},
		{"runtime/chan.go", "\nfunc closechan(c *hchan) {", "@ SimTracePass()"},
	}},
	// Locks and system calls check the traps in the code that they have from other changes.
	{"traps", "A fault can wait for a function that takes no lock and makes no system call.", []edit{
		{proc, "\nfunc newproc(fn *funcval) {", "@ SimCheckTraps();"},
		{"runtime/chan.go", "func chansend(c *hchan, ep unsafe.Pointer, block bool, callerpc uintptr) bool {", "@ SimCheckTraps();"},
		{"runtime/chan.go", "func chanrecv(c *hchan, ep unsafe.Pointer, block bool) (selected, received bool) {", "@ SimCheckTraps()"},
		{"runtime/chan.go", "\nfunc closechan(c *hchan) {", "@ SimCheckTraps();"},
		{"runtime/select.go", "nsends, nrecvs int, block bool) (int, bool) {", "@ SimCheckTraps()"},
	}},
	// An RWMutex begins with the Mutex of its writers, so its readers and writers report the same address.
	{"holders", "No stack shows who holds the lock that others wait for.", []edit{
		{"sync/mutex.go", "\tm.mu.Lock()\n", "@\truntime.SimTraceLocked(uintptr(unsafe.Pointer(m)))\n"},
		{"sync/mutex.go", "func (m *Mutex) Unlock() {", "@ runtime.SimTraceUnlock(uintptr(unsafe.Pointer(m)))"},
		{"sync/rwmutex.go", "\t\truntime_SemacquireRWMutexR(&rw.readerSem, false, 0)\n\t}",
			"@; runtime.SimTraceLocked(uintptr(unsafe.Pointer(rw)))"},
		{"sync/rwmutex.go", "func (rw *RWMutex) RUnlock() {", "@ runtime.SimTraceUnlock(uintptr(unsafe.Pointer(rw)))"},
	}},
	{"collector", "A program must not be able to tell when the collector ran.", []edit{
		{"runtime/mgc.go", "\tif poolcleanup != nil {\n", "\tif false {\n"},
		disable("runtime/mfinal.go", "func SetFinalizer(obj any, finalizer any)", ""),
		disable("runtime/mcleanup.go", "func AddCleanup[T, S any](ptr *T, cleanup func(S), arg S) Cleanup", "Cleanup{}"),
		disable("runtime/mgcscavenge.go", "func (s *scavengerState) wake()", ""),
	}},
	{"garbage", "Whatever GOGC says, garbage must not take a node to its limit on memory.", []edit{
		{"runtime/mgcpacer.go", "\tc.gcPercentHeapGoal.Store(gcPercentHeapGoal)\n",
			"\tgcPercentHeapGoal = min(gcPercentHeapGoal, c.heapMarked+simGarbageMax)\n@"},
	}},
	{"stacks", "A server starts a goroutine for each request, and would grow a new stack for each.", []edit{
		{proc, "\tif stksize != uintptr(startingStackSize) {\n", "\tif stksize > simReusedStackMax {\n"},
		{proc, "\tif gp.stack.lo != 0 && gp.stack.hi-gp.stack.lo != uintptr(startingStackSize) {\n", "\tif false {\n"},
	}},
	{"pages", "Page faults take much of a short run, unless the heap is compact and keeps its huge pages.", []edit{
		{"runtime/mspanset.go", "spanSetBlockEntries = 512", "spanSetBlockEntries = 32"},
		{"runtime/mspanset.go", "spanSetInitSpineCap = 256", "spanSetInitSpineCap = 8"},
		{"runtime/mheap.go", "\t\tif randNumPages != 0 {\n", "\t\tif false {\n"},
		{"runtime/mgcscavenge.go", "shouldStop func() bool, force bool) uintptr {\n", "@\tif !force {\n\t\treturn 0\n\t}\n"},
		{"runtime/mem_linux.go", "func sysAllocOS(n uintptr, vmaName string) unsafe.Pointer {\n",
			"@\tif p := simAllocMetadata(n, vmaName); p != nil {\n\t\treturn p\n\t}\n"},
		{"runtime/mem_linux.go", "\t// Disable huge pages if the GODEBUG for it is set.\n",
			"\tif vmaName == \"heap\" {\n\t\tsysHugePageOS(v, n)\n\t}\n@"},
	}},
	{"clock", "The wall clock can jump, and the monotonic clock cannot.", []edit{
		{"runtime/time_fake.go", "\treturn faketime / 1e9, int32(faketime % 1e9), faketime\n",
			"\twall, mono := SimReadClocks()\n\treturn wall / 1e9, int32(wall % 1e9), mono\n"},
	}},
	{"panics", "What the runtime prints belongs in the node's log, in order.", []edit{
		disable("runtime/time_fake.go", "func write(fd uintptr, p unsafe.Pointer, n int32) int32", "simWrite(fd, p, n)"),
	}},
	{"syscalls", "Sockets, syncs and unsupported calls are caught where all packages make them.", []edit{
		{syscalls, "func RawSyscall6(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, err Errno) {\n",
			"@\tif runtime.SimIsUser() {\n\t\treturn simSyscall(trap, a1, a2, a3, a4, a5, a6)\n\t}\n"},
		disable(syscalls, "func Syscall(trap, a1, a2, a3 uintptr) (r1, r2 uintptr, err Errno)",
			"RawSyscall6(trap, a1, a2, a3, 0, 0, 0)"),
		disable(syscalls, "func Syscall6(trap, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2 uintptr, err Errno)",
			"RawSyscall6(trap, a1, a2, a3, a4, a5, a6)"),
		// Package syscall leaves the standard output to the runtime, which takes it for a log. That of a client program is none.
		{"syscall/syscall_unix.go", "if faketime && (fd == 1 || fd == 2) {", "if fd == 1 && !simFiles[1].output || fd == 2 {"},
		// The go command takes the files of one architecture, so the overlay is the same for all.
		disable("syscall/zsyscall_linux_amd64.go", "func Getpid() (pid int)", "simPID"),
		{"syscall/asm_linux_amd64.s", "TEXT ·rawSyscallNoError(SB),NOSPLIT,$0-48\n", "@\tJMP ·simSyscallNoError(SB)\n"},
		{"syscall/asm_linux_amd64.s", "TEXT ·gettimeofday(SB),NOSPLIT,$0-16\n",
			"@\tJMP ·simGettimeofday(SB)\nTEXT unusedGettimeofday<>(SB),NOSPLIT,$0-16\n"},
		disable("syscall/zsyscall_linux_arm64.go", "func Getpid() (pid int)", "simPID"),
		{"syscall/asm_linux_arm64.s", "TEXT ·rawSyscallNoError(SB),NOSPLIT,$0-48\n", "@\tJMP ·simSyscallNoError(SB)\n"},
	}},
	{"poller", "Goroutines wait for simulated sockets, and never for real descriptors.", []edit{
		disable("runtime/netpoll.go", "func netpollGenericInit()", ""),
		disable("runtime/netpoll_epoll.go", "func netpollopen(fd uintptr, pd *pollDesc) uintptr", "simPollOpen(fd, pd)"),
		{"runtime/netpoll_epoll.go", "func netpollclose(fd uintptr) uintptr {\n", "@\tsim.sockets.Set(int32(fd), nil)\n\treturn 0\n"},
		{"internal/syscall/unix/fcntl_unix.go", "\tval, errno := fcntl(int32(fd), int32(cmd), int32(arg))\n",
			"\tr, _, errno := syscall.RawSyscall(syscall.SYS_FCNTL, uintptr(fd), uintptr(cmd), uintptr(arg)); val := int32(r)\n"},
		disable("internal/poll/splice_linux.go",
			"func Splice(dst, src *FD, remain int64) (written int64, handled bool, err error)", "0, false, nil"),
	}},
	{"interfaces", "A host has a loopback interface, and one with its simulated address.", []edit{
		disable("net/interface_linux.go", "func interfaceTable(ifindex int) ([]Interface, error)", "simInterfaces(ifindex), nil"),
		disable("net/interface_linux.go", "func interfaceAddrTable(ifi *Interface) ([]Addr, error)", "simInterfaceAddrs(ifi), nil"),
		disable("net/sock_linux.go", "func maxListenerBacklog() int", "4096"), // not this machine's setting
	}},
	{"signals", "Only simulated signals reach os/signal, which must not wait for them in the kernel.", []edit{
		{"runtime/signal_unix.go", "\t\tif sigsend(sig) {\n\t\t\treturn\n", "\t\tif false {\n\t\t\treturn\n"},
		{"runtime/sigqueue.go", "notetsleepg(&sig.note, -1)", "semacquire(&sim.signals)"},
	}},
	{"watchdog", "A loop that never blocks stops virtual time, so it must end the run.", []edit{
		{"runtime/signal_unix.go", "\tif sig == _SIGTRAP && testSigtrap != nil",
			"\tif sig == _SIGVTALRM && (SimWatchdog == nil || !SimWatchdog()) {\n\t\treturn\n\t}\n@"},
	}},
	{"mappings", "A store through a mapping makes no system call, so only a page fault can show it.", []edit{
		{"runtime/signal_unix.go", "\tdelayedSignal := *cgo_yield",
			"\tif sig == _SIGSEGV && c.sigcode() == _SEGV_ACCERR && SimFault != nil && SimFault(c.fault()) {\n\t\treturn\n\t}\n@"},
	}},
	{"coverage", "A node that is killed cannot write its coverage counters.", []edit{
		{"internal/coverage/cfile/hooks.go", "func InitHook(istest bool) {\n", "@\tsimShareCounters()\n\treturn\n"},
	}},
	{"children", "A child process would live outside the world.", []edit{
		{"syscall/exec_unix.go", "func forkExec(argv0 string, argv []string, attr *ProcAttr) (pid int, err error) {\n",
			"@\tif simIsNode {\n\t\treturn 0, simRefuse(\"a child process\")\n\t}\n"},
	}},
}

// abiDir is where package abi goes.
const abiDir = "internal/sim/abi"

// unixAssemblyFlag renames the two functions of golang.org/x/sys/unix that enter the kernel without package syscall.
// The added file sim_trap.go defines them instead. An edit cannot do that, because the module cache allows no overlay.
const unixAssemblyFlag = "-asmflags=golang.org/x/sys/unix=" +
	"-D ·SyscallNoError=·unusedSyscallNoError -D ·RawSyscallNoError=·unusedRawSyscallNoError"

// Changes returns the names of the overlay's changes.
func Changes() []string {
	var names []string
	for _, c := range changes {
		names = append(names, c.name)
	}
	return names
}
