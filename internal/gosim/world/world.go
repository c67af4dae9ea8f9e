//go:build linux && !portable

package world

import (
	"container/heap"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"syscall"
	"time"
	"unsafe"

	"github.com/cespare/xxhash/v2"

	"senkei/internal/gosim/abi"
	"senkei/internal/gosim/trace"
)

// ErrNoOverlay is the error of [New] in a program that package overlay did not build.
var ErrNoOverlay = errors.New("this program was not built for the simulation")

// Config describes a world.
type Config struct {
	Seed uint64
	// Date is the reading of all wall clocks when the world begins. The default is abi.Epoch.
	Date time.Time
	// Dir is an empty directory for the hosts' files. The caller removes it. A directory in memory, such as one under
	// /dev/shm, is fastest.
	Dir string
	// Inputs lists entries of the real temporary directories, such as /tmp/certs, that nodes can read. A host's own
	// temporary directories hide all others.
	Inputs []string
	// SharedLocalhost lets every host reach the ports of the others at 127.0.0.1; see shared_localhost.go.
	SharedLocalhost bool
	// StuckAfter is how much CPU time a node may use for a tenth of a virtual second, in whole seconds. The default
	// is ten.
	StuckAfter time.Duration
	// MemoryMiB is how much memory each process of a node may use, apart from mapped files. The default is 2048.
	MemoryMiB int64
	// Probe is an experiment on the run; see [World.Trace].
	Probe trace.Probe
}

// World is a set of hosts, the network between them, and the time.
type World struct {
	config Config
	root   *os.File   // Config.Dir
	seeds  *rand.Rand // for hosts and links, which draw from streams of their own

	coordinator abi.Coordinator // the overlay keeps it, so it must not be on a stack

	now       time.Duration // no process and no event is behind it
	events    eventQueue
	scheduled uint64 // counts events, to order those of one instant

	hosts     []*Host // the first is the client
	links     map[[2]*Host]*link
	driver    *Process
	processes []*Process // those that live, the driver first
	started   int        // counts all processes but the driver
	verified  map[string]bool
	round     round
	bell      bell
	affinity  affinity

	portOwners map[protocolPort]*Host // the host that bound each port last; nil without Config.SharedLocalhost

	lastInput   time.Duration // when the latest input reaches its client program
	clientSpins int           // counts the client programs that the watchdog has ended

	trace    trace.Trace   // its times are the world's, and its Steps is the current step
	began    time.Duration // see StartRunClock
	branchAt time.Duration // Probe.BranchAt on the world's clock; 0 until the run's clock has started

	digest *xxhash.Digest
	err    error
	failed chan struct{}
}

const never = time.Duration(abi.Never)

// New makes the calling program the driver of a new world. It seeds the program's scheduler and the calling goroutine,
// so it should come before other goroutines start. A program can drive only one world in its life.
func New(config Config) (*World, error) {
	if config.StuckAfter == 0 {
		config.StuckAfter = 10 * time.Second
	}
	if config.Date.IsZero() {
		config.Date = time.Unix(0, abi.Epoch)
	}
	if config.MemoryMiB == 0 {
		config.MemoryMiB = 2048
	}
	w := &World{
		config: config, seeds: rand.New(rand.NewPCG(config.Seed, 0)), links: map[[2]*Host]*link{},
		verified: map[string]bool{}, digest: xxhash.New(), failed: make(chan struct{}),
		trace: trace.Trace{Stacks: []string{""}}, round: round{end: never},
	}
	if config.SharedLocalhost {
		w.portOwners = map[protocolPort]*Host{}
	}

	var err error
	if w.root, err = os.Open(config.Dir); err != nil {
		return nil, err
	}
	if err := w.attach(); err != nil {
		return nil, errors.Join(err, w.bell.close(), w.root.Close())
	}
	return w, nil
}

func (w *World) attach() error {
	if err := writeSystemFiles(w.config.Dir); err != nil {
		return err
	}
	client, err := w.AddHost("client")
	if err != nil {
		return err
	}
	if w.bell, err = newBell(); err != nil {
		return err
	}
	if w.driver, err = newProcess(client, -1); err != nil {
		return err
	}
	w.processes = []*Process{w.driver}
	w.coordinator = abi.Coordinator{
		Port: w.driver.port, Exchange: w.coordinate, Seed: w.seeds.Uint64(), WorldFD: int(w.root.Fd()),
	}
	_, _, errno := syscall.RawSyscall(abi.AttachTrap, uintptr(unsafe.Pointer(&w.coordinator)), 0, 0)
	switch errno {
	case 0:
		disableAddressRandomization()
		return nil
	case syscall.EBUSY:
		return errors.New("this program already belongs to a world")
	}
	return ErrNoOverlay
}

