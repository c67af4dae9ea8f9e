package steps

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/internal/sim/internal/rulebook"
	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
)

// distortion alters the judge's view of correct servers, or their configuration.
type distortion struct {
	config  func(*replica.Config)               // applies to the servers, but not their judges
	effect  func(replica.Effect) replica.Effect // nil hides it
	view    func(*view)
	dropped func(Input) bool // the server does not get it
}

// distortedNode is a server as its judge sees it.
type distortedNode struct {
	*replica.Replica
	judge *Checker
	view  func(*view)
}

func (n *distortedNode) seen() *view {
	v := &view{Status: n.Status()}
	if n.Replica.Look(&v.View); n.view != nil {
		n.view(v)
	}
	return v
}

func (n *distortedNode) Look(v *replica.View) { *v = n.seen().View }

// scenario runs three servers with quick disks and links, one input at a time, up to the first breach.
type scenario struct {
	distortion
	servers map[raft.ID]*distortedNode
	mail    []queuedMessage
	now     time.Duration
	cut     raft.ID
	asked   uint64
	breach  *Breach
}

type queuedMessage struct {
	to raft.ID
	Input
}

var ids = []raft.ID{"n1", "n2", "n3"}

func newScenario(t *testing.T, l distortion) *scenario {
	s := &scenario{distortion: l, servers: map[raft.ID]*distortedNode{}}
	found := replica.Founding(raft.NewConfiguration(raft.Server{ID: "n1"}, raft.Server{ID: "n2"},
		raft.Server{ID: "n3"}))
	for i, id := range ids {
		cfg := replica.Config{
			ID: id, Seed: uint64(i), ElectionTimeout: 300 * time.Millisecond, HeartbeatInterval: 50 * time.Millisecond,
			Lease:          250 * time.Millisecond,
			RequestTimeout: time.Second, SnapshotMargin: 4, ChunkBytes: 150, Bounds: limits.Bounds{InflightEntries: 2},
		}
		own := cfg
		if l.config != nil {
			l.config(&own)
		}
		r, err := replica.New(own, found, 0)
		require.NoError(t, err)
		server := &distortedNode{Replica: r, view: l.view}
		server.judge, s.servers[id] = New(cfg, found, server, &server.seen().Status, 0), server
	}
	return s
}

func (s *scenario) step(to raft.ID, in Input) {
	var inputs []replica.Input
	if s.dropped == nil || !s.dropped(in) {
		inputs = append(inputs, in.Input)
	}
	var seen []replica.Effect
	for _, e := range s.servers[to].Step(s.now, inputs...) {
		switch e := e.(type) {
		case replica.Send:
			if to != s.cut && e.To != s.cut && s.servers[e.To] != nil {
				s.mail = append(s.mail, queuedMessage{
					e.To, Input{Input: replica.Received{From: to, Data: e.Data}, Message: e.Message, Errand: e.Errand},
				})
			}
		case replica.Persist:
			s.mail = append(s.mail, queuedMessage{to, Input{Input: replica.Persisted{Token: e.Token}}})
		}
		if s.effect != nil {
			e = s.effect(e)
		}
		if e != nil {
			seen = append(seen, e)
		}
	}
	if s.breach == nil {
		s.breach = s.servers[to].judge.Stepped(s.now, []Input{in}, seen, &s.servers[to].seen().Status)
	}
}

func (s *scenario) run(d time.Duration) {
	for end := s.now + d; s.now < end; s.now += 10 * time.Millisecond {
		for _, id := range ids {
			s.step(id, Input{Input: replica.Tick{}})
		}
		for ; len(s.mail) > 0; s.mail = s.mail[1:] {
			s.step(s.mail[0].to, s.mail[0].Input)
		}
	}
}

// firstInRole returns the first server in a role.
func (s *scenario) firstInRole(role raft.Role) raft.ID {
	return ids[max(0, slices.IndexFunc(ids, func(id raft.ID) bool { return s.servers[id].Status().Role == role }))]
}

func (s *scenario) ask(role raft.Role, r replica.Request) {
	s.asked++
	r.ID = s.asked
	s.step(s.firstInRole(role), Input{Input: r})
}

