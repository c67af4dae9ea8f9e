//go:build linux && !portable

package world

import (
	"cmp"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/faultfs"
	"senkei/internal/virtual/abi"
	"senkei/internal/virtual/trace"
)

// This file carries out Config.Probe: it counts the steps, branches the run, and records the trace.

// messageBytesMax is how much of a client's request, or of a reply, a trace keeps.
const messageBytesMax = 1024

// processTrace is the tracing state of one process.
type processTrace struct {
	stacks map[int64]int // indexes of trace.Trace.Stacks, by the process's hashes
	caller trace.Event   // the latest event of a goroutine
}

// flow is one direction of a connection.
type flow struct {
	receiver *Host
	from, to netip.AddrPort
}

// StartRunClock says at which time of the world the clock of the probe reads zero.
func (w *World) StartRunClock(at time.Duration) {
	w.began = at
	if w.config.Probe.BranchAt > 0 {
		w.branchAt = at + w.config.Probe.BranchAt
	}
}

// Trace returns the observations of Config.Probe.
func (w *World) Trace() trace.Trace {
	t := w.trace
	t.BranchedAt -= w.began
	t.Events = slices.Clone(t.Events)
	for i := range t.Events {
		t.Events[i].At -= w.began
	}
	return t
}

// AdmitFault notes that a fault is due, and reports whether it may begin.
func (w *World) AdmitFault() bool {
	w.record(trace.Event{Kind: trace.FaultDue, At: w.Now()})
	return w.salt() == 0
}

// salt returns the probe's salt once the run has branched, and 0 until then.
func (w *World) salt() uint64 {
	if w.trace.Steps <= w.config.Probe.BranchAfter {
		return 0
	}
	return w.config.Probe.Salt
}

// newRand returns a random stream that changes when the run branches.
func (w *World) newRand(seed1, seed2 uint64) *rand.Rand {
	return rand.New(saltedSource{w, rand.NewPCG(seed1, seed2)})
}

type saltedSource struct {
	world *World
	plain *rand.PCG
}

func (s saltedSource) Uint64() uint64 {
	if salt := s.world.salt(); salt != 0 {
		return rand.NewPCG(s.plain.Uint64(), salt).Uint64()
	}
	return s.plain.Uint64()
}

// reachStep notes that the given step has begun, at the time now or before.
func (w *World) reachStep(step uint64, now time.Duration) {
	if w.trace.Steps < w.config.Probe.BranchAfter {
		w.trace.BranchedAt = now
	}
	w.trace.Steps = max(w.trace.Steps, step)
}

// beginStep begins a step that no node's scheduler counts.
func (w *World) beginStep() { w.reachStep(w.trace.Steps+1, w.now) }

// beginDriverStep begins the step that is a turn of the driver.
func (w *World) beginDriverStep() {
	if w.branchAt > 0 && w.now > w.branchAt {
		w.config.Probe.BranchAfter = min(w.config.Probe.BranchAfter, w.trace.Steps)
	}

	w.beginStep()
	if w.isWatched(w.now, w.now) {
		w.record(trace.Event{Kind: trace.HarnessTurn, At: w.now})
	}
	if w.trace.Steps != w.config.Probe.SyncAt {
		return
	}
	for _, h := range w.hosts {
		for _, file := range w.config.Probe.Sync {
			if file.Node == h.name && h.disk != nil {
				call := faultfs.Call{Kind: cluster.CallSync, Path: filepath.Join(h.dir, file.Path)}
				_, _ = h.disk.Record(&call) // it may not exist
			}
		}
	}
}

// isWatched reports whether a period of the world overlaps a window of the probe.
func (w *World) isWatched(from, to time.Duration) bool {
	return slices.ContainsFunc(w.config.Probe.Windows, func(window trace.Window) bool {
		return from-w.began <= window.To && window.From <= to-w.began
	})
}

// publishCourse tells the process how to count, draw and trace in a turn that ends by horizon.
func (p *Process) publishCourse(horizon time.Duration) {
	w := p.host.world
	probe := &w.config.Probe
	traced := probe.Trace && p.host != w.Client()
	p.port.Course = abi.Course{
		Step: w.trace.Steps, BranchAfter: probe.BranchAfter, Salt: probe.Salt,
		Trace: traced, TraceSteps: traced && w.isWatched(p.now, max(p.now, horizon)),
	}
}

// record adds an event of the current step to the trace, if there is one.
func (w *World) record(e trace.Event) {
	switch {
	case !w.config.Probe.Trace:
	case len(w.trace.Events) == trace.EventsMax:
		w.trace.Truncated = true
	default:
		e.Step = w.trace.Steps
		w.trace.Events = append(w.trace.Events, e)
	}
}

