package liveness

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

func killWithLoad(load nemesis.Load) nemesis.Schedule {
	return nemesis.Schedule{{At: 4 * time.Second, For: 6 * time.Second, Load: load, Fault: nemesis.Kill{Targets: on("n1")}}}
}

// writesFailingAt returns writes to node n, which fail while the fault of killWithLoad lasts.
func writesFailingAt(n history.NodeID) []history.Op {
	ops := writesFailing(16, [2]int{4, 10})
	for i := range ops {
		ops[i].Node = n
	}
	return ops
}

func TestHeldBackWritesAreNoOutage(t *testing.T) {
	held := measure(killWithLoad(nemesis.IdleSessions), 16*time.Second, writesFailingAt("n1"))
	require.Empty(t, held.Outages)
	require.Less(t, held.Healthy.Silence, time.Second)
	require.False(t, slices.ContainsFunc(held.Recoveries, func(r checker.Recovery) bool { return !r.Healed }))

	require.Len(t, measure(killWithLoad(nemesis.Burst), 16*time.Second, writesFailingAt("n1")).Outages, 1)
}

func TestHeldBackWritesMissNoExpectation(t *testing.T) {
	for _, expected := range []string{"available: true", "recovers-within: 5s"} {
		for asked, want := range map[history.NodeID]checker.Status{"n1": checker.Unknown, "n2": checker.Invalid} {
			s := newScene(growing, writesFailingAt(asked)...)
			s.applied, s.periods = killWithLoad(nemesis.IdleSessions), []Period{{0, 16 * time.Second, Healthy}}
			require.Equal(t, want, s.judge(expected).Status, "%s, with writes to %s", expected, asked)
		}
	}
}

func TestWritesThatWereSentUnderALoadShowAnOutage(t *testing.T) {
	load := killWithLoad(nemesis.StrandedWrites)

	sent := measure(load, 16*time.Second, writesFailingAt("n2"))
	require.Len(t, sent.Outages, 1)
	require.InDelta(t, 6, sent.Healthy.Silence.Seconds(), 0.2)
	require.InDelta(t, 6, sent.Recoveries[0].Took.Seconds(), 0.2)

	partly := measure(load, 16*time.Second, withoutOps(writesFailingAt("n2"), 6, 10))
	require.InDelta(t, 2, partly.Healthy.Silence.Seconds(), 0.2)

	promising := Availability{Nodes: five, Applied: load, Periods: periodsOf(load, five, 16*time.Second), Within: 3 * time.Second}
	require.Equal(t, checker.Unknown, scan(promising, history.History{Ops: writesFailingAt("n2")}).Status)
	require.Equal(t, checker.Unknown, scan(promising, history.History{Ops: withoutOps(writesFailingAt("n2"), 4, 6)}).Status)
	require.Equal(t, checker.Valid, scan(promising, history.History{Ops: withoutOps(writesFailingAt("n2"), 6, 10)}).Status)
}

func TestHeldBackWritesExemptOnlyTheirOwnTime(t *testing.T) {
	for heldFrom, want := range map[float64]checker.Status{5: checker.Unknown, 7: checker.Invalid} {
		s := newScene(growing, withoutOps(writesFailingAt("n2"), heldFrom, 10)...)
		s.applied, s.periods = killWithLoad(nemesis.StrandedWrites), []Period{{0, 16 * time.Second, Healthy}}
		require.Equal(t, want, s.judge("available: true").Status, "held from %v s", heldFrom)
	}
}

func TestOnlyItsOriginMakesAnExpectationAPromise(t *testing.T) {
	// One early write fails. That misses a written expectation, but is too little to show a broken promise.
	s := newScene(growing, write(10.5, 10.6, history.Failed), write(15, 15.1, history.OK))
	require.Equal(t, checker.Invalid, s.judge("recovers-within: 3s").Status)

	s.isPromised = true
	require.Equal(t, checker.Unknown, s.judge("recovers-within: 3s").Status)
}

func TestAMajorityIsBlamedOnlyIfItWasAskedToWrite(t *testing.T) {
	namesNoLeader := func(history.NodeID, float64) cluster.Status { return cluster.Status{Last: 1} }

	for name, c := range map[string]struct {
		status statusFunc
		asked  []history.NodeID
		want   checker.Status
	}{
		"nobody":            {electing("n2", 5), nil, checker.Unknown},
		"a follower":        {electing("n2", 5), []history.NodeID{"n3"}, checker.Unknown},
		"the leader":        {electing("n2", 5), []history.NodeID{"n2"}, checker.Invalid},
		"nobody is elected": {electing("n2", 11), []history.NodeID{"n1"}, checker.Invalid},
		"one survivor":      {namesNoLeader, []history.NodeID{"n1", "n3"}, checker.Unknown},
		"both survivors":    {namesNoLeader, []history.NodeID{"n2", "n3"}, checker.Invalid},
		"many redirects":    {namesNoLeader, slices.Repeat([]history.NodeID{"n2"}, 30), checker.Invalid},
	} {
		var ops []history.Op
		send := func(op history.Op, nodes ...history.NodeID) {
			for _, op.Node = range nodes {
				ops = append(ops, op)
			}
		}
		send(write(4.1, 4.2, history.Failed), "n1", "n2", "n3")
		send(write(8, 8.1, history.Failed), c.asked...)
		send(write(12, 12.1, history.OK), "n2")

		s := newScene(c.status, ops...)
		s.applied, s.periods, s.isPromised = killWithLoad(""), []Period{{0, 16 * time.Second, Healthy}}, true
		require.Equal(t, c.want, s.judge("recovers-within: 5s").Status, name)
	}
}
