package sim

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"senkei/harness/systems/reference"
	"senkei/history"
	"senkei/internal/sim/invariants"
	"senkei/internal/sim/steps"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/storage/memory"
)

// This file connects the reference node to the simulator. It implements the interfaces of program.go on top of package
// replica, and passes each step to the checks in packages invariants and steps.
//
// Each incarnation's seed is drawn from the run's seed. Saved failures depend on that draw; see random.go.

// referenceProgram is the program that runs Senkei's own node. Its invariants.Checker checks every step of every server.
type referenceProgram struct {
	w        *World
	checker  *invariants.Checker
	founding raft.Configuration

	latestLedTerm uint64 // the highest term that has had a leader; kept only with read leases
}

func newReferenceProgram(w *World) *referenceProgram {
	founders := make([]raft.Server, 0, len(w.opts.Nodes))
	for _, node := range w.opts.Nodes {
		founders = append(founders, raft.Server{ID: raft.ID(node)})
	}
	founding := raft.NewConfiguration(founders...)
	return &referenceProgram{
		w: w, checker: invariants.New(founding, w.opts.Replica.SnapshotMargin, w.opts.Replica.Bounds),
		founding: founding,
	}
}

func (p *referenceProgram) newStorage() diskStorage {
	return &referenceStorage{Store: memory.New(), groupBytes: p.w.opts.Replica.Bounds.WithDefaults().GroupBytes}
}

func (p *referenceProgram) bootstrap(s *server) error {
	return referenceStorageOf(s).Bootstrap(replica.Founding(p.founding))
}

func (p *referenceProgram) start(s *server, now time.Duration) (incarnation, error) {
	w, disk := p.w, referenceStorageOf(s)
	found, err := disk.Load()
	if err != nil {
		w.trace.recordMoment(w.now, s, "note", fmt.Sprintf("refuses to start: %v", err))
		return nil, fmt.Errorf("on its disk, %w", errors.Unwrap(err)) // err calls the simulated disk "memory"
	}
	cfg := w.opts.Replica
	cfg.ID = s.id
	cfg.Seed = draw(w.seed, drawReplica, uint64(s.number), uint64(s.epoch+1), 0)
	cfg.Marks = w.opts.Marks
	r, err := replica.New(cfg, found, now)
	if err != nil {
		return nil, err
	}
	s.status, s.timers = r.Status(), livenessTimers{clockAtTick: now, maxClock: now, maxClockAtTick: now}
	p.checker.Started(s.id, found, disk)
	return &referenceIncarnation{
		program: p, server: s, replica: r, checker: steps.New(cfg, found, r, &s.status, now),
		view: replica.View{Vote: found.Hard.Vote},
	}, nil
}

func (p *referenceProgram) violation() *Finding {
	v := p.checker.Broken()
	if v == nil {
		return nil
	}
	return &Finding{Class: classOf(v), Server: v.Server, Text: v.Text}
}

func (p *referenceProgram) checkLiveness(s *server) {
	p.w.checkLiveness(s)
	p.w.checkAvailability()
}

// recoveredState returns the state that would survive a restart.
func (p *referenceProgram) recoveredState(s *server) (replica.Status, replica.Inside) {
	found, err := referenceStorageOf(s).Load()
	if err != nil {
		return replica.Status{ID: s.id}, replica.Inside{} // the disk is corrupt
	}
	last := found.Base.Index + uint64(len(found.Entries))
	return replica.Status{
		ID: s.id, Term: found.Hard.Term, Applied: found.State.Applied, Commit: found.State.Applied,
		FirstIndex: found.Base.Index + 1, LastIndex: last,
	}, replica.Inside{Vote: found.Hard.Vote, Stable: last, Entries: found.Entries}
}

