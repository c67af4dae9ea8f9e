package sim

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/sim/rules"
	"senkei/machine"
	"senkei/node/raft"
	"senkei/node/replica"
)

// This file connects a user's node, which implements the interface of package machine, to the simulator. It implements
// the interfaces of program.go, and passes the node's reports to the checks in package rules.
//
// Each incarnation's seed is drawn from the run's seed. Saved failures depend on that draw; see random.go.

// userProgram is the program that runs a user's node. The simulator sees only the status that the node reports.
type userProgram struct {
	w       *World
	newNode machine.New
	members userMembers
	steps   int // events handled so far, by all nodes together
	checker *rules.Checker
	finding *Finding
	// needsDisk turns on the check that nodes save their term and vote. It is set once any node writes to its
	// disk or restarts. It starts off false because early exercises in Senkei's Raft course (docs/course) use
	// no disk.
	needsDisk bool
	maxIndex  uint64 // the highest index that a node has reported
}

func newUserProgram(w *World) *userProgram {
	return &userProgram{w: w, newNode: w.opts.Node, members: newUserMembers(w.opts.Nodes), checker: rules.New()}
}

func (p *userProgram) newStorage() diskStorage { return &userStorage{values: map[string][]byte{}} }

func (p *userProgram) bootstrap(*server) error { return nil }

func (p *userProgram) start(s *server, now time.Duration) (incarnation, error) {
	s.status = replica.Status{ID: s.id, Configuration: p.members.founding}
	p.checker.Started(string(s.id))
	p.needsDisk = p.needsDisk || s.epoch > 0
	return &userIncarnation{program: p, server: s, startParams: p.startParams(s, now)}, nil
}

// startParams returns the parameters that a user's node receives when s next starts.
func (p *userProgram) startParams(s *server, now time.Duration) machine.Start {
	begins := machine.Start{
		ID: string(s.id), Seed: draw(p.w.seed, drawReplica, uint64(s.number), uint64(s.epoch+1), 0), Now: now,
		Disk: s.disk.storage.(*userStorage).load(),
	}
	for _, n := range p.w.opts.Nodes {
		begins.Members = append(begins.Members, string(n))
	}
	return begins
}

func (p *userProgram) checkLiveness(*server) {}

func (p *userProgram) violation() *Finding { return p.finding }

// describeDivergence says how the given nodes disagree with the leader, or returns "" if they agree.
func (p *userProgram) describeDivergence(core []history.NodeID) string {
	// This function compares each node with the leader. If the run does not require the nodes to elect a leader,
	// that comparison makes no sense. Only the clients' final reads then show whether the cluster has recovered.
	if !p.w.opts.Elect {
		return ""
	}
	leader := p.w.currentLeader()
	if leader == nil || !slices.Contains(core, leader.slot.node) {
		return "no node says that it leads. A node that hears of no leader for a while must ask the others for their " +
			"votes (§5.2 of the Raft paper)"
	}
	want := leader.status
	if wrong := p.members.describeMismatch(leader); p.w.opts.Changes && wrong != "" {
		return wrong
	}
	for _, n := range core {
		s := p.w.slot(n).server.status
		if _, member := want.Configuration.Find(s.ID); !member {
			continue
		}
		switch {
		case s.Leader != leader.id:
			return fmt.Sprintf("%s leads term %d, but %s in term %d takes %q for the leader. "+
				"A leader must tell the others with its heartbeats (§5.2 of the Raft paper)",
				leader.id, want.Term, n, s.Term, s.Leader)
		case s.Commit < want.Commit:
			// Report only a follower that is behind the leader. It is legal for a follower to be ahead,
			// because a new leader's commit index can lag until it commits an entry of its own term (§5.4.2).
			return fmt.Sprintf("%s has committed up to entry %d, and the leader %s up to %d. A leader must send each "+
				"follower what it lacks, until all logs are the same (§5.3 of the Raft paper)",
				n, s.Commit, leader.id, want.Commit)
		}
	}
	return ""
}

func (p *userProgram) recoveredState(s *server) (replica.Status, replica.Inside) {
	return replica.Status{ID: s.id, Configuration: p.members.founding}, replica.Inside{}
}

