package runner

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker/promise"
	"senkei/history"
	"senkei/nemesis"
)

func TestAnOutageNeedsAllNodesToCrash(t *testing.T) {
	kill := func(begun, at, until time.Duration, nodes ...history.NodeID) nemesis.Step {
		return nemesis.Step{Begun: begun * time.Second, At: at * time.Second, For: (until - at) * time.Second, Fault: nemesis.Kill{Targets: nemesis.Targets{Names: nodes}}}
	}
	pause := nemesis.Step{Begun: time.Second, At: time.Second, For: time.Hour, Fault: nemesis.Pause{Targets: nemesis.Targets{Names: []history.NodeID{"n1"}}}}
	for _, c := range []struct {
		applied nemesis.Schedule
		want    []promise.Outage
	}{
		{nemesis.Schedule{kill(1, 2, 9, "n1"), kill(3, 4, 8, "n2")}, []promise.Outage{{From: 3 * time.Second, To: 8 * time.Second}}},
		{nemesis.Schedule{kill(1, 2, 3, "n1"), kill(4, 5, 6, "n2")}, nil},
		{nemesis.Schedule{pause, kill(3, 4, 8, "n2")}, nil},
		{nemesis.Schedule{kill(1, 2, 3, "n1", "n2"), kill(5, 6, 7, "n2", "n1")}, []promise.Outage{{From: time.Second, To: 3 * time.Second}, {From: 5 * time.Second, To: 7 * time.Second}}},
	} {
		require.Equal(t, c.want, outagesOf(c.applied, []history.NodeID{"n1", "n2"}))
	}
}

func TestDefinedFaultIsAnOutageByItsEffect(t *testing.T) {
	for d, outages := range map[nemesis.Definition]int{{Name: "kill"}: 0, {Name: "stop", Effect: nemesis.Crashes}: 1} {
		text := "- {at: 1s, for: 1s, targets: [n1], fault: " + d.Name + "}"
		applied, err := nemesis.ReadSchedule(strings.NewReader(text), nemesis.Kinds().With(d))
		require.NoError(t, err)
		require.Len(t, outagesOf(applied, []history.NodeID{"n1"}), outages, d.Name)
	}
}
