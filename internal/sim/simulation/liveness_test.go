package simulation

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/internal/dev/testlevel"
	"senkei/nemesis"
)

func TestTheLastCutIsInTheHistory(t *testing.T) {
	p := planOf(t, 1, "calm")
	o := Run(p, register, Options{})
	i := slices.IndexFunc(o.History.Faults, func(s history.FaultInterval) bool { return s.Kind == history.CutOffForGood })
	require.GreaterOrEqual(t, i, 0)
	require.Equal(t, history.Never, o.History.Faults[i].To)
	require.Empty(t, o.Counts.Faults, "the plan has none")
}

func TestARemovalThatIsStillUnderWayIsInTheHistoryButNotCounted(t *testing.T) {
	const begin = 3 * time.Second
	remove := nemesis.Member{Targets: nemesis.Targets{Names: []history.NodeID{"n2"}}}

	for lasts, isConfirmed := range map[time.Duration]bool{time.Millisecond: false, 2 * time.Second: true} {
		p := planOf(t, 1, "calm")
		p.Operations, p.Final = nil, nil
		p.Faults, p.Safety = Faults{{At: begin, For: time.Minute, Fault: remove}}, begin+lasts
		o := Run(p, register, Options{})

		removal := o.History.Faults[slices.IndexFunc(o.History.Faults, func(s history.FaultInterval) bool { return s.ID == 1 })]
		require.Equal(t, history.Value(`["n2"]`), removal.Targets)
		require.Equal(t, [2]time.Duration{begin, p.Safety}, [2]time.Duration{removal.Start, removal.End})
		require.Equal(t, isConfirmed, removal.Certain().Start < removal.End)
		require.Equal(t, isConfirmed, !strings.Contains(removal.Text, "not confirmed"))
		require.Equal(t, isConfirmed, o.Counts.Faults["member"] == 1)
	}
}

func TestLivenessIsJudgedInNearlyAllRuns(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	var total Counts
	for seed := range uint64(100) {
		o := Run(planOf(t, seed, "swarm"), register, Options{})
		require.Empty(t, o.Class, "seed %d: %s", seed, o.Text())
		total.Add(o.Counts)
	}
	require.Less(t, total.Unsettled, 5)
}

func TestShrinkingSaysWhyItStopped(t *testing.T) {
	p := planOf(t, 1, "calm")
	p.Liveness = time.Nanosecond // too short for any final read
	calls := 0
	small, fails := Shrink(t.Context(), p, register, Options{ShrinkRuns: 3, ShrinkProgress: func(Shrunk) { calls++ }})
	require.True(t, fails)
	require.Equal(t, OutOfRuns, small.Stopped)
	require.Equal(t, 2, calls)

	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	small, _ = Shrink(ctx, p, register, Options{})
	require.Contains(t, small.Caveat(), "ran out of time")
}
