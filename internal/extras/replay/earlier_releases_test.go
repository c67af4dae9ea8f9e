package replay

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/history"
	"senkei/internal/extras/replay/proof"
	"senkei/internal/extras/replay/recording"
	"senkei/internal/run/experiment"
	"senkei/internal/virtual/job"
	"senkei/nemesis"
)

func threeNodeSpec(runtime string, faults ...nemesis.Step) experiment.Spec {
	return experiment.Spec{Test: harness.Test{Runtime: runtime, Nodes: []history.NodeID{"n1", "n2", "n3"}}, Faults: faults}
}

func TestOnlyAnOldBaselineIsDoubted(t *testing.T) {
	for name, c := range map[string]struct {
		version             string
		seededTimers        bool
		failovers           int
		isDoubted, isWarned bool
	}{
		"release 7":                {isDoubted: true, isWarned: true},
		"release 8":                {seededTimers: true},
		"release 8, on an old run": {failovers: 4},
		"today, on an old run":     {version: "today"},
		"another version":          {version: "yesterday", seededTimers: true, isWarned: true},
	} {
		kept := &recording.Scenario{Version: c.version, Before: harness.Replays{Tries: 10, Found: 10, Failovers: c.failovers}}
		kept.Test.SeededTimers = c.seededTimers

		var s Session
		var trial proof.Trial
		s.options.Version = "today"
		s.allowForVersion(&trial, kept)
		require.Equal(t, c.isDoubted, trial.Difference != nil, name)
		require.Equal(t, c.isWarned, len(trial.Caveats) > 0, name)
	}
}

func TestAStepDiffersOnlyIfItCannotRunAsRecorded(t *testing.T) {
	const second = nemesis.Duration(time.Second)
	for name, c := range map[string]struct {
		runtime string
		fault   nemesis.Fault
		fired   string
		differs bool
	}{
		"simulated long delay":     {harness.Virtual, nemesis.Delay{Delay: 4 * second, Jitter: second}, "1.1=10", false},
		"simulated low bandwidth":  {harness.Virtual, nemesis.Bandwidth{Kbps: 8}, "1.1=10", false},
		"delay that was skipped":   {harness.Virtual, nemesis.Traffic{Delay: 9 * second}, "none", true},
		"real short delay":         {"local", nemesis.Delay{Delay: 3 * second, Jitter: second}, "1.1=10", false},
		"real long delay":          {"local", nemesis.Delay{Delay: 4 * second, Jitter: second}, "1.1=10", true},
		"real high bandwidth":      {"local", nemesis.Bandwidth{Kbps: 1000}, "1.1=10", false},
		"real low bandwidth":       {"local", nemesis.Bandwidth{Kbps: 64}, "1.1=10", true},
		"fault that was confirmed": {harness.Virtual, nemesis.Clients{}, "1.1=10", false},
		"fault that was missed":    {harness.Virtual, nemesis.Clients{}, "none", true},
		"kill of a crashed node":   {harness.Virtual, nemesis.Kill{}, "none", false},
	} {
		run := &experiment.Run{Spec: threeNodeSpec(c.runtime, nemesis.Step{Fault: c.fault})}
		run.Result.Fired = []int{1}

		difference := differenceInSteps(run, harness.Replays{Tries: 10, Found: 10, Fired: c.fired})
		require.Equal(t, c.differs, difference != "", "%s: %s", name, difference)
	}
}

func TestOnlyOldRunsKeepLongDelays(t *testing.T) {
	delay := func(d time.Duration) nemesis.Schedule {
		return nemesis.Schedule{{Fault: nemesis.Delay{Delay: nemesis.Duration(d)}}}
	}
	require.True(t, job.KeepsLongDelays(harness.Test{}, delay(4200*time.Millisecond)))
	require.False(t, job.KeepsLongDelays(harness.Test{SeededTimers: true}, delay(4200*time.Millisecond)))
	require.False(t, job.KeepsLongDelays(harness.Test{}, delay(time.Minute)), "release 7 healed it at once")
}

func TestAWaitForATakeoverDiffersOnlyIfItWasCutShort(t *testing.T) {
	wait := nemesis.Step{
		Scene: "hermit", For: 15 * time.Second, EndsAfter: nemesis.Events{nemesis.Takeover},
		Fault: nemesis.Pause{Targets: nemesis.Targets{Spec: nemesis.Leader}},
	}
	spec := threeNodeSpec(harness.Virtual, wait, wait)
	lasting := func(first, second time.Duration) history.History {
		return history.History{Faults: []history.Span{
			{ID: 1, Kind: "pause", End: first},
			{ID: 2, Kind: "pause", Start: time.Minute, End: time.Minute + second},
		}}
	}

	require.Contains(t, differenceInHistory(spec, lasting(wait.For, 4*time.Second)), "step 2")
	require.Empty(t, differenceInHistory(spec, lasting(wait.For, wait.For)))
	require.Empty(t, differenceInHistory(spec, lasting(wait.For, time.Second)))
	require.Empty(t, differenceInHistory(spec, lasting(4*time.Second, 4*time.Second)))
}

func TestAFaultOnTheLeaderDiffersOnlyIfTermsBeganAgain(t *testing.T) {
	onLeader := threeNodeSpec(harness.Virtual, nemesis.Step{Fault: nemesis.Pause{Targets: nemesis.Targets{Spec: nemesis.Leader}}})
	onAll := threeNodeSpec(harness.Virtual, nemesis.Step{Fault: nemesis.Pause{Targets: nemesis.Targets{Spec: nemesis.All}}})
	after := func(firstTerm uint64, next history.LeaderChange) history.History {
		return history.History{
			Leaders: []history.LeaderChange{{Node: "n1", Term: firstTerm}, next},
			Faults:  []history.Span{{ID: 1, From: 10}},
		}
	}

	require.Contains(t, differenceInHistory(onLeader, after(3, history.LeaderChange{Position: 5, Node: "n2", Term: 1})), "terms")
	require.Empty(t, differenceInHistory(onAll, after(3, history.LeaderChange{Position: 5, Node: "n2", Term: 1})))
	require.Empty(t, differenceInHistory(onLeader, after(3, history.LeaderChange{Position: 5, Node: "n1", Term: 1})))
	require.Empty(t, differenceInHistory(onLeader, after(3, history.LeaderChange{Position: 5, Node: "n2", Term: 4})))
	require.Empty(t, differenceInHistory(onLeader, after(3, history.LeaderChange{Position: 20, Node: "n2", Term: 1})))
	require.Empty(t, differenceInHistory(onLeader, after(0, history.LeaderChange{Position: 5, Node: "n2"})))
}
