package sim

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/node/raft"
)

func TestAClusterAnswersEveryNodesClients(t *testing.T) {
	f := start(t)
	for i, n := range f.Nodes() {
		f.write(n, history.Int(int64(i+1)))
		for _, m := range f.Nodes() {
			f.expectValue(m, history.Int(int64(i+1)))
		}
	}
	out, err := f.invoke("n1", history.Input{F: history.CAS, Expect: "3", Value: "4"})
	f.must(err)
	f.True(out.Swapped)
	out, err = f.invoke("n2", history.Input{F: history.CAS, Expect: "3", Value: "5"})
	f.must(err)
	f.Equal(history.Output{Value: "4", Revision: out.Revision}, out)
	f.advance(time.Second)
	f.Empty(f.Disagreement(f.Nodes()))
}

func TestTheSameOptionsAndCallsGiveTheSameHash(t *testing.T) {
	run := func(seed uint64) uint64 {
		f := start(t, func(o *Options) { o.Seed, o.Trace = seed, nil })
		f.write("n1", "1")
		f.must(f.Kill(t.Context(), "n1"))
		f.advance(time.Second)
		return f.Hash()
	}
	require.Equal(t, run(1), run(1))
	require.NotEqual(t, run(1), run(2))
}

func TestKilledNodeRecoversItsWrites(t *testing.T) {
	f := start(t)
	f.write("n1", "1")
	f.must(f.Kill(t.Context(), f.Nodes()...))
	_, err := f.invoke("n1", history.Input{F: history.Read})
	f.ErrorIs(err, cluster.ErrNoEffect)
	_, err = f.Status(t.Context(), "n1")
	f.Error(err)
	f.must(f.Restart(t.Context(), f.Nodes()...))
	f.advance(3 * time.Second)
	f.expectValue("n1", "1")
}

func TestAnOperationOfANodeThatDiesIsInDoubt(t *testing.T) {
	f := start(t)
	n := f.leader()
	f.must(f.Cut(t.Context(), f.linksOf(n)))
	f.Call(f.Now()+100*time.Millisecond, func() { f.must(f.Kill(t.Context(), n)) })
	_, err := f.invoke(n, history.Input{F: history.Write, Value: "1"})
	f.Error(err)
	f.NotErrorIs(err, cluster.ErrNoEffect)
}

func TestAPausedNodeAnswersNothingUntilItIsResumed(t *testing.T) {
	f := start(t)
	n := f.followers()[0]
	f.must(f.Pause(t.Context(), n))
	f.Invoke(100, n, history.Input{F: history.Read, Key: "k"})
	f.advance(time.Second)
	f.must(f.Resume(t.Context(), n))
	c, ok := f.Await(t.Context(), f.Now()+time.Second)
	f.True(ok)
	f.must(c.Err)
}

func TestResumeDeliversClientRequestsFirst(t *testing.T) {
	f := start(t)
	n := f.leader()
	f.must(f.Pause(t.Context(), n))
	f.advance(3 * time.Second)
	f.NotEqual(n, f.leader())
	f.Invoke(100, n, history.Input{F: history.Read, Key: "k"})
	f.advance(100 * time.Millisecond)
	resumed := f.Now()
	f.must(f.Resume(t.Context(), n))
	f.Await(t.Context(), f.Now()+time.Second)
	f.True(slices.ContainsFunc(f.trace.Messages, func(m history.TraceEvent) bool {
		return m.From == n && m.Kind == "Append" && m.At >= resumed
	}), "it does not ask whether it still leads")
}

func TestACutLinkCarriesNothingInItsDirection(t *testing.T) {
	f := start(t)
	n, other := f.leader(), f.followers()[0]
	f.must(f.Cut(t.Context(), []cluster.Link{{From: n, To: other}}))
	f.advance(300 * time.Millisecond)
	before := len(f.trace.Messages)
	f.advance(200 * time.Millisecond)
	lost := 0
	for _, m := range f.trace.Messages[before:] {
		if m.From == n && m.To == other {
			f.Equal(lostCut, m.Lost)
			lost++
		} else if m.At < f.Now()-10*time.Millisecond {
			f.Empty(m.Lost, "%+v", m)
		}
	}
	f.Positive(lost)
	f.must(f.Mend(t.Context(), []cluster.Link{{From: n, To: other}}))
	f.advance(2 * time.Second)
	f.expectValue(other, history.Absent)
}

