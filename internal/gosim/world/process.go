//go:build linux && !portable

package world

import (
	"debug/buildinfo"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"senkei/internal/gosim/abi"
	"senkei/internal/gosim/trace"
)

// Command is a program to start.
type Command struct {
	Path string   // of a program that package overlay has built
	Args []string // with the program's name first
	Env  []string // nothing is inherited
	Dir  string   // the working directory, relative to [NodeDir]; for a client program, a real folder

	Breakpoint *Breakpoint // may be nil

	client *ClientProgram // nil for the process of a node
}

// Process is one run of a program on a host.
type Process struct {
	host    *Host
	program string // the name of its executable; empty for the driver
	pid     int    // the real one; the process sees port.PID
	idleFD  int
	port    *abi.Port
	memory  []byte // holds port

	now     time.Duration // may be ahead of the world's; see runAhead
	timer   time.Duration // when its earliest timer fires
	mail    []letter      // waits for its next turn
	mailDue time.Duration
	sockets abi.SocketTable[*socket]
	disk    diskClient
	trace   processTrace

	breakpoint *Breakpoint
	client     *ClientProgram // nil unless it is one

	inRound bool
	paused  bool
	stalled bool
	dumped  abi.Message
	exited  bool
	exitErr error
	done    chan struct{}

	syscalls [len(abi.SyscallNames)]bool // a copy of port.Syscalls, once it has ended
}

// ExitError says how a process ended, unless it exited with status 0.
type ExitError struct {
	Code   int            // -1 if a signal ended it
	Signal syscall.Signal // 0 if it exited
}

func (e *ExitError) Error() string {
	if e.Signal != 0 {
		return "signal: " + e.Signal.String()
	}
	return fmt.Sprint("exit status ", e.Code)
}

// yieldRates are the choices for how many of a node's lock operations there are for each one that yields. Each process
// draws one, because some races need many switches and others need a long undisturbed stretch.
var yieldRates = []uint64{10, 20, 50, 200}

// startDelayMax bounds the random time that a process takes to start. Many programs seed their election timeouts from
// the clock, and would split every vote if they all started in the same nanosecond.
const startDelayMax = 50 * time.Millisecond

// newProcess maps a port from the file fd, or from nothing if fd is -1.
func newProcess(h *Host, fd int) (*Process, error) {
	flags := unix.MAP_SHARED
	if fd < 0 {
		flags |= unix.MAP_ANONYMOUS
	}
	memory, err := unix.Mmap(fd, 0, int(unsafe.Sizeof(abi.Port{})), unix.PROT_READ|unix.PROT_WRITE, flags)
	if err != nil {
		return nil, fmt.Errorf("map a port: %w", err)
	}
	p := &Process{
		host: h, port: (*abi.Port)(unsafe.Pointer(&memory[0])), memory: memory, now: max(h.now, h.world.now),
		timer: never, mailDue: never, done: make(chan struct{}),
		trace: processTrace{stacks: map[int64]int{}},
	}
	p.port.Epoch = h.clock.epoch
	p.prepare(0)
	return p, nil
}

// Start starts a process, and runs it until all its goroutines are blocked for the first time.
func (h *Host) Start(c Command) (*Process, error) {
	h.world.beginStep()
	p, err := h.spawn(c)
	if err != nil {
		return nil, fmt.Errorf("start %s on %s: %w", filepath.Base(c.Path), h.name, err)
	}
	h.world.processes = append(h.world.processes, p)
	h.world.record(p.newEvent(trace.Start))
	preferNode(p.pid)
	p.await()
	return p, nil
}

