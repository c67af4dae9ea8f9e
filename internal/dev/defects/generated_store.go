package defects

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"senkei/harness/cluster"
	"senkei/history"
)

// This file holds the correct behaviour of a generated store. Its flaw is in flaw.go.

const (
	latency      = 10 * time.Millisecond
	batchTime    = 50 * time.Millisecond
	electionTime = 300 * time.Millisecond
)

var (
	errDown      = fmt.Errorf("connection refused: %w", cluster.ErrNoEffect)
	errNotReady  = fmt.Errorf("not ready: %w", cluster.ErrNoEffect)
	errNotLeader = fmt.Errorf("not the leader: %w", cluster.ErrNoEffect)
	errReset     = errors.New("connection reset")
	errNoAnswer  = errors.New("no answer in time")
)

// Call is a request, and what its client got.
type Call struct {
	Request
	Output history.Output
	Err    error         // a crash sets it later if the answer was still on its way
	End    time.Duration // when the client has the answer, or gives up

	departure departure
}

// GeneratedStore behaves as a [Design] says, and records what it does. Without its flaw it is linearizable, because all
// nodes share one database, and a request takes effect when it arrives.
//
// Time passes only in [GeneratedStore.Advance]. Only the methods that change nothing may be called concurrently.
type GeneratedStore struct {
	design Design
	rng    *rand.Rand
	now    time.Duration
	lag    time.Duration // of a warm-up, of lagging watches and of lagging reads

	nodes     map[history.NodeID]*server
	leader    history.NodeID
	term      uint64
	electedAt time.Duration                     // no node serves before
	moves     []time.Duration                   // when the leader is still going to step down
	spare     history.NodeID                    // if the design has one
	sessions  map[history.Process]time.Duration // when each was last used

	data     database
	log      []logEntry // the changes of registers, by revision
	revision uint64
	holders  map[string]history.Process // by lock, the client that acquired it last

	flaw  flawState
	calls []*Call
	exits []history.NodeID
}

// server is the state of one node.
type server struct {
	isDown, isCutOff bool
	hasExited        bool // it is down, and was not killed
	startedAt        time.Duration
	starts           int
}

type logEntry struct {
	history.Change
	committedAt time.Duration
}

// NewGeneratedStore returns an empty store whose nodes have just started.
func NewGeneratedStore(d Design) *GeneratedStore {
	rng := rand.New(rand.NewPCG(d.Seed, 0x570e))
	s := &GeneratedStore{
		design: d, rng: rng, lag: between(rng, 500*time.Millisecond, briefMax),
		nodes: map[history.NodeID]*server{}, leader: d.Nodes[len(d.Nodes)-1], term: 1, data: database{},
		holders: map[string]history.Process{}, spare: d.Nodes[0], sessions: map[history.Process]time.Duration{},
	}
	for _, n := range d.Nodes {
		s.nodes[n] = &server{}
	}
	if d.Has(LeaderMoves) {
		s.moves = []time.Duration{between(rng, time.Second, MainTime/2), between(rng, MainTime/2, MainTime)}
	}
	if d.Has(RevisionGaps) {
		s.revision = 1 << 40
	}
	return s
}

// Advance moves the store's clock forward to now.
func (s *GeneratedStore) Advance(now time.Duration) {
	s.now = now
	for len(s.moves) > 0 && s.moves[0] <= now {
		s.moves = s.moves[1:]
		s.elect()
	}
	s.exitIfDue()
}

// Serve handles a request, which arrives now.
func (s *GeneratedStore) Serve(r Request) *Call {
	r.At, r.Node = s.now, s.route(r.Node)
	c := &Call{Request: r, End: s.answerTime()}
	s.calls = append(s.calls, c)

	if c.Err = s.admit(r); c.Err != nil {
		return c
	}
	if s.design.Has(LostAnswers) && s.rng.IntN(50) == 0 {
		if s.rng.IntN(2) == 0 {
			_, _ = s.perform(r) // the answer is lost
		}
		c.Err, c.End = errNoAnswer, s.now+Timeout
		return c
	}

	if s.isHit(r) {
		s.mishandle(c)
	} else {
		c.Output, c.Err = s.perform(r)
	}
	return c
}

