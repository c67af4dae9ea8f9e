package liveness

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/record/polling"
	"senkei/history"
	"senkei/nemesis"
)

func TestSilentNodesAreNotBlamedOnAShortStep(t *testing.T) {
	seen := runData{observations: []polling.Observation{{SentAt: 3 * time.Second, ReceivedAt: 4 * time.Second, Unresponsive: true}}}
	require.Contains(t, seen.tooFewAnswers(2*time.Second, 9*time.Second).Reason, "leave at least one node running")
	require.Contains(t, seen.tooFewAnswers(2*time.Second, 3*time.Second).Reason, "make the step longer")
}

func TestOperationsAfterAClockJumpMeetIt(t *testing.T) {
	nodes := []history.NodeID{"n1"}
	jump := nemesis.Clock{Targets: nemesis.Targets{Names: nodes}, Jump: nemesis.Duration(time.Second)}
	a := Availability{
		Applied: nemesis.Schedule{{At: time.Second, Fault: jump}}, Nodes: nodes, Periods: []Period{{To: time.Minute}},
	}
	for start, want := range map[time.Duration]int{500 * time.Millisecond: 0, 1500 * time.Millisecond: 1} {
		h := history.History{Ops: []history.Op{{Outcome: history.OK, Start: start, End: start + time.Millisecond}}}
		require.Equal(t, want, a.hits(a.collectStats(h.ByKey()))[0].Operations, start)
	}
}

func TestAFaultOnLinksHitsTheirEnds(t *testing.T) {
	for _, c := range []struct {
		nodes       int
		fault, role string // n3 leads
	}{
		{5, "delay, delay: 20ms, links: [n1>n2]", "followers"},
		{3, "delay, delay: 20ms, links: [n1>n2]", "followers"},
		{5, "delay, delay: 20ms, links: [n1>n3]", "leader"},
		{3, "delay, delay: 20ms, targets: [n1]", "followers"},
		{5, "delay, delay: 20ms, targets: [n1, n2]", "followers"},
		{5, "delay, delay: 20ms, targets: [n3], direction: out", "leader"},
		{5, "delay, delay: 20ms, targets: [n1, n2, n3, n4, n5]", "all"},
		{3, "flap, period: 200ms, targets: [n1]", "followers"},
		{3, "partition, shape: links, links: [n1>n2, n2>n1]", "followers"},
		{5, "partition, shape: ring", "all"},
	} {
		applied, err := nemesis.ReadSchedule(strings.NewReader("- {at: 0s, for: 1s, fault: "+c.fault+"}"), nemesis.Kinds())
		require.NoError(t, err)
		applied[0].Led = "n3"
		a := Availability{Applied: applied, Nodes: five[:c.nodes]}

		damage := Rebind(applied[0].Fault, a.Nodes).Damage()
		require.Equal(t, c.role, role(damage, cluster.Roles{}.For(a.Nodes), "n3"), c.fault)
	}
}

func TestOperationsMeetARequestThatIsStillUnanswered(t *testing.T) {
	kinds := nemesis.Kinds().With(nemesis.Definition{Name: "compact", Momentary: true, Maintenance: true})
	applied, err := nemesis.ReadSchedule(strings.NewReader("- {at: 8s, for: 0s, begun: 3s, fault: compact, targets: [n1]}"), kinds)
	require.NoError(t, err)

	a := Availability{Applied: applied, Nodes: []history.NodeID{"n1"}, Periods: []Period{{To: time.Minute}}}
	for start, want := range map[time.Duration]int{2 * time.Second: 0, 4 * time.Second: 1} {
		h := history.History{Ops: []history.Op{{Outcome: history.OK, Start: start, End: start + time.Millisecond}}}
		require.Equal(t, want, a.hits(a.collectStats(h.ByKey()))[0].Operations, start)
	}
}