func TestALinkCanBeCutForSomeKindsOfMessagesOnly(t *testing.T) {
	f := start(t)
	old := f.leader()
	for _, n := range f.Nodes() {
		f.must(f.CutKinds(t.Context(), f.linksOf(n), []string{raft.Vote.String()}))
	}
	f.must(f.Kill(t.Context(), old))
	f.advance(10 * time.Second)
	n, _ := f.Leading()
	f.Empty(n, "nobody hears a candidate")
	f.must(f.Mend(t.Context(), f.linksOf(f.Nodes()[0])))
	f.must(f.Mend(t.Context(), f.linksOf(f.Nodes()[1])))
	f.advance(3 * time.Second)
	f.NotEqual(old, f.leader())
}

func TestAShapedLinkIsSlowAndLosesMessages(t *testing.T) {
	f := start(t)
	n := f.followers()[0]
	f.must(f.Shape(t.Context(), f.linksOf(n), cluster.Traffic{Delay: 150 * time.Millisecond, Loss: 50}))
	f.advance(time.Second)
	before := len(f.trace.Messages)
	f.advance(5 * time.Second)
	lost, came := 0, 0
	for _, m := range f.trace.Messages[before:] {
		switch {
		case m.From != n && m.To != n:
		case m.Lost == lostDropped:
			lost++
		case m.Lost == "":
			came++
			f.GreaterOrEqual(m.Arrived-m.At, 150*time.Millisecond)
		}
	}
	f.Greater(lost, 20)
	f.Greater(came, 20)
	f.must(f.Unshape(t.Context(), f.linksOf(n)))
}

func TestLinkIsFIFOUnlessReordering(t *testing.T) {
	overtaken := func(reorder int) int {
		f := start(t, func(o *Options) {
			o.Network.Jitter = 30 * time.Millisecond
			o.Network.Reorder = reorder
			o.Network.ReorderBy = 300 * time.Millisecond
		})
		f.advance(10 * time.Second)
		n := 0
		latest := map[cluster.Link]time.Duration{}
		for _, m := range f.trace.Messages {
			link := cluster.Link{From: m.From, To: m.To}
			if m.Lost == "" && m.Arrived < latest[link] {
				n++
			}
			latest[link] = max(latest[link], m.Arrived)
		}
		return n
	}
	require.Zero(t, overtaken(0))
	require.Greater(t, overtaken(3000), 20)
}

func TestMembershipChangesAndTransfer(t *testing.T) {
	f := start(t)
	n := f.followers()[0]
	f.must(f.runAction(func(ctx context.Context) error { return f.Transfer(ctx, n) }))
	f.Equal(n, f.leader())
	f.must(f.runAction(func(ctx context.Context) error { return f.Remove(ctx, n) }))
	f.advance(3 * time.Second)
	f.NotEqual(n, f.leader())
	f.Len(f.Members(f.Nodes()), 2)
	f.must(f.runAction(func(ctx context.Context) error { return f.Add(ctx, n) }))
	s, err := f.Status(t.Context(), f.leader())
	f.must(err)
	f.Len(s.Members, 3)
}

func TestAReplacedNodeJoinsUnderANewNameAndHasTheState(t *testing.T) {
	f := start(t)
	f.write("n1", "1")
	n := f.followers()[0]
	f.must(f.runAction(func(ctx context.Context) error { return f.Replace(ctx, n) }))
	f.expectValue(n, "1")
	f.Equal(raft.ID(n+"b"), f.slot(n).server.id)
	f.True(f.byID[raft.ID(n)].wiped)
	c := f.slot(f.leader()).server.status.Configuration
	f.True(c.Voter(raft.ID(n + "b")))
	_, member := c.Find(raft.ID(n))
	f.False(member)
}

func TestReplaceIsAllowedAfterRejoin(t *testing.T) {
	f := start(t)
	gone, stays := f.followers()[0], f.followers()[1]
	f.must(f.runAction(func(ctx context.Context) error { return f.Remove(ctx, gone) }))
	f.ErrorContains(f.runAction(func(ctx context.Context) error { return f.Replace(ctx, stays) }), "too few disks")
	f.must(f.runAction(func(ctx context.Context) error { return f.Add(ctx, gone) }))
	f.advance(time.Second)
	f.must(f.runAction(func(ctx context.Context) error { return f.Replace(ctx, stays) }))
}