// referenceIncarnation is a server that runs Senkei's own Raft implementation, from one start to the next crash. A
// restart creates a new referenceIncarnation.
type referenceIncarnation struct {
	program       *referenceProgram
	server        *server
	replica       *replica.Replica
	checker       *steps.Checker
	inputs        []replica.Input // inputs of the current step
	checkerInputs []steps.Input   // the same inputs, in the form that package steps takes
	effects       []replica.Effect
	view          replica.View
}

// step runs the node on a batch of inputs, and checks the step against the rules. It does not carry out the
// step's effects, such as sends and writes, because the checks must see them first. It saves them for
// applyEffects.
func (r *referenceIncarnation) step(now time.Duration, inputs []input) {
	w, s := r.program.w, r.server
	for i := range inputs {
		in := &inputs[i]
		_, invalid := in.request.(malformedRequest)
		r.inputs = append(r.inputs, toReplicaInput(in))
		r.checkerInputs = append(r.checkerInputs, steps.Input{
			Input: r.inputs[i], Message: in.message, Errand: in.rpc, Malformed: invalid,
		})
	}
	if w.isChecking() {
		s.timers.recordInputs(now, w.opts.Replica.HeartbeatInterval, r.inputs)
	}
	commit, last := s.status.Commit, s.status.LastIndex
	leader, term := s.status.Leader, s.status.Term
	hard := raft.HardState{Term: term, Vote: r.view.Vote}
	r.effects = r.replica.Step(now, r.inputs...)
	s.status = r.replica.Status()
	if s.status.Leader != leader || s.status.Term != term {
		s.leaderChangedAt = w.now
	}
	if s.status.Commit != commit || s.status.LastIndex != last {
		s.progressedAt = w.now
	}
	r.replica.Look(&r.view)
	r.program.checker.Stepped(s.id, r.effects, s.status, r.view.Entries)
	r.checkStep(now)
	if w.isChecking() && w.opts.Replica.Lease > 0 {
		r.checkReadLease(now, inputs, hard)
	}
	r.inputs, r.checkerInputs = r.inputs[:0], r.checkerInputs[:0]
}

// checkStep records a warning if the server's latest step broke one of the minor rules, after which checking can
// go on. There are two kinds:
//   - The server did something unsafe that has caused no damage so far, such as voting for a candidate with a
//     stale log.
//   - The server broke a design rule, that is, it did not act exactly as Senkei's Raft implementation is meant to.
//
// Violations that stop the checks are handled by World.collectFinding instead.
func (r *referenceIncarnation) checkStep(now time.Duration) {
	w, checker := r.program.w, r.program.checker
	if !w.isChecking() || checker.Broken() != nil {
		return
	}
	if v := checker.Slight(); v != nil && w.warning == nil {
		w.warn(classOf(v), v.Server, v.Text)
	}
	if w.difference != nil || !w.opts.Rules.Selects(Design) {
		return
	}
	if v := checker.Difference(); v != nil {
		w.warn(classOf(v), v.Server, v.Text)
	} else if b := r.checker.Stepped(now, r.checkerInputs, r.effects, &r.server.status); b != nil {
		w.warn(b.Rule, r.server.id, b.Text)
	}
}

func classOf(v *invariants.Violation) string { return v.Invariant + " " + v.Name }

// toReplicaInput converts an input to a replica.Input.
func toReplicaInput(in *input) replica.Input {
	switch in.kind {
	case inputTick:
		return replica.Tick{}
	case inputPacket:
		return replica.Received{From: in.from.id, Data: in.data}
	case inputDurable:
		return replica.Persisted{Token: in.number}
	case inputTimeOut:
		return replica.TimeOut{}
	}
	if m, is := in.request.(malformedRequest); is {
		return replica.Request(m)
	}
	return in.request.(replica.Input)
}

// malformedRequest is a request that breaks a limit on purpose.
type malformedRequest replica.Request

func (r *referenceIncarnation) applyEffects() {
	r.program.w.trace.recordNotes(r.program.w.now, r.server, r.effects)
	for _, e := range r.effects {
		r.applyEffect(e)
	}
}

