//go:build linux && !portable

package world

import (
	"slices"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"senkei/internal/gosim/abi"
)

// This file is the coordinator's side of a port: it gives a process its turn, and handles what comes back.

// letter is a message that waits for a process's next turn.
type letter struct {
	abi.Message
	data []byte
}

// wake returns the time of the process's next turn.
func (p *Process) wake() time.Duration {
	if p.paused || p.inRound {
		return never
	}
	return max(p.now, min(p.timer, p.mailDue))
}

func (p *Process) wakeBy(t time.Duration) { p.mailDue = min(p.mailDue, t) }

func (p *Process) send(m abi.Message) { p.post(letter{Message: m}) }

// mailDelay is how long mail waits for more. Answers from several peers then cost one hand-over, and race with each
// other inside the process.
const mailDelay = 2 * minLatency

func (p *Process) post(l letter) {
	if !p.exited {
		p.mail = append(p.mail, l)
		p.wakeBy(p.host.world.now + mailDelay)
	}
}

// prepare fills the port for a turn at the world's time.
func (p *Process) prepare(horizon time.Duration) {
	p.publishDisk()
	p.publishTraps()
	port, clock := p.port, p.host.clock
	p.now = max(p.now, p.host.world.now)
	port.Now, port.Wall = max(port.Now, clock.monotonic(p.now)), clock.wall(p.now)
	port.Horizon, port.Echo = clock.monotonic(horizon), int64(minLatency+runAhead)
	p.publishCourse(horizon)

	p.mailDue = never
	sent := 0
	for _, l := range p.mail {
		if !port.In.HasRoom(len(l.data)) {
			port.Horizon = 0 // the rest is due before any timer
			p.wakeBy(p.now)
			break
		}
		port.In.Put(l.Message, l.data)
		sent++
	}
	p.mail = slices.Delete(p.mail, 0, sent)
}

// giveTurn lets a node go on when the bell next rings. It returns the bit to ring.
func (p *Process) giveTurn() (bit uint32) {
	p.checkBreakpoint()
	atomic.StoreUint32(&p.port.Turn, abi.Running)
	return p.port.BellBit
}

func (p *Process) handOver() { p.host.world.bell.ring(p.giveTurn()) }

// awaitHandBack returns false if the process has ended instead.
func (p *Process) awaitHandBack() bool {
	if atomic.LoadUint32(&p.port.Turn) == abi.Running {
		yieldToNode()
	}
	mustWait := atomic.CompareAndSwapUint32(&p.port.Turn, abi.Running, abi.Awaited)
	return !mustWait || readToken(p.idleFD)
}

// await answers the calls of a node until it is idle or has ended.
func (p *Process) await() {
	for p.awaitHandBack() {
		if called := p.collect(); !called {
			return
		}
		p.handOver()
	}
	if p.port.Stuck {
		p.reportStuck()
	}
	p.port.Calling = false
	p.collect()
	p.traceExit()
	p.reap()
	p.host.world.at(p.now, p.announceExit)
}

var token byte

// readToken reads one byte of a pipe. It returns false if the other end is closed.
func readToken(fd int) bool {
	for {
		n, _, errno := syscall.RawSyscall(syscall.SYS_READ, uintptr(fd), uintptr(unsafe.Pointer(&token)), 1)
		if errno != syscall.EINTR {
			return n == 1
		}
	}
}

// collect handles what the process has sent. It reports whether the process made a call, whose reply is now ready.
func (p *Process) collect() (called bool) {
	port, h := p.port, p.host
	h.hasSymlinks = h.hasSymlinks || port.HasSymlinks
	var r reply
	for offset := 0; offset < port.Out.Len; {
		m, data, next := port.Out.Get(offset)
		offset = next
		p.now = max(p.now, h.clock.when(m.At))
		h.world.reachStep(m.Step, p.now)
		r = p.handle(m, data, port.Calling && offset == port.Out.Len)
	}
	port.Out.Len = 0
	p.now = max(p.now, h.clock.when(port.Now))
	h.now = max(h.now, p.now)
	h.world.reachStep(port.Course.Step, p.now)
	if !port.Calling {
		p.timer = h.clock.when(port.Next)
		return false
	}
	port.Calling = false
	port.In.Put(abi.Message{Op: abi.Reply, Ticket: r.ticket, Args: [3]int64{r.result, int64(r.errno)}}, r.data)
	return true
}

// reply is the answer to a call.
type reply struct {
	result int64
	errno  syscall.Errno
	data   []byte
	ticket int32
}

func (p *Process) handle(m abi.Message, data []byte, isCall bool) reply {
	switch {
	case m.Op == abi.Flush:
	case m.Op == abi.Consumed:
		p.sockets.Get(m.FD).consume(p.now, int(m.Args[0]))
	case m.Op == abi.Log:
		p.addToLog(data)
	case m.Op == abi.Output:
		p.client.addOutput(data)
	case m.Op == abi.Kill:
		return reply{errno: p.signalOther(int(m.Args[0]), syscall.Signal(m.Args[1]))}
	case m.Op == abi.Dumped:
		p.dumped = m
	case m.Op == abi.Modified:
		p.setModified(m.Args[0], m.Args[1])
	case m.Op == abi.ModifiedAt:
		return reply{result: p.modifiedAt(m.Args[0])}
	case m.Op == abi.Trapped:
		return p.handleTrapped(uint32(m.Args[0]))
	case m.Op == abi.Unsupported:
		p.reportUnsupported(string(data))
	case m.Op >= abi.Resumes:
		p.handleTrace(m, data)
	case m.Op >= abi.DiskOpen:
		return p.host.disk.handle(p, m, data)
	default:
		p.host.world.addToDigest(p, m, data)
		return p.handleSocket(m, data, isCall)
	}
	return reply{}
}