func TestReplaceKeepsAMajorityOfDisks(t *testing.T) {
	f := start(t)
	f.must(f.Trouble(t.Context(), cluster.DiskFault{Trouble: cluster.DiskRotten}, f.followers()[0]))
	err := f.runAction(func(ctx context.Context) error { return f.Replace(ctx, f.followers()[1]) })
	f.ErrorContains(err, "too few disks")
}

func TestCorruptDiskKeepsNodeDown(t *testing.T) {
	f := start(t)
	f.write("n1", "1")
	n := f.followers()[0]
	f.must(f.Trouble(t.Context(), cluster.DiskFault{Trouble: cluster.DiskRotten}, n))
	f.must(f.Restart(t.Context(), n))
	_, err := f.Status(t.Context(), n)
	f.Error(err, "it must not serve from a damaged log")
	f.must(f.runAction(func(ctx context.Context) error {
		return f.Cure(ctx, cluster.DiskFault{Trouble: cluster.DiskRotten}, n)
	}))
	f.expectValue(n, "1")
}

func TestFullDiskStopsNodeUntilCured(t *testing.T) {
	for _, how := range []cluster.DiskFaultKind{cluster.DiskFull, cluster.DiskFailing} {
		t.Run(string(how), func(t *testing.T) {
			f := start(t)
			n := f.followers()[0]
			f.must(f.Trouble(t.Context(), cluster.DiskFault{Trouble: how}, n))
			f.write(f.leader(), "1")
			f.advance(time.Second)
			_, err := f.Status(t.Context(), n)
			f.Error(err)
			f.must(f.Cure(t.Context(), cluster.DiskFault{Trouble: how}, n))
			f.advance(time.Second)
			f.expectValue(n, "1")
		})
	}
}

func TestOnlyMessagesThatExistCanBeDropped(t *testing.T) {
	f := start(t)
	f.ErrorContains(f.CutKinds(t.Context(), f.linksOf("n1"), []string{"Gossip"}), "choose among Append")
	f.must(f.CutKinds(t.Context(), f.linksOf("n1"), []string{"RequestVote"}))
}

func TestASlowDiskDelaysAWriteByTheChosenTime(t *testing.T) {
	f := start(t)
	slow := cluster.DiskFault{Trouble: cluster.DiskSlow, Delay: 200 * time.Millisecond}
	f.advance(time.Second)
	f.must(f.Trouble(t.Context(), slow, f.followers()...))
	began := f.Now()
	f.write(f.leader(), "1")
	f.InDelta(220, (f.Now() - began).Milliseconds(), 20)
	f.must(f.Cure(t.Context(), slow, f.followers()...))
	began = f.Now()
	f.write(f.leader(), "2")
	f.Less(f.Now()-began, 40*time.Millisecond)
}

func TestStalledDiskAcknowledgesNothing(t *testing.T) {
	f := start(t)
	for _, n := range f.followers() {
		f.must(f.Trouble(t.Context(), cluster.DiskFault{Trouble: cluster.DiskStalled}, n))
	}
	f.Invoke(100, f.leader(), history.Input{F: history.Write, Key: "k", Value: "1"})
	f.advance(500 * time.Millisecond)
	f.must(f.Cure(t.Context(), cluster.DiskFault{Trouble: cluster.DiskStalled}, f.followers()...))
	c, ok := f.Await(t.Context(), f.Now()+time.Second)
	f.True(ok)
	f.must(c.Err)
}

func TestPowerCutKeepsAcknowledgedWrites(t *testing.T) {
	for seed := range uint64(20) {
		f := start(t, func(o *Options) { o.Seed = seed })
		f.write("n2", "1")
		f.must(f.CutPower(t.Context(), f.Nodes()...))
		f.must(f.Restart(t.Context(), f.Nodes()...))
		f.advance(3 * time.Second)
		f.expectValue("n3", "1")
	}
}

func TestClocksCanBeDisturbed(t *testing.T) {
	f := start(t)
	n := f.leader()
	f.must(f.Jump(t.Context(), -3*time.Second, n))
	f.advance(2 * time.Second) // its clock is stopped, so it sends no heartbeats
	f.NotEqual(n, f.leader())
	f.must(f.Rate(t.Context(), 500, f.Nodes()...))
	f.must(f.Rate(t.Context(), 100, f.Nodes()...))
	f.advance(5 * time.Second)
	f.write("n1", "1")
}