// exercise takes the cluster through each kind of activity once.
func (s *scenario) exercise() *Breach {
	put := func(key string) replica.Request {
		return replica.Request{Command: kv.Command{Op: kv.Put, Key: key, Value: "v"}, Forward: true}
	}
	s.run(time.Second)
	s.ask(raft.Follower, replica.Request{Watch: &kv.Watch{Query: kv.Query{Key: "quiet"}, After: 2}})
	s.ask(raft.Follower, put("a"))
	s.ask(raft.Follower, replica.Request{Read: &replica.Read{Query: kv.Query{Key: "a"}}, Forward: true})
	s.ask(raft.Follower, replica.Request{Command: put("a").Command})
	s.ask(raft.Leader, replica.Request{Command: kv.Command{Op: kv.Put, Key: "lock", Lease: 200}})
	s.run(1500 * time.Millisecond)
	s.cut = s.firstInRole(raft.Follower)
	for _, key := range "bcdefghijklm" {
		s.ask(raft.Leader, put(string(key)))
	}
	s.run(100 * time.Millisecond)
	s.cut = raft.None
	s.run(time.Second)
	s.ask(raft.Leader, replica.Request{
		Change: &raft.Change{Kind: raft.AddServer, Server: raft.Server{ID: "n4", Addr: "there"}},
	})
	s.run(100 * time.Millisecond)
	s.ask(raft.Leader, replica.Request{Transfer: &replica.Transfer{}})
	s.run(time.Second)
	s.cut = s.firstInRole(raft.Leader)
	s.run(2 * time.Second)
	return s.breach
}

func TestCorrectServersBreakNoRule(t *testing.T) {
	s := newScenario(t, distortion{})
	require.Nil(t, s.exercise())
	installed := uint64(0)
	for _, id := range ids {
		installed += s.servers[id].Status().SnapshotsInstalled
		require.GreaterOrEqual(t, s.servers[id].Status().Term, uint64(3), "the leadership was handed over")
	}
	require.NotZero(t, installed)
}

func TestAServerMayApplyABacklogInSeveralSteps(t *testing.T) {
	hadBacklog := false
	s := newScenario(t, distortion{view: func(v *view) { hadBacklog = hadBacklog || v.HasBacklog }})
	write := func(c kv.Command) {
		s.ask(raft.Leader, replica.Request{Command: c})
		s.run(50 * time.Millisecond)
	}
	s.run(time.Second)

	// This transaction is a whole batch by itself, so the entry after it must wait.
	rewriteAll := &kv.Txn{}
	for _, key := range "abcdefghij" {
		write(kv.Command{Op: kv.Put, Key: string(key), Value: strings.Repeat("v", limits.ValueBytesMax-1)})
		rewriteAll.Then = append(rewriteAll.Then, kv.TxnOp{Op: kv.Append, Key: string(key), Value: "v"})
	}
	s.cut = s.firstInRole(raft.Follower)
	write(kv.Command{Op: kv.Transact, Txn: rewriteAll})
	write(kv.Command{Op: kv.Put, Key: "next"})
	s.cut = raft.None
	s.run(time.Second)

	require.True(t, hadBacklog)
	require.Nil(t, s.breach)
}

// distortMessages changes the messages of a type; change returns false to hide one.
func distortMessages(kind raft.MessageType, change func(*raft.Message) bool) distortion {
	return distortion{effect: func(e replica.Effect) replica.Effect {
		send, is := e.(replica.Send)
		if !is || send.Message == nil || send.Message.Type != kind {
			return e
		}
		m := *send.Message
		if send.Message = &m; !change(&m) {
			return nil
		}
		return send
	}}
}

func distortReplies(change func(*replica.Reply)) distortion {
	return distortion{effect: func(e replica.Effect) replica.Effect {
		if r, is := e.(replica.Reply); is {
			change(&r)
			return r
		}
		return e
	}}
}

