//go:build linux && !portable

package world

import (
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"senkei/harness/cluster"
	"senkei/harness/cluster/faultfs"
	"senkei/internal/gosim/abi"
	"senkei/internal/gosim/trace"
)

// This file carries out Config.Probe: it counts the steps, branches the run, and records the trace.

// messageBytesMax is how much of a client program's message a trace keeps.
const messageBytesMax = 1024

// processTrace is the tracing state of one process.
type processTrace struct {
	stacks  map[int64]int // indexes of trace.Trace.Stacks, by the process's hashes
	caller  trace.Event   // the latest event of a goroutine
	frozen  []int64       // the goroutines that a stall holds
	profile processProfile

	isStepKept bool          // the current turn overlaps a window, so that the trace keeps all its events
	isProfiled bool          // the profile covers the current turn
	lastMark   time.Duration // only for the driver: when the trace last recorded its turn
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

	for _, events := range []*[]trace.Event{&t.Events, &t.Waits, &t.Holds} {
		*events = slices.Clone(*events)
		for i := range *events {
			(*events)[i].At -= w.began
		}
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
	isMarkDue := w.isProfiled(w.now) && w.now-w.driver.trace.lastMark >= markInterval
	if isMarkDue || w.isWatched(w.now, w.now) {
		w.driver.trace.lastMark = w.now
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
	isDriver := w.driver == nil || p == w.driver // it is the first process
	traced := probe.Trace && !isDriver
	p.trace.isStepKept = traced && w.isWatched(p.now, max(p.now, horizon))
	p.trace.isProfiled = traced && w.isProfiled(p.now)

	p.port.Course = abi.Course{
		Step: w.trace.Steps, BranchAfter: probe.BranchAfter, Salt: probe.Salt,
		Trace: traced, TraceSteps: p.trace.isStepKept || p.trace.isProfiled,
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

// traceKill records that the process is about to be killed.
func (p *Process) traceKill() {
	w := p.host.world
	if p.exited || !w.config.Probe.Trace {
		return
	}

	e := p.newEvent(trace.Kill)
	e.At = w.now
	w.record(e)
	if w.isProfiled(w.now) {
		p.closeProfile()
	}
}

// traceExit records that the process has ended by itself.
func (p *Process) traceExit() {
	e := p.newEvent(trace.Exit)
	e.Goroutine, e.Stack = p.trace.caller.Goroutine, p.trace.caller.Stack
	p.host.world.record(e)
}

// handleTrace handles a message that a process sends only for a trace.
func (p *Process) handleTrace(m abi.Message, data []byte) {
	switch m.Op {
	case abi.ChangesFile:
		p.traceFile(m, data)
	case abi.OpensFile:
		p.traceOpen(data)
	case abi.Locked:
		p.noteLocked(m.Args[0], m.Args[1])
	case abi.Unlocks:
		p.noteUnlock(m.Args[0], m.Args[1])
	default:
		p.traceGoroutine(m, data)
	}
}

var goroutineEvents = map[abi.Op]trace.Kind{
	abi.Resumes: trace.Resume, abi.Passes: trace.Pass, abi.Locks: trace.Pass, abi.Stops: trace.Stop, abi.Freezes: trace.Freeze,
}

func (p *Process) traceGoroutine(m abi.Message, traceback []byte) {
	w := p.host.world
	hash := m.Args[1]
	if p.trace.stacks[hash] == 0 {
		p.trace.stacks[hash] = len(w.trace.Stacks)
		w.trace.Stacks = append(w.trace.Stacks, string(traceback))
	}

	e := p.newEvent(goroutineEvents[m.Op])
	e.Step, e.Goroutine, e.Stack = w.trace.Steps, m.Args[0], p.trace.stacks[hash]
	if m.Op == abi.Locks {
		e.Lock = m.Args[2]
	}
	p.trace.caller = e

	if p.trace.isProfiled {
		p.addToProfile(e)
	}

	// Outside the windows, the trace keeps only the two ends of a stall.
	isKept := p.trace.isStepKept
	if frozen := slices.Index(p.trace.frozen, e.Goroutine); frozen >= 0 && m.Op == abi.Resumes {
		p.trace.frozen = slices.Delete(p.trace.frozen, frozen, frozen+1)
		isKept = true
	} else if frozen < 0 && m.Op == abi.Freezes {
		p.trace.frozen = append(p.trace.frozen, e.Goroutine)
	}
	if m.Op == abi.Freezes || isKept && m.Op != abi.Calls {
		w.record(e)
	}
}

// traceOpen records that the process opens a file of its host for reading.
func (p *Process) traceOpen(path []byte) {
	real := p.resolve(strings.TrimSuffix(string(path), "\x00"))
	if real == "" {
		return
	}

	// The host's home and temporary directories are next to its data. All else is the machine's.
	e := p.trace.caller
	e.Kind, e.Path = trace.Open, p.host.relative(real)
	if !strings.HasPrefix(e.Path, "../..") {
		p.host.world.record(e)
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

// traceSend records that a node or a client program writes to a connection, or sends a UDP datagram.
func (p *Process) traceSend(s *socket, to netip.AddrPort, data []byte) {
	w := p.host.world
	if !p.trace.isStepKept || to == nameServer {
		return
	}
	peer := p.host.hostOf(s.protocol, to)
	if peer == nil {
		return
	}

	e := p.trace.caller
	e.Kind, e.Peer = trace.Send, peer.name
	if p.host == w.Client() {
		e.Data = slices.Clone(data[:min(len(data), messageBytesMax)])
	}
	w.record(e)
}
