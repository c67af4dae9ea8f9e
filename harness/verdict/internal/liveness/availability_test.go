package liveness

import (
	"maps"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
	"senkei/nemesis"
)

func TestWritesOnImpairedNodesAreCounted(t *testing.T) {
	e := &checker.Availability{Healthy: checker.Service{Time: 20 * time.Millisecond, Asked: 4, Acknowledged: 4}}
	impaired := checker.Service{Time: 6 * time.Second, Asked: 562, Acknowledged: 554}
	require.Equal(t, []string{"With impaired nodes or links (6.0 s): 554 of 562 writes succeeded."},
		describeAvailability(e, impaired, 0, nil))
	require.Equal(t, []string{"Besides, too many nodes were down, starting or cut off for about 6.0 s."},
		describeAvailability(e, checker.Service{}, 6*time.Second, nil))
}

func TestTheStartOfClientProgramsIsNoOutage(t *testing.T) {
	hasOutage := func(ops ...history.Op) bool {
		a := Availability{Periods: []Period{{0, 10 * time.Second, Healthy}}, ProgramStartTimeout: time.Minute}
		return len(a.collectStats(maps.All(map[string][]history.Op{"k": ops})).outages(nil)) > 0
	}
	silent, served := lostWrite(1, 3, history.ClientSilent), write(9, 9.1, history.OK)

	require.False(t, hasOutage(silent, served))
	require.True(t, hasOutage(silent))
	require.True(t, hasOutage(write(0, 0.1, history.OK), silent, served))
	require.True(t, hasOutage(lostWrite(1, 3, history.OtherError), served))
}

func TestAHangIsNotTakenForTheStartOfClientPrograms(t *testing.T) {
	// The programs answer nothing until the given second. From then on, the store serves.
	check := func(silentUntil float64, applied ...nemesis.Step) checker.Verdict {
		var ops []history.Op
		for at := 0.0; at < 100; at++ {
			if at < silentUntil {
				ops = append(ops, lostWrite(at, at+1, history.ClientSilent))
			} else {
				ops = append(ops, write(at, at+0.1, history.OK))
			}
		}

		a := Availability{
			Nodes:               []history.NodeID{"n1", "n2", "n3"},
			Applied:             applied,
			Periods:             []Period{{0, 100 * time.Second, Healthy}},
			Within:              10 * time.Second,
			ProgramStartTimeout: time.Minute,
		}
		return a.Scan(maps.All(map[string][]history.Op{"k": ops}), nil)
	}
	pauseAt := func(at time.Duration) nemesis.Step {
		return nemesis.Step{At: at, For: 2 * time.Second, Fault: nemesis.Pause{}}
	}

	t.Run("after a minute", func(t *testing.T) {
		require.Equal(t, checker.Valid, check(55).Status)

		v := check(90)
		require.Equal(t, checker.Unknown, v.Status)
		require.Contains(t, v.Reason, "no write succeeded")
	})

	t.Run("after a fault", func(t *testing.T) {
		require.Equal(t, checker.Valid, check(30, pauseAt(40*time.Second)).Status)

		v := check(30, pauseAt(time.Second))
		require.Equal(t, checker.Unknown, v.Status)
		require.Contains(t, v.Reason, "no write succeeded")
	})
}