// userIncarnation is one incarnation of a user's node.
type userIncarnation struct {
	program     *userProgram
	server      *server
	startParams machine.Start
	node        machine.Node     // created in the first step, where a panic is caught
	answers     []machine.Answer // outputs of the latest step
	vote        raft.ID
	hasMembers  bool // whether the node has reported its members
}

func (u *userIncarnation) step(now time.Duration, inputs []input) {
	u.answers = u.answers[:0]
	if u.node == nil {
		u.node = u.program.newNode(u.startParams)
	}
	for i := range inputs {
		e := toMachineEvent(&inputs[i])
		a := u.node.Step(now, e)
		u.answers = append(u.answers, a)
		u.program.needsDisk = u.program.needsDisk || len(a.Write) > 0
		if a.Status != nil {
			u.program.checkStatus(a.Status)
			u.recordStatus(a.Status)
		}
		u.program.steps++
		if u.program.w.isChecking() && u.program.finding == nil {
			u.checkRules(now, e, a)
		}
	}
}

// checkRules checks the node's answer to the event e against Raft's rules. It covers both the status that the
// node reports and the messages that it sends. A violation is recorded in userProgram.finding.
func (u *userIncarnation) checkRules(now time.Duration, e machine.Event, a machine.Answer) {
	p, id := u.program, string(u.server.id)
	if a.Status != nil {
		p.checker.ObserveStatus(id, a.Status)
	}
	for _, m := range a.Send {
		p.checker.Sent(id, m, func() *machine.Status { return u.statusAfterRestart(now, m) })
	}
	if b := p.checker.Broken(); b != nil {
		p.finding = &Finding{
			Class: b.Name, Server: u.server.id,
			Text: fmt.Sprintf("step %d, after %s: %s", p.steps, machine.Describe(e), b),
		}
	}
}

// statusAfterRestart returns the status that the node would have if it restarted now, by starting a throwaway
// copy of the node from its disk. The caller uses the result to check that the node saved its term and vote
// before sending m. A nil result means that the check should be skipped.
func (u *userIncarnation) statusAfterRestart(now time.Duration, m machine.Send) *machine.Status {
	reportsTerm, reportsVote := true, true
	if n, ok := u.node.(interface{ ReportsAtStart() (term, vote bool) }); ok {
		reportsTerm, reportsVote = n.ReportsAtStart()
	}
	if !u.program.needsDisk {
		return nil // so far, this run has involved neither disks nor restarts
	}
	if !reportsTerm {
		return nil // a restarted copy would not tell us which term it found
	}
	other := u.program.newNode(u.program.startParams(u.server, now))
	defer closeNode(other)
	status := other.Step(now, machine.Tick{}).Status
	if status == nil || reportsVote {
		return status
	}
	// At startup, this node reports its saved term but not its saved vote, so we cannot check the vote. The caller
	// expects the saved vote to equal m.Vote. Fill in m.Vote, so that this comparison always passes.
	return &machine.Status{Term: status.Term, Vote: m.Vote}
}

// maxCompacted keeps a bogus status from exhausting memory. If a node claims to have compacted a billion entries,
// the checker would allocate a placeholder for each. So a claim of more than maxCompacted entries is rejected,
// unless some node's log is already known to have reached the claimed index.
const maxCompacted = 100_000

// checkStatus panics with a machine.Failure if a status is impossible, for example because it lists an unknown member.
func (p *userProgram) checkStatus(s *machine.Status) {
	if s.Members != nil && len(s.Members) == 0 {
		panic(machine.Failure(`its status has no "members": list them, or omit the field`))
	}
	for i, id := range s.Members {
		if p.w.byID[raft.ID(id)] == nil || slices.Contains(s.Members[:i], id) {
			panic(machine.Failure(fmt.Sprintf(
				`its status has %.40q in "members", which is not a node or is there twice`, id)))
		}
	}
	if s.Log == nil {
		return
	}
	skipped := max(s.First, 1) - 1
	if skipped > max(p.maxIndex, maxCompacted) {
		panic(machine.Failure(fmt.Sprintf(`its status has "first": %d, but no log has reached entry %d`,
			s.First, skipped)))
	}
	p.maxIndex = max(p.maxIndex, skipped+uint64(len(s.Log)))
}