// route returns the node that gets a request from a client of n.
func (s *GeneratedStore) route(n history.NodeID) history.NodeID {
	if s.design.Has(ClientsRedirect) {
		return s.leader
	}
	return n
}

// answerTime returns when the client gets the answer to a request that arrives now.
func (s *GeneratedStore) answerTime() time.Duration {
	if s.design.Has(SlowAnswers) {
		return s.commitTime() + latency + time.Duration(s.rng.Int64N(int64(Timeout/3)))
	}
	return s.commitTime() + latency + time.Duration(s.rng.Int64N(int64(latency)))
}

// commitTime returns the end of the current batch, before which no client learns anything about its changes.
func (s *GeneratedStore) commitTime() time.Duration {
	if s.design.Has(GroupCommit) || s.design.Has(SharedRevisions) {
		return s.now.Truncate(batchTime) + batchTime
	}
	return s.now
}

// admit returns an error if a correct store would refuse the request.
func (s *GeneratedStore) admit(r Request) error {
	n := s.nodes[r.Node]
	isWarmingUp := s.design.Has(SlowWarmUp) && s.now < n.startedAt+s.lag
	switch {
	case n.isDown:
		return errDown
	case n.isCutOff, isWarmingUp, !s.hasLeader():
		return errNotReady
	case r.Node != s.leader && s.needsLeader(r.Input):
		return errNotLeader
	default:
		return s.refuseByDesign(r)
	}
}

func (s *GeneratedStore) needsLeader(in history.Input) bool {
	return s.design.Has(FollowersRefuse) || s.design.Has(FollowersRead) && !in.ReadOnly()
}

// perform serves a request correctly.
func (s *GeneratedStore) perform(r Request) (history.Output, error) {
	switch r.F {
	case history.Follow:
		return s.follow(r, present), nil
	case history.Batch:
		return s.batch(r), nil
	case history.Range:
		return s.readRange(r, s.revision)
	}

	if r.F == history.Release && s.design.Has(OwnedLocks) && !s.isSameClient(r.Client, s.holders[r.Key]) {
		return history.Output{}, errRefused
	}

	at := present
	if s.design.Has(LaggingReads) && r.ReadOnly() && r.F != history.Watch && r.Node != s.leader {
		at = s.now - s.lag
	}
	r.revision = s.nextRevision(r.Key)
	all := s.data.checkOut(r, at)
	out, err := all.apply(r)
	if err == nil && hasEffect(r.Input, out) {
		s.commit(r, all)
	}
	if r.F == history.Poll && s.design.Has(Pages) {
		entries := slices.Collect(out.Value.Elements())
		out.Value = history.List(entries[:min(len(entries), pageSize)]...)
	}
	return out, err
}

// isSameClient reports whether two processes belong to one client. The clients take the numbers in turn.
func (s *GeneratedStore) isSameClient(a, b history.Process) bool {
	return int(a-b)%s.design.Options.Clients == 0
}

// nextRevision returns the revision that a change of the key would get now.
func (s *GeneratedStore) nextRevision(key string) uint64 {
	if s.design.Has(SharedRevisions) && s.canJoinBatch(key) {
		return s.revision
	}
	if s.design.Has(RevisionGaps) {
		return s.revision + 1 + uint64(s.now/time.Millisecond)%1000
	}
	return s.revision + 1
}

// canJoinBatch reports whether the latest revision is still uncommitted, and has no change of the key.
func (s *GeneratedStore) canJoinBatch(key string) (can bool) {
	for _, e := range slices.Backward(s.log) {
		if e.Revision != s.revision {
			break
		}
		if e.Key == key || e.committedAt <= s.now {
			return false
		}
		can = true
	}
	return can
}

// commit stores the objects that a request has changed.
func (s *GeneratedStore) commit(r Request, changed objects) {
	for _, m := range steps(r.Input) {
		if !m.F.IsRead() {
			s.data[m.Key] = append(s.data[m.Key], snapshot{*changed[m.Key], s.now})
		}
		if m.F == history.Write && s.flaw.isTriggered && s.design.Flaw.Keys == UnwrittenKeys {
			delete(s.flaw.keys, m.Key)
		}
	}
	if r.F == history.Acquire {
		s.holders[r.Key] = r.Client
	}
	if r.Object == history.OnRegister {
		s.revision = r.revision
		s.log = append(s.log, logEntry{history.Change{Revision: r.revision, Key: r.Key, Value: r.Value}, s.commitTime()})
	}
}

