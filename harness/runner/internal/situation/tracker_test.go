package situation

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

var fiveNodes = []history.NodeID{"n1", "n2", "n3", "n4", "n5"}

// An event happens at the given time, and takes less than a second.
type event func(t *Tracker, now time.Duration)

func nodes(names ...history.NodeID) nemesis.Targets { return nemesis.Targets{Names: names} }

func only(f nemesis.Fault) event {
	return func(t *Tracker, now time.Duration) {
		bound, _ := f.Bind(nemesis.View{Nodes: fiveNodes})
		t.SetFaults(nemesis.Schedule{{At: now, Led: "n1", Fault: bound}}, now)
	}
}

func isolate(names ...history.NodeID) event {
	return only(nemesis.Partition{Shape: nemesis.Isolate, Targets: nodes(names...)})
}

func heal(t *Tracker, now time.Duration) { t.SetFaults(nil, now) }

func poll(all ...cluster.Status) event {
	return func(t *Tracker, now time.Duration) { t.AddPoll(all, now) }
}

func leads(n history.NodeID, term uint64) event {
	return poll(cluster.Status{Node: n, Leader: n, IsLeader: true, Term: term, First: 1, Last: 50, Commit: 50})
}

func succeeds(f history.Func, n history.NodeID) event {
	return func(t *Tracker, now time.Duration) {
		t.AddOp(history.Op{In: history.Input{F: f, Value: "1"}, Node: n, Outcome: history.OK, Start: now, End: now + 1}, false)
	}
}

func TestASituationNeedsEachOfItsEvents(t *testing.T) {
	pause := only(nemesis.Pause{Targets: nodes("n2")})
	lagging := cluster.Status{Node: "n2", Leader: "n1", Last: 10}
	voter := cluster.Status{Node: "n3", Last: 52, Commit: 52, LastTerm: 2}
	conflict := poll(cluster.Status{Node: "n2", Last: 60, LastTerm: 1}, voter)
	campaigns := func(n history.NodeID) event { return poll(cluster.Status{Node: n, Term: 2, Candidate: true}) }
	write := succeeds(history.Write, "n3")

	for want, story := range map[name][]event{
		leaderInMinority:     {isolate("n1", "n2"), leads("n3", 2), write},
		deposedLeaderRead:    {isolate("n1"), leads("n3", 2), write, succeeds(history.Read, "n1")},
		newLeaderRead:        {isolate("n1"), succeeds(history.Read, "n3"), leads("n3", 2), write},
		rivalCandidates:      {campaigns("n2"), campaigns("n3")},
		longerStaleLog:       {conflict},
		shorterLog:           {poll(cluster.Status{Node: "n2", Last: 40, LastTerm: 2}, voter)},
		restartAfterConflict: {conflict, only(nemesis.Kill{Targets: nodes(fiveNodes...)})},
		logCatchUp:           {pause, heal, poll(lagging), pause, leads("n2", 2)},
		snapshotCatchUp:      {pause, heal, poll(lagging), pause, heal, poll(cluster.Status{Node: "n2", Snapshots: 1}), leads("n2", 2)},
	} {
		require.Contains(t, play(story...), want)
		for i := range story {
			require.NotContains(t, play(slices.Delete(slices.Clone(story), i, i+1)...), want, "without event %d", i)
		}
	}
}

func TestNearMissesAreNoSituations(t *testing.T) {
	stale, voter := cluster.Status{Node: "n2", Last: 60, LastTerm: 1}, cluster.Status{Node: "n3", Last: 52, LastTerm: 2}
	elected, write, read := leads("n3", 2), succeeds(history.Write, "n3"), succeeds(history.Read, "n1")

	for miss, story := range map[string][]event{
		"the old leader is dead":                              {only(nemesis.Kill{Targets: nodes("n1")}), elected, write, read},
		"the old leader is back":                              {isolate("n1"), elected, write, heal, read},
		"the read comes before the write":                     {isolate("n1"), elected, read, write},
		"only the minority writes":                            {isolate("n1", "n2"), elected, succeeds(history.Write, "n2")},
		"the new leader is asked later":                       {isolate("n1"), elected, succeeds(history.Read, "n3"), write},
		"the stale node is cut off, and all nodes only pause": {isolate("n2"), poll(stale, voter), only(nemesis.Pause{Targets: nodes(fiveNodes...)})},
	} {
		require.Empty(t, play(story...), miss)
	}
}

// play returns the situations of a story that begins with n1 as the leader, after some earlier fault.
func play(story ...event) []name {
	t := NewTracker(Setup{Nodes: fiveNodes, ReportsLeader: true})
	for i, happen := range append([]event{leads("n1", 1), heal}, story...) {
		happen(t, time.Duration(i+1)*time.Second)
	}
	return slices.Collect(maps.Keys(t.seen))
}

func TestAStoreIsNotBlamedForWhatItDoesNotReport(t *testing.T) {
	tracker := NewTracker(Setup{Nodes: fiveNodes, ReportsLeader: true})
	scene := "isolate-leader-kill-next"
	require.Len(t, tracker.Missed(scene), 1)

	leads("n1", 1)(tracker, time.Second)
	require.Len(t, tracker.Missed(scene), 2)
}

func TestAStaleLogIsSeenAlthoughTheElectionFallsBetweenTwoPolls(t *testing.T) {
	apart := poll(cluster.Status{Node: "n1", Last: 60, LastTerm: 1}, cluster.Status{Node: "n4", Leader: "n3", Last: 52, LastTerm: 2})
	require.Contains(t, play(isolate("n1"), apart, isolate("n3")), longerStaleLog)
	require.NotContains(t, play(isolate("n1"), apart, heal), longerStaleLog)
}
