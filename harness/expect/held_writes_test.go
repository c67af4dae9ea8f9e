package expect

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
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

func TestAStallOfSenkeiMissesNoExpectation(t *testing.T) {
	s := newScene(growing, writesFailingAt("n2")...)
	s.periods = []Period{{0, 16 * time.Second, Healthy}}
	require.Equal(t, checker.Invalid, s.judge("recovers-within: 5s").Status)

	s.observations = slices.DeleteFunc(s.observations, func(o Observation) bool {
		return o.Asked > 4*time.Second && o.Asked < 10*time.Second
	})
	require.Equal(t, checker.Unknown, s.judge("recovers-within: 5s").Status)
}