func (r *referenceIncarnation) applyEffect(e replica.Effect) {
	w, s := r.program.w, r.server
	switch e := e.(type) {
	case replica.Send:
		if to := w.byID[e.To]; to != nil {
			w.network.send(s, to, packet{
				data: e.Data, message: e.Message, rpc: e.Errand,
			}, func() (kind, text string) { return replica.Describe(e) })
		}
	case replica.Persist, replica.Stage, replica.Compact, replica.Apply:
		if a, is := e.(replica.Apply); is && w.isChecking() {
			r.program.trackLeases(s, &a.Change)
		}
		if chunk, staged := e.(replica.Stage); staged {
			w.recordChunk(s, &chunk)
		}
		s.disk.queue = append(s.disk.queue, e)
	case replica.Reply:
		w.reply(s, e.ID, reply{err: e.Err, result: e.Result})
	case replica.Note:
	default:
		panic(fmt.Sprintf("sim: effect %T", e))
	}
}

func (r *referenceIncarnation) internalState() replica.Inside { return r.replica.Inside() }

func (r *referenceIncarnation) end() { r.program.checker.Stopped(r.server.id) }

// referenceRequest is a request to Senkei's own Raft implementation. It comes from one of the workload's
// clients, from an extra client that sends random requests (see Visitors), or from an administrator.
type referenceRequest struct {
	program   *referenceProgram
	step      reference.Step
	request   replica.Request
	floor     uint64 // highest index acknowledged to any client when the operation began
	process   history.Process
	malformed bool
}

func (p *referenceProgram) firstRequest(process history.Process, in history.Input) (clientRequest, error) {
	q := &referenceRequest{program: p, floor: p.checker.Floor(), process: process}
	step, err := reference.Begin(cmp.Or(p.w.opts.Object, history.OnRegister), in)
	if err != nil {
		return nil, err
	}
	q.step = step
	return q, nil
}

// begin builds the replica.Request from the command, query or watch in request.step. If clients use sessions, a
// write gets the client's next sequence number.
func (request *referenceRequest) begin() {
	request.request = replica.Request{Forward: true, Command: request.step.Command}
	cfg := request.program.w.opts.Clients
	switch {
	case request.step.Query != nil:
		request.request.Read = &replica.Read{Query: *request.step.Query}
		if cfg.LeaseReads {
			request.request.Read.Consistency = replica.Lease
		}
	case request.step.Watch != nil:
		request.request.Watch = request.step.Watch
	case cfg.Sessions:
		of := request.program.w.sessions[request.process]
		of.seq++
		request.request.Command.Client, request.request.Command.Seq = fmt.Sprintf("p%d", request.process), of.seq
	}
	switch r := &request.request; { // the workload may supply an invalid key or value
	case r.Read != nil:
		request.malformed = r.Read.Query.Validate() != nil
	case r.Watch != nil:
		request.malformed = r.Watch.Query.Validate() != nil
	default:
		request.malformed = r.Command.Validate() != nil
	}
}

func (request *referenceRequest) build(s *server, id uint64) any {
	r := request.request
	r.ID = id
	if request.malformed {
		return malformedRequest(r)
	}
	request.program.checker.Requested(s.id, r, request.floor)
	return r
}

func (request *referenceRequest) isRetrySafe() bool {
	return request.step.Query != nil || request.step.Watch != nil || request.program.w.opts.Clients.Sessions
}

func (request *referenceRequest) after(r reply) (clientRequest, history.Output, error) {
	next, out, err := request.step.After(r.result)
	if next == nil {
		return nil, out, err
	}
	return &referenceRequest{program: request.program, step: *next, floor: request.floor, process: request.process}, out, err
}

func (request *referenceRequest) failure(err error, definite bool) error {
	if cfg := request.program.w.opts.Clients; definite && request.request.Command.Seq > 0 && !cfg.SkipNumbers {
		request.program.w.sessions[request.process].seq-- // the write had no effect, so reuse its number
	}
	return request.step.Failure(err, definite)
}