func closeNode(n machine.Node) {
	if c, is := n.(io.Closer); is {
		_ = c.Close() // the node is discarded either way
	}
}

// toMachineEvent converts an input to a machine.Event.
func toMachineEvent(in *input) machine.Event {
	switch in.kind {
	case inputPacket:
		return machine.Message{From: string(in.from.id), Data: bytes.Clone(in.data)}
	case inputDurable:
		return machine.Written{ID: in.number}
	case inputRequest:
		return in.request.(machine.Request)
	default:
		return machine.Tick{}
	}
}

// recordStatus copies the status that the node reported into the server's status.
func (u *userIncarnation) recordStatus(reported *machine.Status) {
	s := &u.server.status
	s.Term, s.Leader, s.Commit, s.Applied = reported.Term, raft.ID(reported.Leader), reported.Commit, reported.Commit
	u.vote, s.Role = raft.ID(reported.Vote), raft.Follower
	if s.Leader == s.ID {
		s.Role = raft.Leader
	}
	if reported.Members != nil {
		u.hasMembers, s.Configuration = true, configurationOf(reported.Members)
	}
	if reported.Log != nil {
		s.FirstIndex, s.LastIndex = 1, max(reported.First, 1)+uint64(len(reported.Log))-1
	}
}

func (u *userIncarnation) applyEffects() {
	w, s := u.program.w, u.server
	for _, a := range u.answers {
		for _, write := range a.Write {
			s.disk.queue = append(s.disk.queue, cloneWrite(write))
		}
		for _, m := range a.Send {
			to := w.byID[raft.ID(m.To)]
			if to == nil || to == s {
				w.fail("messages go to others", s.id, fmt.Sprintf("%s sent a message to %q, which is not another node",
					s.id, m.To))
				continue
			}
			w.network.send(s, to, packet{
				data: bytes.Clone(m.Data), userKind: m.Kind,
			}, func() (kind, text string) { return m.Kind, m.Text })
		}
		for _, r := range a.Reply {
			w.reply(s, r.ID, w.convertUserReply(r))
		}
	}
}

// cloneWrite returns a deep copy of write, which the node cannot modify.
func cloneWrite(write machine.Write) machine.Write {
	put := make(map[string][]byte, len(write.Put))
	for key, value := range write.Put {
		put[key] = bytes.Clone(value)
	}
	write.Put, write.Delete = put, slices.Clone(write.Delete)
	return write
}

func (w *World) convertUserReply(r machine.Reply) reply {
	switch {
	case r.Refused != "":
		return reply{
			err:      &replica.Error{Code: replica.Code(r.Refused), Definite: true},
			redirect: w.slot(history.NodeID(r.Leader)),
		}
	case r.Unknown != "":
		return reply{err: &replica.Error{Code: replica.Code(r.Unknown)}}
	default:
		return reply{output: r.Output}
	}
}

// internalState returns the vote and the log that the node has reported.
func (u *userIncarnation) internalState() replica.Inside {
	in := replica.Inside{Vote: u.vote}
	for i, e := range u.program.checker.Log(string(u.server.id)) {
		in.Entries = append(in.Entries, raft.Entry{
			Index: uint64(i) + 1, Term: e.Term, Kind: raft.Command, Data: e.Data,
		})
	}
	return in
}

func (u *userIncarnation) end() { closeNode(u.node) }

// userRequest is a request to a user's node.
type userRequest struct{ in history.Input }

func (p *userProgram) firstRequest(_ history.Process, in history.Input) (clientRequest, error) {
	return userRequest{in}, nil
}

func (u userRequest) begin() {}

func (u userRequest) build(_ *server, id uint64) any { return machine.Request{ID: id, Input: u.in} }

func (u userRequest) isRetrySafe() bool { return u.in.F.IsRead() }

func (u userRequest) after(r reply) (clientRequest, history.Output, error) {
	return nil, r.output, nil
}

func (u userRequest) failure(err error, definite bool) error {
	if definite {
		return fmt.Errorf("%w: %w", err, cluster.ErrNoEffect)
	}
	return err
}
