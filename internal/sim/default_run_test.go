package sim_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/sim"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

// aimedScenes lists the default scenes of a store with a leader and registers, as the manual does.
var aimedScenes = []string{
	"pause-leader-reads", "kill-all-twice", "restart-follower-lose-leader", "isolate-leader-kill-next", "delay-all-kill-leader",
	"kill-all-after-conflict", "kill-follower-twice", "pause-follower-burst", "depose-leaders", "isolate-leader-reads",
}

// newDefaultTest returns the test of a default run without --time.
func newDefaultTest(nodes int) harness.Test {
	test := newSceneTest(nemesis.DefaultMix, nodes, 3*time.Minute)
	test.TimeMin = harness.Duration(time.Minute)
	return test
}

// playDefaultTest returns the record and the history of a valid run.
func playDefaultTest(t *testing.T, test harness.Test, electionTimeout time.Duration) (record.Record, history.History) {
	schedule, err := harness.Plan(test, nemesis.Kinds(), sim.Offers())
	require.NoError(t, err)
	result, dir := playSchedule(t, test, schedule, electionTimeout)
	require.Equal(t, "valid", result.Verdict, result.Reason)

	ended, err := dir.ReadTest()
	require.NoError(t, err)
	h, err := history.ReadFile(dir.History())
	require.NoError(t, err)
	return ended, h
}

func countPlays(played []string, scene string) (plays int) {
	for _, name := range played {
		if name == scene {
			plays++
		}
	}
	return plays
}

func TestADefaultRunEndsWhenItHasPlayedEveryScene(t *testing.T) {
	for electionTimeout, longest := range map[time.Duration]time.Duration{
		250 * time.Millisecond: 75 * time.Second,
		time.Second:            150 * time.Second,
	} {
		t.Run(fmt.Sprint("elections of ", electionTimeout), func(t *testing.T) {
			ended, _ := playDefaultTest(t, newDefaultTest(3), electionTimeout)

			require.Subset(t, ended.Played, aimedScenes)
			require.Subset(t, aimedScenes, ended.Played)
			require.GreaterOrEqual(t, countPlays(ended.Played, scenes.PauseScene), 5)
			require.GreaterOrEqual(t, countPlays(ended.Played, scenes.KillScene), 3)

			require.GreaterOrEqual(t, time.Duration(ended.Time), time.Minute)
			require.Less(t, time.Duration(ended.Time), longest)
		})
	}
}

func TestADefaultRunWithFewScenesStillLastsAMinute(t *testing.T) {
	ended, _ := playDefaultTest(t, newDefaultTest(1), 250*time.Millisecond)
	require.Subset(t, ended.Played, []string{"kill-all-twice", "kill-pause-partition", "kill-leader-hold-locks"})
	require.InDelta(t, 65, time.Duration(ended.Time).Seconds(), 5)
}

func TestADefaultRunOnASlowStoreEndsAfterThreeMinutes(t *testing.T) {
	ended, _ := playDefaultTest(t, newDefaultTest(3), 8*time.Second)
	require.Equal(t, 3*time.Minute, time.Duration(ended.Time-ended.StartUp))
	require.Regexp(t, `did not finish .*--time=[45]m`, fmt.Sprint(ended.NotTested))
}

func TestOnlyQuickRepeatsComeBeforeTheOtherScenes(t *testing.T) {
	morePauses := slices.Repeat([]string{scenes.PauseScene}, 4)
	for electionTimeout, want := range map[time.Duration][]string{
		250 * time.Millisecond: slices.Concat(aimedScenes[:4], morePauses, aimedScenes[4:]),
		2 * time.Second:        aimedScenes,
	} {
		t.Run(fmt.Sprint("elections of ", electionTimeout), func(t *testing.T) {
			ended, _ := playDefaultTest(t, newSceneTest(nemesis.DefaultMix, 3, 110*time.Second), electionTimeout)
			require.Equal(t, want, []string(ended.Played[:min(len(want), len(ended.Played))]))
			require.Equal(t, 110*time.Second, time.Duration(ended.Time-ended.StartUp))
		})
	}
}

