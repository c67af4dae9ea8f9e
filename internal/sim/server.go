package sim

import (
	"cmp"
	"fmt"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file runs the simulated servers. It uses four terms:
//   - A slot is a node name, such as n3, which clients and faults refer to.
//   - A server occupies a slot. It has a Raft ID, a disk and a clock.
//   - An incarnation is one run of a server's code, from a start to the next crash.
//   - A step is one call of that code, on all the inputs that have queued up since the previous step.
//
// Saved failures must replay exactly, and they depend on the random draws in this file; see random.go.

// inboxMax bounds a server's inbox, as limits.ReceivedFramesMax does for a real server.
const inboxMax = 4096

// A slot is a named position in the cluster, such as n3. Clients and faults refer to a node by this name. One
// server occupies the slot at a time, and World.Replace swaps that server for a new one.
type slot struct {
	number     int
	node       history.NodeID
	server     *server
	clientLoss cluster.ClientLoss // client traffic that is dropped
	// touchedAt is when the node was last disturbed, for example by the start or end of a fault. The liveness
	// checks give the node a chance to recover, by ignoring everything before this time.
	//
	// World.forEachServer updates touchedAt for every node that it visits, because faults are injected through it.
	// Note that some read-only calls, such as World.ReadClock and World.Answers, use it too, and so also count as
	// a disturbance.
	touchedAt time.Duration
	// endCrash is called on restart, to report that the node is back up. It is nil until the node crashes
	// during a write, or by its own fault.
	endCrash func()
}

// server is one member of the cluster. It persists across restarts.
type server struct {
	number        int // index in World.servers
	id            raft.ID
	slot          *slot
	disk          *disk
	clock         clock
	links         []*link        // to other servers, by number
	savedMessages []savedMessage // old messages kept for replay
	epoch         int            // incarnation counter, incremented on every start and crash

	process    incarnation    // nil while it is down
	status     replica.Status // after its latest step
	paused     bool
	flooded    *server // the peer to which it has sent too many messages, or nil; see baseFloodLimit
	wiped      bool    // permanently destroyed, with its disk
	cpuPercent int     // CPU limit in percent; 0 means no limit

	inbox         []input
	spare         []input // the previous inbox, kept for reuse
	stepScheduled bool    // a step is already scheduled
	busyUntil     time.Duration
	steps         uint64
	workDraws     uint64 // cached drawPrefix for the step durations

	timers          livenessTimers
	leaderChangedAt time.Duration          // when its leader or term last changed
	progressedAt    time.Duration          // when it last advanced its log or snapshot, or was up to date
	transfer        snapshotTransfer       // the snapshot that it is receiving
	lastID          uint64                 // ID of the latest request in this incarnation
	waiting         map[uint64]func(reply) // reply callbacks, by request ID

	leaseGrant leaseGrant // survives restarts
}

// start starts a new incarnation of s from its disk.
func (w *World) start(s *server) error {
	code, err := w.program.start(s, s.clock.at(w.now))
	if err != nil {
		return err
	}
	s.epoch++
	s.process = code
	if s.slot.endCrash != nil {
		s.slot.endCrash()
	}
	s.inbox = s.inbox[:0]
	s.stepScheduled = false
	s.busyUntil = w.now
	s.lastID, s.waiting = 0, map[uint64]func(reply){}
	w.trace.recordMoment(w.now, s, "restart", "starts")
	d := rng(draw(w.seed, drawTick, uint64(s.number), uint64(s.epoch), 0))
	w.queue.push(w.now+d.between(0, w.opts.Tick), event{kind: onTick, server: s, epoch: s.epoch})
	w.network.replayTo(s)
	return nil
}

// crash stops s. If power is true, the crash is a power cut, and unsynced writes may be lost. Open requests
// fail with an unknown outcome.
func (w *World) crash(s *server, power bool) {
	if s.process == nil {
		if power {
			s.disk.crash(true)
		}
		return
	}
	s.epoch++
	code := s.process
	s.process, s.paused = nil, false
	s.disk.crash(power)
	code.end()
	ended := s.waiting
	s.waiting = nil
	for id := uint64(1); id <= s.lastID; id++ {
		if then, open := ended[id]; open {
			then(reply{err: &replica.Error{Code: codeReset}})
		}
	}
}

// tick schedules the server's next tick. It also delivers the current tick, unless s is paused.
func (w *World) tick(s *server) {
	w.queue.push(w.now+s.clock.trueDuration(w.opts.Tick), event{kind: onTick, server: s, epoch: s.epoch})
	if s.paused {
		return
	}
	if w.isChecking() {
		w.program.checkLiveness(s)
	}
	w.enqueueInput(s, input{kind: inputTick})
}

// enqueueInput adds an input to the inbox of s. The server processes its whole inbox once it is idle.
func (w *World) enqueueInput(s *server, in input) {
	s.inbox = append(s.inbox, in)
	w.wake(s)
}

// wake schedules a step of s for the moment at which s becomes idle. It does nothing if s has no input, is paused, or
// already has a step scheduled.
func (w *World) wake(s *server) {
	if s.stepScheduled || s.paused || len(s.inbox) == 0 {
		return
	}
	s.stepScheduled = true
	if s.busyUntil > w.now {
		w.queue.push(s.busyUntil, event{kind: onWake, server: s, epoch: s.epoch})
		return
	}
	w.ready = append(w.ready, s)
}

// stepReady runs a step on every idle server that has input. The event loop calls it after each event.
//
// One event can give a server several inputs. Waiting until the event is over lets the server handle all of
// them in a single step.
func (w *World) stepReady() {
	for i := 0; i < len(w.ready); i++ { // a step may make others ready
		if s := w.ready[i]; s.process != nil && s.stepScheduled {
			w.step(s)
			w.collectFinding()
		}
	}
	w.ready = w.ready[:0]
}

// step runs the server's code on its inbox and carries out the effects.
func (w *World) step(s *server) {
	s.stepScheduled = false
	if s.paused {
		return
	}
	inputs := s.inbox
	s.inbox, s.spare = s.spare[:0], inputs
	w.current = s
	code := s.process
	role, term, commit := s.status.Role, s.status.Term, s.status.Commit
	code.step(s.clock.at(w.now), inputs)
	w.current = nil
	w.trace.recordStep(w.now, s, role, commit)
	if s.status.Role == raft.Leader && s.status.Term > w.term {
		w.term = s.status.Term
		if w.opts.Elected != nil {
			w.opts.Elected(s.slot.node, s.status.Term)
		}
	}
	if s.status.Role != role || s.status.Term != term {
		w.network.replayTo(s)
	}
	s.steps++
	if w.opts.WorkMax > 0 {
		d := rng(mix(s.workDraws, s.steps))
		s.busyUntil = w.now + d.between(0, w.opts.WorkMax)*100/time.Duration(cmp.Or(s.cpuPercent, 100))
	}
	life := s.epoch
	code.applyEffects()
	if to := s.flooded; to != nil {
		s.flooded = nil
		w.crashWithFinding(s, "flood", fmt.Sprintf("%s sent %s more than %d messages in one second",
			s.id, to.id, w.network.floodLimit), "floods the network")
	}
	if s.epoch == life {
		s.disk.startWrites()
	}
}

// deliverRequest puts the request q in the inbox of s, which must be running. The callback "then" will
// receive the reply.
func (w *World) deliverRequest(s *server, q clientRequest, then func(reply)) {
	s.lastID++
	s.waiting[s.lastID] = then
	w.enqueueInput(s, input{kind: inputRequest, request: q.build(s, s.lastID)})
}

// reply passes r to the callback that is waiting for the request with this ID. It records a violation if s
// has already answered that request, or never received it.
func (w *World) reply(s *server, id uint64, r reply) {
	then, open := s.waiting[id]
	if !open {
		text := fmt.Sprintf("a second reply to request %d", id)
		if id == 0 || id > s.lastID {
			text = fmt.Sprintf("a reply to request %d, which it has not got since it began", id)
		}
		w.fail("one reply a request", s.id, text)
		return
	}
	delete(s.waiting, id)
	then(r)
}