func (h *Host) spawn(c Command) (*Process, error) {
	w := h.world
	path, err := filepath.Abs(c.Path)
	if err != nil {
		return nil, err
	}
	if err := w.verify(path); err != nil {
		return nil, err
	}
	if err := h.makeDirs(); err != nil {
		return nil, err
	}
	parent, err := os.Open(filepath.Dir(h.dir))
	if err != nil {
		return nil, err
	}
	defer parent.Close()
	portFD, err := newSharedMemory("port", unsafe.Sizeof(abi.Port{}))
	if err != nil {
		return nil, err
	}
	defer unix.Close(portFD)
	p, err := newProcess(h, portFD)
	if err != nil {
		return nil, err
	}

	p.program = filepath.Base(path)

	startDelay, stuckAfter, inputs := startDelayMax, w.config.StuckAfter, w.config.Inputs
	realDir, seenDir := filepath.Join(h.dir, c.Dir), filepath.Join(NodeDir, c.Dir)
	if c.client != nil {
		p.client, c.client.Process = c.client, p
		p.port.IsClient = true

		// A client is replaced after each timeout, so it starts quickly. It finds its files where a real one does.
		startDelay, stuckAfter = minLatency, clientStuckAfter
		realDir, seenDir = c.Dir, c.Dir
		inputs = append(temporaryInput(c.Dir), inputs...)
	}

	p.now += time.Duration(h.rng.Int64N(int64(startDelay)))
	p.prepare(0)
	p.port.TrackedDisk = h.disk != nil
	p.port.StuckAfter = int(stuckAfter / time.Second)
	p.port.YieldOneIn = yieldRates[h.rng.IntN(len(yieldRates))]
	p.port.MemoryMax = w.config.MemoryMiB << 20
	w.started++
	p.port.PID = abi.FirstPID + w.started
	p.port.BellBit = w.rarestBellBit()
	copy(p.port.Hostname[:], h.name)
	copy(p.port.Inputs[:], strings.Join(inputs, "\n"))

	p.breakpoint = c.Breakpoint
	if b := c.Breakpoint; b != nil && !b.reached {
		c.Args = slices.Concat(b.Launcher, []string{path}, c.Args)
		path = c.Args[0]
	}

	var idle [2]int
	if err := unix.Pipe2(idle[:], unix.O_CLOEXEC); err != nil {
		return nil, errors.Join(err, unix.Munmap(p.memory))
	}
	defer unix.Close(idle[1])
	p.idleFD = idle[0]
	const closed = ^uintptr(0) // the runtime opens /dev/null in its place
	p.pid, err = syscall.ForkExec(path, c.Args, &syscall.ProcAttr{
		Dir: realDir, Env: h.environment(c.Env, seenDir), Sys: &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL},
		Files: []uintptr{
			closed, closed, closed, abi.BellFD: uintptr(w.bell.fd), abi.IdleFD: uintptr(idle[1]),
			abi.PortFD: uintptr(portFD), abi.WorldFD: w.root.Fd(), abi.HostFD: parent.Fd(),
		},
	})
	if err != nil {
		p.release()
		return nil, err
	}
	return p, nil
}

// environment completes a process's environment. Of two values for one variable, a Go program sees the first.
func (h *Host) environment(env []string, dir string) []string {
	seed := fmt.Sprintf("%s=%020d", abi.SeedVariable, h.rng.Uint64())
	defaults := []string{"TZ=UTC", "PWD=" + dir, "HOME=" + homeDir, "TMPDIR=/tmp"}
	return slices.Concat([]string{seed}, env, defaults)
}

// verify refuses a program that was built without the overlay. It would run for real, and reach real sockets.
func (w *World) verify(path string) error {
	if w.verified[path] {
		return nil
	}
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return err
	}
	for _, setting := range info.Settings {
		if setting.Key == "-tags" && slices.Contains(strings.Split(setting.Value, ","), abi.BuildTag) {
			w.verified[path] = true
			return nil
		}
	}
	return ErrNoOverlay
}

func (p *Process) release() {
	// Nothing can be done about a failure here.
	_, _ = unix.Close(p.idleFD), unix.Munmap(p.memory)
	p.port, p.memory, p.mail = nil, nil, nil
}

// Kill ends the process at once, even if it is paused. Done is closed when it returns.
func (p *Process) Kill() {
	p.traceKill()
	if !p.exited {
		_ = unix.Kill(p.pid, unix.SIGKILL) // it is our child and has not been reaped, so this cannot fail
		p.reap()
	}
	p.announceExit()
}

// reap collects a process that has ended, and closes its sockets.
func (p *Process) reap() {
	w := p.host.world
	var status unix.WaitStatus
	for {
		if _, err := unix.Wait4(p.pid, &status, 0, nil); err != unix.EINTR {
			break
		}
	}
	switch {
	case status.Signaled():
		p.exitErr = &ExitError{Code: -1, Signal: status.Signal()}
	case status.ExitStatus() != 0:
		p.exitErr = &ExitError{Code: status.ExitStatus()}
	}
	p.exited, p.now = true, max(p.now, w.now)
	p.syscalls = p.port.Syscalls
	p.release()
	w.processes = slices.DeleteFunc(w.processes, func(other *Process) bool { return other == p })
	for s := range p.sockets.All {
		s.close(p.now)
	}
	if len(p.host.unending) > 0 {
		p.host.endLine(p.now)
	}
}