func TestPacedClientsGetManyKillsOfBusyNodes(t *testing.T) {
	test := newDefaultTest(3)
	test.Rate = 50
	_, h := playDefaultTest(t, test, 250*time.Millisecond)

	busyKills := 0
	for _, fault := range h.Faults {
		wroteJustBefore := func(op history.Op) bool {
			return op.Wrote() && op.End <= fault.Start && op.End > fault.Start-20*time.Millisecond
		}
		if fault.Kind == "kill" && fault.Targets == `["n1","n2","n3"]` && slices.ContainsFunc(h.Ops, wroteJustBefore) {
			busyKills++
		}
	}
	require.GreaterOrEqual(t, busyKills, 13)
}

func TestALargeClusterNeedsFewerKills(t *testing.T) {
	for nodes, want := range map[int]int{3: 3, 5: 2} {
		ended, _ := playDefaultTest(t, newDefaultTest(nodes), 500*time.Millisecond)
		require.Equal(t, want, countPlays(ended.Played, scenes.KillScene), "%d nodes", nodes)
	}
}

func TestRepeatsShareTheTimeThatIsLeft(t *testing.T) {
	ended, _ := playDefaultTest(t, newDefaultTest(3), 2*time.Second)
	require.ElementsMatch(t, []string{scenes.PauseScene, scenes.KillScene}, slices.Compact(slices.Sorted(
		slices.Values(ended.Played[len(aimedScenes):][:3]),
	)))
}

func TestOnlyAStoreThatTheOtherScenesCoverGoesWithoutTheLastTwo(t *testing.T) {
	both := []string{scenes.RandomScene, scenes.LockScene}
	for name, c := range map[string]struct {
		change func(t *harness.Test)
		want   []string
	}{
		"the main test":     {func(t *harness.Test) {}, nil},
		"a short run":       {func(t *harness.Test) { t.Time, t.TimeMin = t.TimeMin, 0 }, nil},
		"a long run":        {func(t *harness.Test) { t.TimeMin = 0 }, both},
		"locks":             {func(t *harness.Test) { t.Workload, t.MajorityServes = "lock", true }, both[1:]},
		"a user's workload": {func(t *harness.Test) { t.Workload = "mine" }, both[1:]},
		"two nodes":         {func(t *harness.Test) { t.Nodes = t.Nodes[:2] }, both},
		"few clients":       {func(t *harness.Test) { t.Clients = 2 }, both},
		"skipped faults":    {func(t *harness.Test) { t.Skip = nemesis.Skip{"partition"} }, both},
	} {
		test := newDefaultTest(3)
		c.change(&test)
		schedule, err := harness.Plan(test, nemesis.Kinds(), sim.Offers())
		require.NoError(t, err)

		for _, scene := range both {
			isPlanned := slices.ContainsFunc(schedule, func(s nemesis.Step) bool { return s.Scene == scene })
			require.Equal(t, slices.Contains(c.want, scene), isPlanned, "%s: %s", name, scene)
		}
	}
}

func TestACrashForGoodIsPlannedInTheFirstPlayOfItsScene(t *testing.T) {
	for seed := range uint64(200) {
		test := newDefaultTest(3)
		test.Seed, test.Crash = seed, record.CrashStop
		schedule, err := harness.Plan(test, nemesis.Kinds(), sim.Offers())
		require.NoError(t, err)

		kill := schedule[slices.IndexFunc(schedule, func(s nemesis.Step) bool { return s.Fault.Kind() == "kill" })]
		firstPlay := schedule[slices.IndexFunc(schedule, func(s nemesis.Step) bool { return s.Scene == kill.Scene })]
		require.Equal(t, firstPlay.At, kill.At, "seed %d", seed)
	}
}
