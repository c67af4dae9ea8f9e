package durability_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/durability"
	"senkei/checker/linearizable"
	"senkei/checker/models"
	"senkei/history"
)

func TestALossIsBlamedOnTheFaultsBetweenItsLastSightingAndItsFirstMiss(t *testing.T) {
	const (
		write  = "+0 leads n3\n+1 p1 write 1\n+1 p1 =\n"
		sees   = "+500 p2 read\n+1 p2 = 1\n"
		misses = "+500 p3 read\n+1 p3 = null\n"
	)
	fault := func(name string) string { return "+1000 cut " + name + "\n+100 healed\n" }
	explain := func(text string) string {
		v := durability.Replicas{}.Check(t.Context(), linearizable.Of(models.Register{}), "x", parseHistory(t, text),
			checker.Limits{})

		require.Equal(t, checker.Invalid, v.Status)
		return strings.Join(v.Because()[1:], " ")
	}
	for before := 1; before < 7; before++ {
		for after := 1; after < 12; after += 2 {
			got := explain(write + fault("early") + "+1 leads n4\n" + strings.Repeat(sees, before) +
				fault("guilty") + strings.Repeat(misses, after) + fault("late") + misses)
			require.Contains(t, got, "guilty")
			require.NotRegexp(t, "early|late,|No fault", got)
		}
	}
	require.Contains(t, explain(write+"+1880 leads n4\n"+fault("guilty")+misses), "guilty", "after the failover")
	require.Contains(t, explain(write+"+1880 leads n3\n"+misses), "n3, which was elected again")
	require.Contains(t, explain(write+fault("n5")+misses), "n5", "on another node")
	require.Contains(t, explain(write+fault("early")+sees+misses+fault("late")+misses), "early",
		"before the last sighting")
	require.NotContains(t, explain(write+misses+fault("late")+misses), "No fault")
}

func TestAFaultThatEndedBeforeTheWriteIsNotInForceBetween(t *testing.T) {
	h := parseHistory(t, "+0 leads n3\n+100 cut early\n+1 leads n4\n+100 healed\n+1000 p1 write 1\n+1 p1 =\n"+
		"+2000 p3 read\n+1 p3 = null\n")
	v := durability.Replicas{}.Check(t.Context(), linearizable.Of(models.Register{}), "x", h, checker.Limits{})
	require.Contains(t, strings.Join(v.Because(), " "), "In force since n4 was elected: partition early")
}

func TestALongListOfFaultsKeepsTheWidest(t *testing.T) {
	h := parseHistory(t, "+1 p1 write 1\n+1 p1 =\n"+strings.Repeat("+1000 cut n1\n+1 healed\n", 6)+
		"+1 cut n1,n2,n3\n+1 healed\n+1 p2 read\n+1 p2 = null")
	nodes := []history.NodeID{"n1", "n2", "n3"}
	h.Ops[1].Node = "n2"
	v := durability.Replicas{Nodes: nodes}.Check(t.Context(), linearizable.Of(models.Register{}), "x", h, checker.Limits{})
	require.Regexp(t, "n1,n2,n3 at .* s; and 4 more", strings.Join(v.Because(), " "))
}

func TestAStaleReadDoesNotDateALoss(t *testing.T) {
	const (
		writes = "+1 p1 write 1\n+1 p1 =\n+1 p1 write 2\n+1 p1 =\n"
		sees   = "+500 p2 read\n+1 p2 = 2\n"
		old    = "+500 p3 read\n+1 p3 = 1\n"
		guilty = "+1000 cut guilty\n+100 healed\n"
		other  = "+1000 cut other\n+100 healed\n"
	)
	explain := func(lag time.Duration, text string) string {
		v := durability.Replicas{Lag: lag}.Check(t.Context(), linearizable.Of(models.Register{}), "x",
			parseHistory(t, writes+text+"+9000 p3 read\n+1 p3 = 1\n"), checker.Limits{})
		require.Equal(t, checker.LostForGood, v.Kind)
		return strings.Join(v.Because(), " ")
	}
	for _, lag := range []time.Duration{0, time.Second} {
		got := explain(lag, sees+guilty+old+old+other+old)
		require.Contains(t, got, "process 2's read on n1 found 2, but", "the older value is no sighting")
		require.Contains(t, got, "In force between: partition guilty")
		require.NotContains(t, got, "other")
	}
	for n := 1; n < 9; n++ {
		got := explain(time.Second, strings.Repeat(old, 20)+sees+guilty+strings.Repeat(old, n))
		require.Contains(t, got, "In force between: partition guilty", "a lagging replica missed it before it was lost")
	}
	require.Contains(t, explain(time.Second, sees+guilty+old+sees+other+old), "guilty",
		"a lagging replica still had it after it was lost")
}