func (p *Process) newEvent(kind trace.Kind) trace.Event {
	return trace.Event{Kind: kind, At: max(p.now, p.host.world.now), Node: p.host.name, Process: p.port.PID}
}

// traceKill records that the process is about to be killed, in a window with the stacks of all its goroutines.
func (p *Process) traceKill() {
	if p.exited {
		return
	}
	w := p.host.world
	e := p.newEvent(trace.Kill)
	e.At = w.now
	if w.isWatched(w.now, w.now) {
		stacks := p.Stacks()
		e.Stack = len(w.trace.Stacks)
		w.trace.Stacks = append(w.trace.Stacks, stacks)
	}
	w.record(e)
}

var goroutineEvents = map[abi.Op]trace.Kind{
	abi.Resumes: trace.Resume, abi.Passes: trace.Pass, abi.Stops: trace.Stop, abi.Freezes: trace.Freeze,
}

func (p *Process) traceGoroutine(m abi.Message, traceback []byte) {
	w := p.host.world
	hash := m.Args[1]
	if p.trace.stacks[hash] == 0 {
		p.trace.stacks[hash] = len(w.trace.Stacks)
		w.trace.Stacks = append(w.trace.Stacks, string(traceback))
	}
	e := p.newEvent(goroutineEvents[m.Op])
	e.Goroutine = m.Args[0]
	e.Stack = p.trace.stacks[hash]
	e.Waker = uint64(m.Args[2])
	p.trace.caller = e
	if m.Op != abi.Calls {
		w.record(e)
	}
}

var fileEvents = map[cluster.DiskCall]trace.Kind{
	cluster.CallCreate: trace.Create, cluster.CallWrite: trace.Write, cluster.CallSync: trace.BeginSync,
	cluster.CallTruncate: trace.Truncate, cluster.CallRename: trace.Rename, cluster.CallRemove: trace.Remove,
}

// traceFile records the call that an abi.ChangesFile announces.
func (p *Process) traceFile(m abi.Message, paths []byte) {
	m.Op = abi.Op(m.Ticket)
	c := p.describeOn(p.openFile(m.FD), m, paths)
	if c.Path == "" || c.Allocates {
		return
	}
	e := p.trace.caller
	e.Kind = fileEvents[c.Kind]
	if m.Op == abi.DiskSync {
		e.Kind = trace.EndSync
	}
	e.Path = p.host.relative(c.Path)
	switch e.Kind {
	case trace.Write:
		e.Size = c.Bytes
	case trace.Rename:
		e.NewPath = p.host.relative(c.NewPath)
		e.Size = sizeOf(c.NewPath)
	case trace.Truncate, trace.Remove:
		e.Size = max(0, sizeOf(c.Path)-c.Offset)
	}
	p.host.world.record(e)
}

// relative returns a real path as seen from the host's data directory.
func (h *Host) relative(path string) string {
	dir, err := filepath.EvalSymlinks(h.dir)
	if err != nil || strings.HasPrefix(path, filepath.Dir(h.dir)) {
		dir = h.dir
	}
	relative, _ := filepath.Rel(dir, path) // both are absolute
	return relative
}

// sizeOf returns the size of a regular file, or 0.
func sizeOf(path string) int64 {
	if info, err := os.Lstat(path); err == nil && info.Mode().IsRegular() {
		return info.Size()
	}
	return 0
}

// traceWrite records a write to a connection.
func (p *Process) traceWrite(s *socket, data []byte) {
	w := p.host.world
	if !w.isWatched(p.now, p.now) {
		return
	}
	data = data[:min(len(data), messageBytesMax)]
	switch peer := p.host.hostAt(s.remote.Addr()); {
	case peer == nil:
	case p == w.driver:
		w.record(trace.Event{Kind: trace.Request, At: p.now, Node: peer.name, Port: s.local.Port(), Data: slices.Clone(data)})
	case peer == w.Client():
		e := p.trace.caller
		e.Kind = trace.Reply
		e.Port = s.remote.Port()
		e.Data = slices.Clone(data)
		w.record(e)
	default:
		f := flow{peer, s.local, s.remote}
		w.unread[f] = cmp.Or(w.unread[f], w.trace.Steps)
	}
}

// traceRead records a read from a connection.
func (p *Process) traceRead(s *socket) {
	w := p.host.world
	if !w.isWatched(p.now, p.now) {
		return
	}
	if p == w.driver {
		w.record(trace.Event{Kind: trace.Receipt, At: p.now, Port: s.local.Port()})
	}
	f := flow{p.host, s.remote, s.local}
	if step := w.unread[f]; step != 0 {
		delete(w.unread, f)
		e := p.newEvent(trace.Relay)
		e.Goroutine = p.trace.caller.Goroutine
		e.Waker = step
		w.record(e)
	}
}
