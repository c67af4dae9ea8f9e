package situation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"senkei/history"
	"senkei/nemesis"
)

// basicsOf returns the basics of a story that begins with a write on the leader n1.
func basicsOf(reportsLeader bool, story ...event) Basics {
	t := NewTracker(Setup{Nodes: fiveNodes, ReportsLeader: reportsLeader})
	for i, happen := range append([]event{leads("n1", 1), succeeds(history.Write, "n1")}, story...) {
		happen(t, time.Duration(i+1)*time.Second)
	}
	return t.Basics()
}

func failsToWrite(n history.NodeID) event {
	return func(t *Tracker, now time.Duration) {
		t.AddOp(history.Op{In: history.Input{F: history.Write}, Node: n, Outcome: history.Failed, Start: now, End: now + 1}, false)
	}
}

func TestAFailoverHappensWhileTheLeaderIsAway(t *testing.T) {
	elected, write := leads("n3", 2), succeeds(history.Write, "n3")
	assert.True(t, basicsOf(true, isolate("n1"), elected, write).Failover)
	assert.True(t, basicsOf(true, isolate("n1"), write, elected).Failover, "polls are late")

	for miss, story := range map[string][]event{
		"the fault ends first":     {isolate("n1"), heal, elected, write},
		"the old leader answers":   {isolate("n1"), write},
		"the new one never serves": {isolate("n1"), elected, failsToWrite("n3")},
		"a follower is away":       {isolate("n2"), elected, write},
		"all nodes restart":        {only(nemesis.Kill{Targets: nodes(fiveNodes...)}), heal, elected, write},
	} {
		assert.False(t, basicsOf(true, story...).Failover, miss)
	}
	assert.Equal(t, time.Second, basicsOf(true, isolate("n1"), heal, elected, write).LongestWait)
}

func TestADelayHoldsALeaderOnlyUntilItIsKilled(t *testing.T) {
	delay := nemesis.Delay{Route: nemesis.Route{Targets: nodes("n1")}, Delay: nemesis.Duration(time.Second)}
	delayAndKill := func(t *Tracker, now time.Duration) {
		var inForce nemesis.Schedule
		for _, f := range []nemesis.Fault{delay, nemesis.Kill{Targets: nodes("n1")}} {
			bound, _ := f.Bind(nemesis.View{Nodes: fiveNodes})
			inForce = append(inForce, nemesis.Step{At: now, Led: "n1", Fault: bound})
		}
		t.SetFaults(inForce, now)
	}
	elected, write := leads("n3", 2), succeeds(history.Write, "n3")

	assert.True(t, basicsOf(true, only(delay), elected, write).Failover)
	assert.True(t, basicsOf(true, delayAndKill, elected, write).Failover)

	// The store serves only when the killed leader is back.
	assert.False(t, basicsOf(true, delayAndKill, elected, only(delay), write).Failover)
	assert.False(t, basicsOf(true, delayAndKill, only(delay), elected, write).Failover)
}

func TestNobodyWaitsForATakeoverFromASlowLeader(t *testing.T) {
	delay := nemesis.Delay{Route: nemesis.Route{Targets: nodes("n1")}, Delay: nemesis.Duration(time.Second)}
	assert.Zero(t, basicsOf(true, only(delay), failsToWrite("n3"), heal).LongestWait)

	// Of two nodes, a partition leaves neither with a majority.
	pair := NewTracker(Setup{Nodes: fiveNodes[:2], ReportsLeader: true})
	for i, happen := range []event{leads("n1", 1), succeeds(history.Write, "n1"), isolate("n1"), heal} {
		happen(pair, time.Duration(i+1)*time.Second)
	}
	assert.Equal(t, time.Second, pair.Basics().LongestWait)
}

func TestWithoutAReportedLeaderAFailoverShowsInTheService(t *testing.T) {
	fail, write := failsToWrite("n3"), succeeds(history.Write, "n3")
	assert.True(t, basicsOf(false, isolate("n1"), fail, write).Failover)
	eachAway := []event{isolate("n1", "n2"), write, isolate("n4", "n5"), write, isolate("n3"), succeeds(history.Write, "n1")}
	assert.True(t, basicsOf(false, eachAway...).Failover)
	assert.True(t, basicsOf(false, isolate("n1"), fail, write).UnreportedLeader)
	assert.True(t, basicsOf(false, isolate("n1"), fail, isolate("n2"), fail, write).UnreportedLeader)
	assert.False(t, basicsOf(false, eachAway...).UnreportedLeader, "the store may have no leader")

	for miss, story := range map[string][]event{
		"the service goes on":       {isolate("n2"), write},
		"a follower always refuses": {isolate("n2"), fail, succeeds(history.Write, "n1")},
		"the primary returns":       {isolate("n1"), fail, isolate("n2"), fail, write},
		"another wait never ends":   {isolate("n2"), fail, write, isolate("n1"), fail, fail, fail, fail, fail},
	} {
		assert.False(t, basicsOf(false, story...).Failover, miss)
	}
}

func TestABareMajorityHasNoNodeToSpare(t *testing.T) {
	write := succeeds(history.Write, "n1")
	assert.False(t, basicsOf(true, isolate("n2"), write).BareMajority)
	assert.True(t, basicsOf(true, isolate("n2", "n3"), write).BareMajority)
	assert.False(t, basicsOf(true, isolate("n2"), write, isolate("n2", "n3"), write).NeededReturnedNode)
	assert.True(t, basicsOf(true, isolate("n4"), write, isolate("n2", "n3"), write).NeededReturnedNode)
}

func TestOnlyARefusalWithAValueCounts(t *testing.T) {
	for found, want := range map[history.Value]bool{"1": true, history.Absent: false} {
		tracker := NewTracker(Setup{Nodes: fiveNodes})
		tracker.AddOp(history.Op{In: history.Input{F: history.CAS}, Out: history.Output{Value: found}, Outcome: history.OK}, false)
		assert.Equal(t, want, tracker.Basics().Refusal)
	}
}
