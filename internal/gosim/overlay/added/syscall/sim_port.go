//go:build ignore

package syscall

import (
	"internal/runtime/syscall/linux"
	"internal/sim/abi"
	"internal/strconv"
	"runtime"
	"sync/atomic"
	"unsafe"
)

// This file is a process's side of the port to the coordinator; see package abi.

var (
	simPort     *abi.Port // nil if the process belongs to no world
	simExchange func()    // hands back, and returns when the process has the turn again
	simWorldFD  int
	simIsNode   bool
)

// Package internal/coverage/cfile wraps simExchange.
//go:linkname simExchange

func init() {
	runtime.SimSetClock(abi.Boot, abi.Epoch-abi.Boot)
	if _, simIsNode = Getenv(abi.SeedVariable); !simIsNode {
		return
	}
	runtime.SimPost = simPost // the goroutine that simAttach starts may be traced
	simBell = simMapShared[abi.Bell](abi.BellFD)
	simAttach(abi.Coordinator{Port: simMapShared[abi.Port](abi.PortFD), Exchange: simAwaitTurn, WorldFD: abi.WorldFD})
	runtime.SimLog = simLog
	runtime.SimTraps, runtime.SimAskTraps = &simPort.Traps, simAskTraps
	runtime.SimBecomeNode()
	simPID = simPort.PID
	Umask(0o022)
	simMountAll()
	if simPort.IsClient {
		simConnectStdio()
	}
	simStartWatchdog()
}

// simMapShared maps memory that the coordinator has created.
func simMapShared[T any](fd uintptr) *T {
	var p *T
	address, _, errno := linux.Syscall6(SYS_MMAP, 0, unsafe.Sizeof(*p), PROT_READ|PROT_WRITE, MAP_SHARED, fd, 0)
	if errno != 0 {
		panic("this program was built to run in a simulation")
	}
	return (*T)(unsafe.Add(nil, address))
}

func simAttach(c abi.Coordinator) {
	simPort, simExchange, simWorldFD = c.Port, c.Exchange, c.WorldFD
	runtime.SimSetClock(simPort.Now, simPort.Wall)
	runtime.SimCourse = &simPort.Course
	runtime.SimSetYield(simPort.YieldOneIn)
	go simServePort()
}

var (
	simBell  *abi.Bell
	simToken byte
)

// simAwaitTurn is a node's simExchange. If the coordinator dies meanwhile, the kernel kills the node.
func simAwaitTurn() {
	const futexWaitBitset = 9
	port := simPort
	if atomic.SwapUint32(&port.Turn, abi.HandedBack) == abi.Awaited {
		linux.Syscall6(SYS_WRITE, abi.IdleFD, uintptr(unsafe.Pointer(&simToken)), 1, 0, 0, 0)
	}
	for {
		rings := atomic.LoadUint32(&simBell.Rings)
		if atomic.LoadUint32(&port.Turn) != abi.HandedBack {
			return
		}
		linux.Syscall6(SYS_FUTEX, uintptr(unsafe.Pointer(simBell)), futexWaitBitset, uintptr(rings), 0, 0, uintptr(port.BellBit))
	}
}

// simServePort advances the clock and takes in messages, whenever all other goroutines are blocked.
func simServePort() {
	port := simPort
	for {
		port.Next = runtime.SimAwaitIdle()
		if port.Next == 0 {
			port.Next = abi.Never
		}
		if port.Next < port.Horizon {
			port.Now = max(port.Now, port.Next)
		} else {
			simExchange()
		}
		runtime.SimSetClock(port.Now, port.Wall)
		for offset := 0; offset < port.In.Len; {
			m, data, next := port.In.Get(offset)
			simReceive(m, data)
			offset = next
		}
		port.In.Len = 0
	}
}

func simReceive(m abi.Message, data []byte) {
	switch m.Op {
	case abi.Data, abi.State:
		if s := simSocketsByID.Get(m.FD); s != nil {
			s.receive(m, data)
		}
	case abi.Input:
		simReceiveInput(data)
	case abi.Signal:
		runtime.SimSignal(uint32(m.Args[0]))
	case abi.Stall:
		runtime.SimStall(uint64(m.Args[0]), uint64(m.Args[1]))
	case abi.Release:
		runtime.SimReleaseTrapped()
	case abi.Dump:
		n := runtime.Stack(simPort.Stacks[:m.Args[0]], true)
		simPost(abi.Message{Op: abi.Dumped, Args: [3]int64{int64(n), int64(runtime.SimFrozen())}}, nil)
	}
}

// simPost queues a message for the coordinator.
func simPost(m abi.Message, data []byte) {
	port := simPort
	if (m.Op == abi.Write || m.Op == abi.SendTo) && port.Course.TraceSteps {
		runtime.SimTraceCaller(abi.Passes)
	}
	if !port.Out.HasRoom(len(data)) {
		port.Out.Put(abi.Message{Op: abi.Flush, At: port.Now}, nil)
		simAwaitReply()
	}
	m.At = port.Now
	m.Step = port.Course.Step
	port.Out.Put(m, data)
	if !m.Op.IsLocal() {
		port.Horizon = min(port.Horizon, port.Now+port.Echo)
	}
}

// simCall asks the coordinator. No time passes and no goroutine runs meanwhile. The data is valid until the next call.
func simCall(m abi.Message, data []byte) (reply abi.Message, replyData []byte) {
	simPost(m, data)
	return simAwaitReply()
}

func simAwaitReply() (abi.Message, []byte) {
	simPort.Calling = true
	simExchange()
	reply, data, _ := simPort.In.Get(0)
	simPort.In.Len = 0
	return reply, data
}

func simAskTraps(traps uint32) (isHeld bool) {
	reply, _ := simCall(abi.Message{Op: abi.Trapped, Args: [3]int64{int64(traps)}}, nil)
	return reply.Args[0] == 1
}

// simLog must not allocate, because the runtime calls it as it crashes.
func simLog(text []byte) {
	if simPort.LogFull && runtime.SimIsUser() { // the runtime's own output holds a lock, and so is not a user's
		simRefuse("a log of more than " + strconv.Itoa(abi.LogMiB) + " MiB")
		Exit(1) // this may be an endless loop
	}
	if simPort.Course.TraceSteps && runtime.SimIsUser() { // a log line often marks a rare branch that takes no lock
		runtime.SimTraceCaller(abi.Passes)
	}
	for len(text) > 0 {
		n := min(len(text), abi.ChunkMax)
		if simPort.Stuck && !simPort.Out.HasRoom(n) { // the stacks must stay in Out, and the first is the one that counts
			linux.Syscall6(SYS_EXIT_GROUP, 2, 0, 0, 0, 0, 0)
		}
		simPost(abi.Message{Op: abi.Log}, text[:n])
		text = text[n:]
	}
}

// simRefuse reports something that the world cannot simulate.
func simRefuse(what string) Errno {
	if simPort != nil {
		text := append(make([]byte, 0, abi.ChunkMax), what+"\n"...)
		n := runtime.Stack(text[len(text):cap(text)], false)
		simCall(abi.Message{Op: abi.Unsupported}, text[:len(text)+n])
	}
	return ENOSYS
}