// follow returns the changes after r's cursor that are due, and were committed by the given time.
func (s *GeneratedStore) follow(r Request, committedBy time.Duration) history.Output {
	due := s.now
	if s.design.Has(LaggingWatches) {
		due -= s.lag
	}

	var changes []history.Change
	after := r.Value.Cursor().After
	for _, e := range s.log {
		if e.Revision > after && e.committedAt <= min(due, committedBy) {
			changes = append(changes, e.Change)
		}
	}
	return history.Output{Value: history.Changes(changes...)}
}

// reachable returns the nodes that are up and connected, in order.
func (s *GeneratedStore) reachable() []history.NodeID {
	return slices.DeleteFunc(slices.Clone(s.design.Nodes), func(n history.NodeID) bool { return !s.nodes[n].isReachable() })
}

func (n *server) isReachable() bool { return !n.isDown && !n.isCutOff }

func (s *GeneratedStore) hasLeader() bool {
	hasQuorum := s.design.Has(Gateways) || 2*len(s.reachable()) > len(s.nodes)
	return hasQuorum && s.nodes[s.leader].isReachable() && s.now >= s.electedAt
}

// elect makes a random reachable node the leader. Behind gateways, only the node with the data can lead.
func (s *GeneratedStore) elect() {
	if candidates := s.reachable(); len(candidates) > 0 && !s.design.Has(Gateways) {
		s.leader, s.electedAt = pick(s.rng, candidates...), s.now+electionTime
		s.term++
	}
}

func (s *GeneratedStore) replaceLostLeader() {
	if !s.nodes[s.leader].isReachable() {
		s.elect()
	}
}

// Kill stops the nodes.
func (s *GeneratedStore) Kill(nodes ...history.NodeID) {
	for _, n := range nodes {
		s.nodes[n].isDown, s.spare = true, n
	}

	behindGateways := s.design.Has(Gateways) && slices.Contains(nodes, s.leader)
	for _, c := range s.calls {
		if c.End > s.now && (behindGateways || slices.Contains(nodes, c.Node)) {
			c.Output, c.Err = history.Output{}, errReset
		}
	}
	s.replaceLostLeader()
}

// Restart starts those of the nodes that are down.
func (s *GeneratedStore) Restart(nodes ...history.NodeID) {
	for _, id := range nodes {
		if n := s.nodes[id]; n.isDown {
			*n = server{isCutOff: n.isCutOff, startedAt: s.now, starts: n.starts + 1}
			s.trigger(Kill)
		}
	}
	s.replaceLostLeader()
	s.exitIfDue()
}

// CutOff parts a node from all others.
func (s *GeneratedStore) CutOff(n history.NodeID) {
	s.nodes[n].isCutOff = true
	s.replaceLostLeader()
}

// Reconnect ends all partitions.
func (s *GeneratedStore) Reconnect() {
	for _, n := range s.nodes {
		n.isCutOff = false
	}
	s.replaceLostLeader()
	s.trigger(Partition)
}

// Maintain performs a maintenance request, which changes nothing unless it triggers the flaw.
func (s *GeneratedStore) Maintain() { s.trigger(Maintenance) }

// Condition returns the state of a node's process.
func (s *GeneratedStore) Condition(n history.NodeID) cluster.NodeState {
	if s.nodes[n].isDown {
		return cluster.NodeState{State: cluster.Stopped}
	}
	return cluster.NodeState{State: cluster.Running, Lives: fmt.Sprint(s.nodes[n].starts)}
}

// Status returns what a node says about the leader. A flaw never shows here.
func (s *GeneratedStore) Status(n history.NodeID) (cluster.Status, error) {
	if s.nodes[n].isDown {
		return cluster.Status{}, errDown
	}
	status := cluster.Status{Node: n, Term: s.term}
	if s.hasLeader() && !s.nodes[n].isCutOff {
		status.Leader, status.IsLeader = s.leader, n == s.leader
	}
	return status, nil
}

// Exits returns a node for each time that it exited by itself.
func (s *GeneratedStore) Exits() []history.NodeID { return s.exits }