// Close kills all nodes. The driver's clock stays virtual.
func (w *World) Close() error {
	for len(w.processes) > 1 {
		w.processes[1].Kill()
	}
	return errors.Join(w.bell.close(), w.root.Close())
}

// Now returns the virtual time since [New].
func (w *World) Now() time.Duration { return w.driver.now }

// Client returns the driver's host.
func (w *World) Client() *Host { return w.hosts[0] }

// Digest returns a hash of everything that has been sent so far, with its sender and its time.
func (w *World) Digest() string { return fmt.Sprintf("%016x", w.digest.Sum64()) }

func (w *World) addToDigest(p *Process, m abi.Message, data []byte) {
	var header [24]byte
	binary.LittleEndian.PutUint64(header[0:], uint64(m.At))
	binary.LittleEndian.PutUint32(header[8:], uint32(m.Op))
	binary.LittleEndian.PutUint32(header[12:], uint32(m.FD))
	binary.LittleEndian.PutUint32(header[16:], m.Bytes)
	copy(header[20:], p.host.ip.AsSlice())
	_, _ = w.digest.Write(header[:]) // never fails
	_, _ = w.digest.Write(data)
}

// Failed returns a channel that is closed when [World.Err] becomes non-nil.
func (w *World) Failed() <-chan struct{} { return w.failed }

// Err returns the first thing that the world could not simulate, usually as an *[Unsupported]. Whatever the nodes did
// after that says nothing about them.
func (w *World) Err() error { return w.err }

func (w *World) fail(err error) {
	if w.err == nil {
		w.err = err
		w.driver.wakeBy(w.now)
		close(w.failed)
	}
}

// coordinate is the driver's side of its own port. It returns when the driver has the turn again.
func (w *World) coordinate() {
	if called := w.driver.collect(); called {
		return
	}
	for {
		p := w.earliest()
		eventIsFirst := len(w.events) > 0 && w.events[0].at <= p.wake()
		due := p.wake()
		if eventIsFirst {
			due = w.events[0].at
		}
		if len(w.round.turns) > 0 && (due >= w.round.end || !eventIsFirst && !w.round.admits(p)) {
			w.runRound()
			continue
		}
		if due == never {
			panic("all goroutines of all simulated processes are asleep")
		}
		w.now = max(w.now, due)
		switch {
		case eventIsFirst:
			w.beginStep()
			heap.Pop(&w.events).(*event).do()
		case p == w.driver:
			w.beginDriverStep()
			p.prepare(0)
			return
		default:
			w.joinRound(p)
		}
	}
}

// earliest returns the process that is due first.
func (w *World) earliest() *Process {
	first := w.driver
	for _, p := range w.processes[1:] {
		if p.wake() < first.wake() {
			first = p
		}
	}
	return first
}

// runAhead is how far a node may get ahead of the rest of the world. It saves most hand-overs, which are the main cost
// of a simulation. Whatever arrives for the node meanwhile is late by less than this, as if the node had been busy, so
// no effect ever comes before its cause.
const runAhead = 5 * time.Millisecond

// horizon returns the time up to which p, which has joined the round, may fire its timers.
func (w *World) horizon(p *Process) time.Duration {
	next := min(w.earliest().wake(), w.round.end, w.now+time.Minute)
	if len(w.events) > 0 {
		next = min(next, w.events[0].at)
	}
	return min(next+runAhead, p.host.clock.nextStrobe(w.now))
}

// at schedules do. It runs while the driver coordinates.
func (w *World) at(t time.Duration, do func()) *event {
	w.scheduled++
	e := &event{at: t, order: w.scheduled, do: do}
	heap.Push(&w.events, e)
	return e
}

type event struct {
	at     time.Duration
	order  uint64
	do     func()
	stream *stream // set if the event delivers its segments
}

type eventQueue []*event

func (q eventQueue) Len() int      { return len(q) }
func (q eventQueue) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *eventQueue) Push(e any)   { *q = append(*q, e.(*event)) }

func (q eventQueue) Less(i, j int) bool {
	if q[i].at != q[j].at {
		return q[i].at < q[j].at
	}
	return q[i].order < q[j].order
}

func (q *eventQueue) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}
