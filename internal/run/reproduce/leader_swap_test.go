package reproduce

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/internal/sim/simulation"
	"senkei/nemesis"
	"senkei/workloads"
)

func kill(at time.Duration, led history.NodeID, n ...history.NodeID) nemesis.Step {
	return nemesis.Step{At: at, For: time.Second, Led: led, Fault: nemesis.Kill{Targets: nemesis.Targets{Names: n}}}
}

func TestReplaySwapsLeaders(t *testing.T) {
	r := Recorded{
		Faults: nemesis.Schedule{kill(time.Second, "", "n1"), kill(3*time.Second, "n1", "n1", "n3"), kill(5*time.Second, "n2", "n1", "n3")},
	}
	r.Test.Clients = 1
	for range 4 {
		r.Operations = append(r.Operations, simulation.Operation{Node: "n1", Input: history.Input{F: history.Read, Key: "x"}})
	}
	w, faults := r.Again(workloads.Register())
	clients := w.Phases(workloads.Options{}).Main
	asks := func() history.NodeID {
		next := clients.Next(workloads.View{Free: []workloads.Client{{Node: "n2"}}})
		clients.Done(history.Op{})
		return next.Client.Node
	}
	require.EqualValues(t, "n1", asks())

	view := nemesis.View{Nodes: []history.NodeID{"n1", "n2", "n3"}, Leader: "n3"}
	for i, now := range []struct {
		hit  []history.NodeID
		asks history.NodeID
	}{
		{[]history.NodeID{"n1"}, "n1"}, // there was no leader then
		{[]history.NodeID{"n1", "n3"}, "n3"},
		{[]history.NodeID{"n1", "n2"}, "n1"},
	} {
		bound, err := faults[i].Fault.Bind(view)
		require.NoError(t, err)
		require.Equal(t, now.hit, nemesis.HitBy(bound), "%s", faults[i].Fault)
		require.Equal(t, now.asks, asks())
	}
	_, err := faults[1].Fault.Bind(nemesis.View{Nodes: view.Nodes})
	require.ErrorIs(t, err, nemesis.ErrNoLeader)
}

func TestReplaySwapsAGuessedLeaderForItsWholeScene(t *testing.T) {
	first := kill(time.Second, "", "n1")
	first.Guess = "n1"
	_, faults := Recorded{Faults: nemesis.Schedule{first, kill(3*time.Second, "", "n1")}}.Again(workloads.Register())
	view := nemesis.View{Nodes: []history.NodeID{"n1", "n2", "n3"}, Leader: "n3"}
	for _, step := range faults {
		bound, err := step.Fault.Bind(view)
		require.NoError(t, err)
		require.Equal(t, []history.NodeID{"n3"}, nemesis.HitBy(bound))
		view.Leader = ""
	}
}

func TestReplayAimsNoFaultAtANodeThatCrashedForGood(t *testing.T) {
	// In the original run, n1 led and was killed. Then n2 led, and n3 was hit.
	_, faults := Recorded{Faults: nemesis.Schedule{kill(time.Second, "n1", "n1"), kill(3*time.Second, "n2", "n3")}}.Again(workloads.Register())
	view := nemesis.View{Nodes: []history.NodeID{"n1", "n2", "n3"}, Leader: "n3"}
	bound, err := faults[0].Fault.Bind(view)
	require.NoError(t, err)

	view.Crashed, view.Leader = nemesis.HitBy(bound), "n1"
	bound, err = faults[1].Fault.Bind(view)
	require.NoError(t, err)
	require.Equal(t, []history.NodeID{"n2"}, nemesis.HitBy(bound))
}

func TestReplayKeepsTheDefinitionsOfItsFaults(t *testing.T) {
	defined := []nemesis.Definition{{Name: "compact", Momentary: true, Maintenance: true}, {Name: "reboot", Effect: nemesis.Crashes}}
	recorded, err := nemesis.ReadSchedule(strings.NewReader(
		"- {at: 1s, for: 0s, led: n1, fault: compact, targets: [n1]}\n- {at: 2s, for: 1s, led: n1, fault: reboot, targets: [n2]}\n",
	), nemesis.Kinds().With(defined...))
	require.NoError(t, err)

	_, faults := Recorded{Faults: recorded}.Again(workloads.Register())
	require.Equal(t, defined, faults.Definitions())
}