func TestEachDistortionBreaksItsRule(t *testing.T) {
	never := func(*raft.Message) bool { return false }
	for name, c := range map[string]struct {
		rule string
		distortion
	}{
		"no answer to a vote":    {ruleRoleTransitions, distortMessages(raft.VoteReply, never)},
		"no answer to an Append": {ruleFollowerReplies, distortMessages(raft.AppendReply, never)},
		"no answer to a chunk":   {ruleSnapshotResumption, distortMessages(raft.SnapshotReply, never)},
		"no TimeoutNow":          {ruleTransfer, distortMessages(raft.TimeoutNow, never)},
		"no heartbeats": {ruleHeartbeats,
			distortMessages(raft.Append, func(m *raft.Message) bool { return len(m.Entries) > 0 })},
		"an Append without the commit": {ruleAppendSchedule,
			distortMessages(raft.Append, func(m *raft.Message) bool { m.Commit = 0; return true })},
		"too wide a window": {ruleSendWindow,
			distortion{config: func(c *replica.Config) { c.Bounds.InflightEntries++ }}},
		"too long a lease": {ruleReadLease, distortion{config: func(c *replica.Config) {
			c.Lease += 40 * time.Millisecond
		}}},
		"too small a margin": {ruleCompactionMargin,
			distortion{config: func(c *replica.Config) { c.SnapshotMargin-- }}},
		"too long a chunk": {ruleSizeLimits,
			distortion{config: func(c *replica.Config) { c.ChunkBytes *= 3 }}},
		"too long a wait for a leader": {ruleElectionTimers,
			distortion{config: func(c *replica.Config) { c.ElectionTimeout *= 2 }}},
		"too long a request timeout": {ruleRequestTimers,
			distortion{config: func(c *replica.Config) { c.RequestTimeout *= 2 }}},
		"too short a wait for a change": {ruleWatchDelivery,
			distortion{config: func(c *replica.Config) { c.RequestTimeout /= 2 }}},
		"too little room for requests": {ruleOverload,
			distortion{config: func(c *replica.Config) { c.Bounds.Open = 5 }}},
		"a backlog that does not shrink": {ruleWriteSchedule,
			distortion{view: func(v *view) { v.HasBacklog, v.Applied = true, 1 }}},
		"entries taken despite a full backlog": {ruleFollowerReplies,
			distortion{view: func(v *view) { v.IsThrottled = true }}},
		"entries taken for durable": {ruleWriteSchedule,
			distortion{view: func(v *view) { v.Stable = v.LastIndex }}},
		"a write of nothing": {ruleNoRedundantIO, distortion{effect: func(e replica.Effect) replica.Effect {
			if _, is := e.(replica.Note); is {
				return replica.Persist{}
			}
			return e
		}}},
		"a commit that is not made": {ruleCommitSchedule, distortion{view: func(v *view) {
			if v.Role == raft.Leader {
				v.Commit, v.Applied = 1, 1
			}
		}}},
		"a leader that steps down at will": {ruleStepDownReasons, distortion{view: func(v *view) {
			if v.Role == raft.Leader && v.Round > 3 {
				v.Role = raft.Follower
				v.Leader = raft.None
				v.Wait = 400 * time.Millisecond
			}
		}}},
		"a change that names no members": {ruleMemberChanges, distortReplies(func(r *replica.Reply) {
			r.Configuration = raft.Configuration{}
		})},
		"a refusal that is not definite": {ruleErrorCodes, distortReplies(func(r *replica.Reply) {
			if r.Err != nil {
				r.Err = &replica.Error{Code: r.Err.Code, Leader: r.Err.Leader}
			}
		})},
		"a forward that is ignored": {ruleRequestRouting, distortion{dropped: func(in Input) bool {
			_, is := in.Errand.(*replica.Forward)
			return is
		}}},
	} {
		t.Run(name, func(t *testing.T) {
			breach := newScenario(t, c.distortion).exercise()
			require.NotNil(t, breach)
			require.Equal(t, rulebook.ByID(c.rule).Key(), breach.Rule, breach.Text)
		})
	}
}

func TestStepWithoutInputsIsChecked(t *testing.T) {
	s := newScenario(t, distortion{})
	s.run(time.Second)
	for _, server := range s.servers {
		require.Nil(t, server.judge.Stepped(s.now, nil, server.Step(s.now), &server.seen().Status))
	}
}
