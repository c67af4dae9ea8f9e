package hunt

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/run/systems"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

func renames(files string, count int) cluster.DiskCallCount {
	return cluster.DiskCallCount{Call: cluster.CallRename, Files: files, Count: count}
}

// learn shows h a run in which three nodes restarted once, and made the given calls.
func learn(h *liveHunt, calls ...cluster.DiskCallCount) {
	all := nemesis.Targets{Names: []history.NodeID{"n1", "n2", "n3"}}
	applied := nemesis.Schedule{{Fault: nemesis.Kill{Targets: all}}, {Fault: nemesis.Pause{Targets: all}}}
	h.learnCrashPoints(h.attacks[0], record.Record{Outcome: record.Outcome{DiskCalls: calls}}, applied)
}

func untried(h *liveHunt, s stage) []*Attack {
	return slices.DeleteFunc(slices.Clone(h.attacks), func(a *Attack) bool { return a.stage != s || !a.isUntried() })
}

func TestTheTruncationOfALeftoverFileIsNoCrashPoint(t *testing.T) {
	h := newHunt(t)
	learn(h, cluster.DiskCallCount{Call: cluster.CallTruncate, Files: "log.new", Count: 1},
		cluster.DiskCallCount{Call: cluster.CallCreate, Files: "log.new", Count: 100})
	require.Equal(t, []string{"kill after create of log.new, without a restart"}, names(untried(h, likelyCrashPoints)))
}

func TestCrashPointsBeginWithARunningStoresChangesOfNames(t *testing.T) {
	h := newHunt(t)
	learn(h, renames("received", 1), renames("CURRENT", 3),
		cluster.DiskCallCount{Call: cluster.CallSync, Files: "meta", Count: 9}, renames("snapshot", 400))
	points := untried(h, likelyCrashPoints)
	require.Equal(t, []string{
		"kill after rename of snapshot, without a restart",
		"kill after rename of CURRENT",
		"kill after rename of received",
		"kill after rename of received, without a restart",
		"power cut before sync of meta",
	}, names(points))
	require.Zero(t, points[0].crash.Down)
	require.Equal(t, nemesis.Duration(100*time.Millisecond), points[1].crash.Down)
	require.Equal(t, nemesis.Follower, points[2].crash.Targets.Spec, "only a node that caught up made the call")
	require.Subset(t, names(h.attacks), []string{"kill after rename of snapshot", "kill after rename of CURRENT, without a restart"})
}

func TestLaterRunsAddCrashPoints(t *testing.T) {
	h := newHunt(t)
	learn(h, renames("log", 3))
	untried(h, likelyCrashPoints)[0].beginTry()
	learn(h, renames("snapshot", 40), renames("log", 43))
	require.Equal(t, []string{"kill after rename of snapshot, without a restart", "kill after rename of log, without a restart"},
		names(untried(h, likelyCrashPoints)))
	require.Len(t, h.attacks, len(newHunt(t).attacks)+2*4)
}

func TestRandomFileNamesDoNotHoldUpTheScenes(t *testing.T) {
	h := newHunt(t)
	for i := range 50 {
		for _, a := range untried(h, likelyCrashPoints) {
			a.beginTry()
		}
		learn(h, renames(fmt.Sprint("tmp", i), 100-i))
	}
	require.Empty(t, untried(h, likelyCrashPoints))
}

const maintenanceAndChoices = "maintenance: {defrag: {http: POST /defrag}}\nchoices: {bug: [a, b]}\n"

func TestACrashPointRepeatsTheRequestAndTheSettingsThatShowedItsCall(t *testing.T) {
	f := newFakeHunt(t, behaves)
	f.describe(t, maintenanceAndChoices)
	h := f.listed(t)
	requests := untried(h, maintenance)
	recorded := record.Record{
		Test:    record.Test{Chosen: []string{"--set=bug=b"}},
		Outcome: record.Outcome{DiskCalls: []cluster.DiskCallCount{renames("db.tmp", 1)}},
	}
	profile := nemesis.Profile{Nodes: h.System.Nodes(3), Kinds: systems.FaultKinds(h.System)}
	applied, err := scenes.Script(rand.New(rand.NewPCG(1, 1)), profile, names(requests)...)
	require.NoError(t, err)
	h.learnCrashPoints(requests[0], recorded, applied)

	points := untried(h, likelyCrashPoints)
	s := points[0].appendCrashScene(nil, time.Second)
	require.Equal(t, "db.tmp", s[0].Fault.(nemesis.Crash).Files)
	require.Equal(t, "defrag", s[1].Fault.Kind())
	require.Equal(t, nemesis.OfStep(1, nemesis.Begins), s[1].After[0])
	test := h.Setup.Test
	h.chooseSettings(&test, points)
	require.Equal(t, []string{"bug=b"}, test.Set)
}

func TestTheDiskCallsOfARunBecomeCrashPoints(t *testing.T) {
	f := newFakeHunt(t, func(r *fakeRun) { r.diskCalls = []cluster.DiskCallCount{renames("CURRENT", 3)} })
	require.Equal(t, Played, statusOf(f.run(t), "kill after rename of CURRENT"))
}

func TestASkippedCrashPointIsNotPlayed(t *testing.T) {
	const point = "kill after rename of CURRENT"
	f := newFakeHunt(t, func(r *fakeRun) { r.diskCalls = []cluster.DiskCallCount{renames("CURRENT", 3)} })
	f.Setup.Skip = nemesis.Skip{point}
	o := f.run(t)
	require.Equal(t, Skipped, statusOf(o, point))
	require.Equal(t, Skipped, statusOf(o, point+", without a restart"))
	require.Empty(t, f.runsWith(point))
	require.Equal(t, []string{point}, o.Skipped)
}