func TestARetriedWriteTakesEffectOnce(t *testing.T) {
	f := start(t, func(o *Options) {
		o.Clients.Loss = 3000
		o.Clients.Sessions = true
		o.Clients.RetryAfter = 100 * time.Millisecond
		o.Clients.OpTimeout = 20 * time.Second
	})
	held := history.Absent
	for i := range 40 {
		next := history.Int(int64(i + 1))
		out, err := f.invoke("n1", history.Input{F: history.CAS, Expect: held, Value: next})
		f.must(err)
		f.True(out.Swapped, "its repetition, and not it, was answered")
		held = next
	}
}

func TestStoppedActionsEndAndDoNotComplete(t *testing.T) {
	f := start(t)
	f.must(f.Kill(t.Context(), f.followers()...))
	ended := false
	f.Act(&cluster.Action{Name: "remove", Do: func(ctx context.Context) error {
		defer func() { ended = true }()
		return f.Remove(ctx, f.leader())
	}})
	f.advance(time.Second)
	f.StopActions()
	f.True(ended)
	f.advance(10 * time.Second)
}

func TestAWriteThatIsUnderWayCanBeStopped(t *testing.T) {
	f := start(t)
	f.Write(time.Minute, func(error) { t.Error("it completed") })
	f.StopActions()
	f.advance(time.Second)
}

func TestAHealedMajorityAgreesWithoutTheRest(t *testing.T) {
	f := start(t, func(o *Options) { o.Nodes = []history.NodeID{"n1", "n2", "n3", "n4", "n5"} })
	f.write("n1", "1")
	f.must(f.CutPower(t.Context(), "n1", "n2", "n3"))
	core, enough := f.Majority([]history.NodeID{"n5", "n1", "n2", "n3", "n4"})
	f.True(enough)
	f.Equal([]history.NodeID{"n5", "n1", "n2"}, core)
	f.must(f.Settle(core))
	f.NotEmpty(f.Disagreement(core))
	f.advance(5 * time.Second)
	f.Empty(f.Disagreement(core))
	f.expectValue("n5", "1")
}

func TestAPanicOfANodeIsAFinding(t *testing.T) {
	var down []history.NodeID
	o := defaultOptions()
	o.FaultOn = func(kind, _ string, targets ...history.NodeID) (end func()) {
		require.Equal(t, "crash", kind)
		down = targets
		return func() { down = nil }
	}
	f := &fixture{Assertions: require.New(t), World: New(o), t: t}
	f.advance(3 * time.Second)
	f.slot("n1").server.inbox = append(f.slot("n1").server.inbox, input{kind: inputRequest}) // no such input
	f.advance(time.Second)
	f.Equal("panic", f.Broken().Class)
	f.Equal(raft.ID("n1"), f.Broken().Server)
	f.ErrorContains(f.BrokenInvariant(), "panic")
	_, err := f.Status(t.Context(), "n1")
	f.Error(err, "it is down")

	f.Equal([]history.NodeID{"n1"}, down, "the history has the crash")
	f.must(f.Restart(t.Context(), "n1"))
	f.Empty(down)
}

func TestOperatorTransfersButKeepsMembers(t *testing.T) {
	f := start(t, func(o *Options) { o.Visitors.Operator = 200 * time.Millisecond })
	f.advance(20 * time.Second)
	f.must(f.Settle(f.Nodes()))
	f.advance(3 * time.Second)
	leader := f.currentLeader().status
	f.Greater(leader.Term, uint64(5))
	f.Greater(leader.ConfigurationIndex, uint64(1))
	f.Equal(3, leader.Configuration.Voters())
	f.Len(leader.Configuration.Servers, 3)
	f.Nil(f.Slight())
	f.Nil(f.Difference())
}

func TestRestartReplaysOldMessages(t *testing.T) {
	repeated := func(chance int) (n int) {
		f := start(t, func(o *Options) { o.Network.Echo = chance })
		f.must(f.Kill(t.Context(), "n1"))
		f.advance(3 * time.Second)
		f.must(f.Restart(t.Context(), "n1"))
		f.advance(time.Second)
		for _, m := range f.trace.Messages {
			if m.To == "n1" && m.Arrived-m.At > 3*time.Second {
				n++
			}
		}
		return n
	}
	require.Zero(t, repeated(0))
	require.NotZero(t, repeated(10_000))
}
