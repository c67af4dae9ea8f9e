package sim

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cespare/xxhash/v2"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/machine"
	"senkei/node/marks"
	"senkei/node/raft"
	"senkei/node/replica"
)

// Options describe a simulated cluster.
type Options struct {
	Seed  uint64
	Nodes []history.NodeID
	// The Node function builds the user's node whenever a server starts. Leave it nil to run the reference
	// node.
	Node machine.New
	// If Elect is set, a user's nodes must agree on one leader at the end of the run. Reference nodes must
	// always do so.
	Elect bool
	// Changes says that the run may add and remove members. A user's node must then list the members in its
	// status.
	Changes bool
	// Replica configures each reference node. The simulator overwrites the fields ID, Seed and Marks.
	Replica replica.Config
	Tick    time.Duration // interval between a server's ticks
	// WorkMax is the longest that a server stays busy after a step. Inputs that arrive meanwhile
	// are batched into the next step.
	WorkMax time.Duration
	Network Network
	Disk    Disk
	Clients Clients
	// Visitors configures extra clients that run alongside the workload. They send random requests, to reach
	// cases that ordinary workloads miss.
	Visitors Visitors
	// Object is the data type that clients store under every key. The default is a register.
	Object history.Object
	// Rates are the speeds of the nodes' clocks, indexed like Nodes, in parts per million of true
	// speed. Nodes without an entry run at true speed.
	Rates []int

	// If Blind is set, the checks that look inside the nodes are disabled. As with real nodes, a bug can then
	// be seen only from outside, for example in the clients' results or as a panic.
	Blind bool
	// The set of rule classes to check, such as safety or liveness. Zero means all classes. A panic or a
	// flood of messages is reported regardless of this setting.
	Rules RuleClass
	// Elected, if not nil, is called when a server becomes leader in a higher term than any earlier leader.
	Elected func(n history.NodeID, term uint64)
	// Fault is called when an unplanned fault begins, such as a crash caused by Disk.Fatal. It
	// returns the function to call when the fault ends. Fault may be nil.
	Fault func(kind, text string) (end func())
	// FaultOn, if not nil, is called in place of Fault, and is also told the fault's targets.
	FaultOn func(kind, text string, targets ...history.NodeID) (end func())
	Marks   *marks.Counts // coverage marks, summed over all servers; may be nil
	Trace   *Trace        // records every message; may be nil
}

// World is a simulated cluster. Except for Status, its methods must be called from one goroutine.
//
// [World.Await] drives the event loop. The loop pops the earliest event, advances virtual time to it, handles
// it, and then steps the servers that have received input.
//
// Every handled event goes into [World.Hash]. If you add or reorder events, saved failing runs no longer
// replay the same way.
type World struct {
	seed  uint64
	opts  Options
	now   time.Duration
	queue queue

	slots   []*slot
	servers []*server // every server ever created, including replaced ones
	byID    map[raft.ID]*server
	network *network
	program program
	trace   *Trace

	sessions      map[history.Process]*session
	completions   []cluster.Completion
	tasks         []*task         // unfinished actions
	task          *task           // the running task, if any
	adminRequests []*adminRequest // administrative requests; World.submit prunes answered ones

	availability availabilityState // state of the check that a healthy majority keeps committing
	leases       leases
	held         []event   // messages delayed by Hold
	ready        []*server // servers that must run a step before the next event
	term         uint64    // highest term that had a leader
	current      *server   // the server whose code is running, if any
	endFaults    []func()  // each reports the end of a fault; see beginLastingFault
	findings
	hash   uint64
	events int
}

// New bootstraps a cluster and starts its servers. It panics if a server cannot start.
func New(o Options) *World {
	w := &World{
		seed: o.Seed, opts: o, trace: o.Trace,
		byID: map[raft.ID]*server{}, sessions: map[history.Process]*session{},
	}
	w.network = newNetwork(w, o.Network, len(o.Nodes))
	if o.Node != nil {
		w.program = newUserProgram(w)
	} else {
		w.program = newReferenceProgram(w)
	}
	for i, node := range o.Nodes {
		st := &slot{number: i, node: node}
		w.slots = append(w.slots, st)
		w.addServerToSlot(st, raft.ID(node))
	}
	for _, s := range w.servers {
		if err := errors.Join(w.program.bootstrap(s), w.start(s)); err != nil {
			panic(fmt.Sprintf("sim: %v", err)) // the options are wrong
		}
	}
	w.leases.applied = 1 // entry 1 is the founding configuration
	w.startFuzzClients(o.Visitors)
	w.beginNoise()
	return w
}

