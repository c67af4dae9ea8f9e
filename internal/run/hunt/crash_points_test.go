package hunt

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/run/systems"
	"senkei/nemesis"
)

func renames(files string, count int) cluster.DiskCallCount {
	return cluster.DiskCallCount{Call: cluster.CallRename, Files: files, Count: count}
}

// learn shows h a run in which three nodes restarted once, and made the given calls.
func learn(h *Hunt, calls ...cluster.DiskCallCount) {
	r := &run{attacks: h.attacks[:1]}
	r.test.DiskCalls = calls
	all := nemesis.Targets{Names: []history.NodeID{"n1", "n2", "n3"}}
	h.learnCrashPoints(r, nemesis.Schedule{{Fault: nemesis.Kill{Targets: all}}, {Fault: nemesis.Pause{Targets: all}}})
}

func untried(h *Hunt, s stage) []*Attack {
	return slices.DeleteFunc(slices.Clone(h.attacks), func(a *Attack) bool { return a.stage != s || a.tries > 0 })
}

func TestTheTruncationOfALeftoverFileIsNoCrashPoint(t *testing.T) {
	h := newHunt()
	learn(h, cluster.DiskCallCount{Call: cluster.CallTruncate, Files: "log.new", Count: 1},
		cluster.DiskCallCount{Call: cluster.CallCreate, Files: "log.new", Count: 100})
	require.Equal(t, []string{"kill after create of log.new, without a restart"}, names(untried(h, likelyCrashPoints)))
}

func TestCrashPointsBeginWithARunningStoresChangesOfNames(t *testing.T) {
	h := newHunt()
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
	h := newHunt()
	learn(h, renames("log", 3))
	untried(h, likelyCrashPoints)[0].tries++
	learn(h, renames("snapshot", 40), renames("log", 43))
	require.Equal(t, []string{"kill after rename of snapshot, without a restart", "kill after rename of log, without a restart"},
		names(untried(h, likelyCrashPoints)))
	require.Len(t, h.attacks, len(newHunt().attacks)+2*4)
}

func TestRandomFileNamesDoNotHoldUpTheScenes(t *testing.T) {
	h := newHunt()
	for i := range 50 {
		for _, a := range untried(h, likelyCrashPoints) {
			a.tries++
		}
		learn(h, renames(fmt.Sprint("tmp", i), 100-i))
	}
	require.Empty(t, untried(h, likelyCrashPoints))
}

// newMaintainedHunt returns a hunt in a store with a maintenance request and choices.
func newMaintainedHunt(t *testing.T) *Hunt {
	text, err := os.ReadFile("testdata/quarry/quarry.yaml")
	require.NoError(t, err)
	text = append(text, "maintenance: {defrag: {http: POST /defrag}}\nchoices: {bug: [a, b]}\n"...)
	path := filepath.Join(t.TempDir(), "quarry.yaml")
	require.NoError(t, os.WriteFile(path, text, 0o644))
	h := newHunt()
	h.System, err = systems.Find(path)
	require.NoError(t, err)
	h.Setup.Nodes = h.System.Nodes(3)
	h.addMaintenance(h.Setup.Test)
	addServedRun(h, service{})
	return h
}

func TestACrashPointRepeatsTheRequestAndTheSettingsThatShowedItsCall(t *testing.T) {
	h := newMaintainedHunt(t)
	r := &run{attacks: untried(h, maintenance)}
	r.test.DiskCalls = []cluster.DiskCallCount{renames("db.tmp", 1)}
	r.test.Chosen = []string{"--set=bug=b"}
	profile := nemesis.Profile{Nodes: h.Setup.Nodes, Kinds: systems.FaultKinds(h.System)}
	applied, err := nemesis.Script(rand.New(rand.NewPCG(1, 1)), profile, names(r.attacks)...)
	require.NoError(t, err)
	h.learnCrashPoints(r, applied)

	points := untried(h, likelyCrashPoints)
	s := points[0].appendCrashScene(nil, time.Second)
	require.Equal(t, "db.tmp", s[0].Fault.(nemesis.Crash).Files)
	require.Equal(t, "defrag", s[1].Fault.Kind())
	require.Equal(t, nemesis.OfStep(1, nemesis.Begins), s[1].After[0])
	test := h.Setup.Test
	h.chooseSettings(&test, points)
	require.Equal(t, []string{"bug=b"}, test.Set)
}

func TestOnlyLaterRunsDrawChoices(t *testing.T) {
	h := newMaintainedHunt(t)
	drawn := func(s stage) (all []string) {
		for seed := range uint64(20) {
			test := h.Setup.Test
			test.Seed = seed
			h.chooseSettings(&test, untried(h, s))
			all = append(all, test.Set...)
		}
		return all
	}
	require.Empty(t, drawn(opening))
	require.Subset(t, drawn(protocolScenes), []string{"bug=a", "bug=b"})
}