func (p *Process) announceExit() {
	select {
	case <-p.done:
	default:
		p.host.world.driver.wakeBy(p.host.world.now)
		close(p.done)
	}
}

// Done returns a channel that is closed when the process has ended.
func (p *Process) Done() <-chan struct{} { return p.done }

// Err returns an *[ExitError] if the process has ended other than with status 0.
func (p *Process) Err() error { return p.exitErr }

// Syscalls returns the names of the system calls that the process made. It must have ended.
func (p *Process) Syscalls() []string {
	var names []string
	for number, made := range p.syscalls {
		if made {
			names = append(names, abi.SyscallNames[number])
		}
	}
	return names
}

// Pause stops the process. As with SIGSTOP, its clock goes on, and its host still accepts connections and data.
func (p *Process) Pause() { p.paused = true }

// Resume ends a pause.
func (p *Process) Resume() { p.paused = false }

// Paused reports whether the process lives and is paused.
func (p *Process) Paused() bool { return p.paused && !p.exited }

// Signal sends a signal. It has its usual effect, unless the program has asked package os/signal for it.
func (p *Process) Signal(sig syscall.Signal) {
	switch sig {
	case syscall.SIGKILL:
		p.Kill()
	case syscall.SIGSTOP, syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU:
		p.Pause()
	case syscall.SIGCONT:
		p.Resume()
	default:
		p.send(abi.Message{Op: abi.Signal, Args: [3]int64{int64(sig)}})
	}
}

// signalOther sends a signal from p to another process of its host. The signal 0 only tests whether that lives.
func (p *Process) signalOther(pid int, sig syscall.Signal) syscall.Errno {
	w := p.host.world
	for _, other := range w.processes {
		if other.host != p.host || other.port.PID != pid {
			continue
		}
		if sig != 0 {
			w.at(p.now, func() {
				w.runRound() // the other process may be in it
				other.Signal(sig)
			})
		}
		return 0
	}
	return syscall.ESRCH
}

// A stall ends in thawSteps steps, in each of which about half of the frozen goroutines go on.
const (
	thawSteps    = 10
	thawInterval = 4 * time.Millisecond
)

// Stall freezes single goroutines, as a starved thread or a page fault would: whenever a goroutine is about to run, it
// freezes with a chance of one in oneIn. Stall(0) thaws them one by one within 40 ms.
func (p *Process) Stall(oneIn int) {
	switch {
	case oneIn > 0:
		p.stalled = true
		p.sendStall(oneIn)
	case p.stalled:
		p.stalled = false
		p.thaw(thawSteps)
	}
}

// StallAtLocks chooses one in oneIn of the program's functions. A goroutine freezes before it takes a lock in one of
// them, until Stall(0).
func (p *Process) StallAtLocks(oneIn int) {
	p.stalled = true
	p.send(abi.Message{Op: abi.Stall, Args: [3]int64{0, int64(oneIn)}})
}

// thaw lets the frozen goroutines go, of which half freeze again unless this is the last step.
func (p *Process) thaw(stepsLeft int) {
	switch w := p.host.world; {
	case p.stalled: // a new stall has begun
	case stepsLeft == 0:
		p.sendStall(0)
	default:
		p.sendStall(2)
		w.at(w.now+thawInterval, func() { p.thaw(stepsLeft - 1) })
	}
}

func (p *Process) sendStall(oneIn int) {
	p.send(abi.Message{Op: abi.Stall, Args: [3]int64{int64(oneIn)}})
}

// Stalled returns the number of frozen goroutines.
func (p *Process) Stalled() int {
	if !p.dump(0) {
		return 0
	}
	return int(p.dumped.Args[1])
}

// Stacks returns the stacks of all goroutines, or "" if the process has ended. No goroutine runs meanwhile.
func (p *Process) Stacks() string {
	if !p.dump(len(p.port.Stacks)) {
		return ""
	}
	return string(p.port.Stacks[:p.dumped.Args[0]])
}

func (p *Process) dump(bytes int) (ok bool) {
	if !p.exited {
		p.port.Horizon = 0
		p.port.In.Put(abi.Message{Op: abi.Dump, Args: [3]int64{int64(bytes)}}, nil)
		p.handOver()
		p.await()
	}
	return !p.exited
}