// addServerToSlot creates a server with the given ID and a blank disk, but does not start it. The slot is a
// named position in the cluster, such as "n3", which the new server takes over from any earlier one.
func (w *World) addServerToSlot(st *slot, id raft.ID) *server {
	s := &server{number: len(w.servers), id: id, slot: st, clock: clock{rate: w.baseRate(st), setAt: w.now}}
	s.disk, s.workDraws = newDisk(w, s), drawPrefix(w.seed, drawWork, uint64(s.number), 0)
	st.server = s
	w.servers = append(w.servers, s)
	w.byID[id] = s
	return s
}

func (w *World) slot(n history.NodeID) *slot {
	for _, st := range w.slots {
		if st.node == n {
			return st
		}
	}
	return nil
}

// Nodes returns the nodes under test.
func (w *World) Nodes() []history.NodeID { return w.opts.Nodes }

// Now returns the virtual time since the start of the run.
func (w *World) Now() time.Duration { return w.now }

// Events returns the number of events processed so far.
func (w *World) Events() int { return w.events }

// Hash returns a fingerprint of the run so far. It covers every delivered message and every event, with their
// times. A failing run saves its hash in failure.json, so that "senkei replay" can tell whether the replay
// was exact.
func (w *World) Hash() uint64 { return w.hash }

// Call schedules the given function to run at the given virtual time. A time in the past means now.
func (w *World) Call(at time.Duration, do func()) {
	w.queue.push(max(at, w.now), event{kind: onCall, do: do})
}

// Await advances virtual time until an operation or an action completes, and returns that completion. It returns false
// if the given deadline is reached first, or if ctx ends.
func (w *World) Await(ctx context.Context, until time.Duration) (cluster.Completion, bool) {
	for len(w.completions) == 0 {
		if ctx.Err() != nil {
			return cluster.Completion{}, false
		}
		at, pending := w.queue.next()
		eventDue := pending && at <= until
		if len(w.ready) == 0 && !eventDue {
			w.now = max(w.now, until)
			return cluster.Completion{}, false
		}
		w.advance(until)
	}
	c := w.completions[0]
	w.completions = w.completions[1:]
	return c, true
}

// eventsPerPoll is the most events that Await processes between two checks of its context.
const eventsPerPoll = 1000

// advance runs the simulation for a short while. It first lets the servers handle any input that is already
// waiting, and then processes up to eventsPerPoll events. It stops early if the next event is later than "until",
// or once there is a result to hand to the harness, such as a finished client operation.
//
// If a server's code panics, advance crashes that server and records a finding.
func (w *World) advance(until time.Duration) {
	defer func() {
		if w.current == nil {
			return // let a panic in the simulator itself propagate
		}
		if r := recover(); r != nil {
			s := w.current
			w.current = nil
			text := fmt.Sprintf("%s panicked: %v", s.id, r)
			if failure, is := r.(machine.Failure); is {
				text = fmt.Sprintf("%s: %s", s.id, failure)
			}
			w.crashWithFinding(s, "panic", text, fmt.Sprintf("panics: %v", r))
		}
	}()
	w.stepReady()
	for range eventsPerPoll {
		at, pending := w.queue.next()
		if !pending || at > until || len(w.completions) > 0 {
			return
		}
		var e event
		w.now, e = w.queue.pop()
		w.events++
		w.handle(&e)
		w.stepReady()
	}
}

// handle runs one event. It ignores a tick, wake-up or disk event that an earlier incarnation of the server scheduled.
func (w *World) handle(e *event) {
	if e.kind == onPacket {
		w.network.deliver(e)
		return
	}
	if e.kind == onCancelled {
		return
	}
	if e.kind == onCall {
		w.digest(uint64(onCall), nil)
		e.do()
		return
	}
	if e.epoch != e.server.epoch {
		return
	}
	w.digest(uint64(e.kind)<<32|uint64(e.server.number), nil)
	switch e.kind {
	case onTick:
		w.tick(e.server)
	case onWake:
		w.ready = append(w.ready, e.server)
	case onDisk:
		e.server.disk.finishWrites()
	}
}

// digest mixes an event into the run's fingerprint (see World.Hash). The event is described by the current
// time, a tag and optional data.
func (w *World) digest(tag uint64, data []byte) {
	h := mix(w.hash, uint64(w.now))
	h = mix(h, tag)
	if data != nil {
		h = mix(h, xxhash.Sum64(data))
	}
	w.hash = h
}

func (w *World) complete(c cluster.Completion) {
	w.digest(uint64(c.Process), []byte(c.Output.Value))
	w.completions = append(w.completions, c)
}
