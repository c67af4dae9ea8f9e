package hunt

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/cluster/compose/services"
	"senkei/history"
	"senkei/internal/run/systems"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
	"senkei/workloads"
)

// openings are the scenes of a hunt's first run.
var openings = []string{
	"power-cut-all-twice", "pause-leader-reads", "pause-follower-burst", "kill-all-twice", "isolate-leader-reads", "isolate-all",
}

func names(attacks []*Attack) (all []string) {
	for _, a := range attacks {
		all = append(all, a.Name)
	}
	return all
}

// newHunt returns a hunt with three workloads, before its first run.
func newHunt(t *testing.T) *liveHunt {
	h := newFakeHunt(t, behaves).listed(t)
	h.attacks = orderedAttacks([]workloads.Workload{workloads.Register(), workloads.Set(), workloads.Lease()}, 3, true, nil)
	return h
}

func TestEverySceneOfTheProtocolIsAnAttackOnTheMainWorkload(t *testing.T) {
	adaptive, err := scenes.FindMix(nil, "adaptive")
	require.NoError(t, err)
	profile := nemesis.Profile{Nodes: []history.NodeID{"n1", "n2", "n3"}, Kinds: nemesis.Kinds(), Duration: time.Hour}
	schedule, err := adaptive.Plan(rand.New(rand.NewPCG(1, 1)), profile)
	require.NoError(t, err)

	var sceneList []string
	for _, step := range schedule {
		if !slices.Contains(sceneList, step.Scene) {
			sceneList = append(sceneList, step.Scene)
		}
	}
	require.ElementsMatch(t, sceneList, names(orderedAttacks([]workloads.Workload{workloads.Register()}, 3, false, nil)))
}

func TestACorrectStoreMustSurviveEveryAttack(t *testing.T) {
	cluster := nemesis.Profile{Nodes: []history.NodeID{"n1", "n2", "n3"}, Kinds: nemesis.Kinds()}
	schedule, err := scenes.Script(rand.New(rand.NewPCG(1, 1)), cluster, names(newHunt(t).attacks)...)
	require.NoError(t, err)
	for _, step := range schedule {
		require.True(t, nemesis.Survivable(step.Fault), "%s: %s", step.Scene, step.Fault)
	}
}

func TestEverySceneIsFoundByItsName(t *testing.T) {
	for _, a := range newHunt(t).attacks {
		mix, err := scenes.FindMix(nil, a.Name)
		require.NoError(t, err)
		require.Equal(t, a.Name, mix.Name)
	}
}

func TestEveryAttackHasANameThatIsAProfile(t *testing.T) {
	f := newFakeHunt(t, behaves)
	f.describe(t, maintenanceAndChoices+"faults: {hiccup: {inject: [\"true\"]}}\n")
	h := f.listed(t)
	learn(h, renames("received", 1), renames("snap-*", 400), cluster.DiskCallCount{Call: cluster.CallSync, Files: "meta", Count: 9})
	require.Subset(t, names(h.attacks), []string{"hiccup", "defrag and a kill", "kill after rename of snap-*, without a restart"})

	for _, a := range h.attacks {
		mix, err := scenes.FindMix(systems.FaultKinds(h.System), a.Name)
		require.NoError(t, err)
		require.Equal(t, a.Name, mix.Name)
	}
}

func TestEveryAttackIsTriedBeforeOneThatNeedsNoLuckIsRepeated(t *testing.T) {
	h := newHunt(t)
	require.Equal(t, []string{
		"power-cut-all-twice", "pause-leader-reads", "pause-follower-burst",
		"kill-all-twice", "isolate-leader-reads", "isolate-all",
	}, names(h.nextAttacks()))
	for slices.ContainsFunc(h.attacks, (*Attack).isUntried) {
		for _, a := range h.nextAttacks() {
			a.beginTry().becomeCounted()
			a.becomePlayed()
		}
	}

	turns := map[string]int{}
	for _, a := range h.attacks {
		turns[fmt.Sprint(a.Workload, " ", a.Name, " ", a.Nodes)] = a.turnsUsed()
	}
	require.Equal(t, 1, turns["register isolate-leader-long 3"])
	require.Equal(t, 2, turns["register isolate-leader-reads 3"])
	require.Equal(t, 3, turns["register delay-all-kill-leader 3"])
}

func TestAddressesAreSwappedAloneRightAfterTheOpening(t *testing.T) {
	h := newHunt(t)
	h.System.Layout = &services.Layout{}
	h.addAddressSwaps(harness.Test{Workload: "register"})

	for _, a := range h.nextAttacks() {
		a.beginTry().becomeCounted()
		a.becomePlayed()
	}
	require.Equal(t, []string{"swap-all-addresses"}, names(h.nextAttacks()))
}

func TestAMissingFamilyGoesAheadOfItsTurn(t *testing.T) {
	f := newFakeHunt(t, behaves)
	f.Setup.Skip = nemesis.Skip{"pause-follower-burst", "pause-leader-reads", "pause-isolate-leader"}
	f.run(t)
	require.Equal(t, []string{"kill-pause-partition"}, f.runs[1].scenes)
}

func TestASlowClusterIsKeptForSeveralStages(t *testing.T) {
	quick := newFakeHunt(t, behaves)
	quick.run(t)
	require.Len(t, quick.runs[1].scenes, 1)

	slow := newFakeHunt(t, func(r *fakeRun) { r.startTime = slowStartTime })
	slow.run(t)
	second := slow.runs[1]
	require.Subset(t, second.scenes, []string{"kill-follower-twice", "isolate-leader-long", "delay-all-kill-leader"})
	require.Equal(t, "register", second.test.Workload)
	require.Len(t, second.test.Nodes, 3)
}

func TestTheAttacksBeyondARunsTimeLimitKeepTheirTurn(t *testing.T) {
	f := newFakeHunt(t, func(r *fakeRun) {
		r.startTime = slowStartTime
		if r.number == 2 {
			r.sceneTime = time.Duration(r.test.Time)
		}
	})
	f.run(t)

	// The locks and the single node come in between.
	require.Equal(t, f.runs[1].scenes[1:], f.runs[4].scenes)
}

func TestOnlyLaterRunsDrawChoices(t *testing.T) {
	f := newFakeHunt(t, behaves)
	f.describe(t, maintenanceAndChoices)
	f.Setup.Time = harness.Duration(15 * time.Minute)
	f.run(t)

	var drawn []string
	for _, r := range f.runs {
		drawn = append(drawn, r.test.Set...)
	}
	require.Subset(t, drawn, []string{"bug=a", "bug=b"})

	// An opening that is tried again at once keeps the defaults too, whatever its seed.
	f = newFakeHunt(t, inRuns(starves, 1))
	f.describe(t, maintenanceAndChoices)
	f.run(t)
	for _, r := range f.runs[:1+len(openings)] {
		require.Empty(t, r.test.Set)
	}
}

func TestPacedRunsGetAShareOfTheBestThroughputOfAnyRun(t *testing.T) {
	f := newFakeHunt(t, func(r *fakeRun) {
		r.rate = 20
		if r.number == 2 {
			r.rate = 1200
		}
	})
	f.run(t)
	require.EqualValues(t, firstRate, f.runs[0].test.Rate)
	require.Zero(t, f.runs[1].test.Rate, "it measures the store")
	require.EqualValues(t, 300, f.runsWith("drop-acks-kill-leader")[0].test.Rate)
}

func TestAHuntNeedsAnAttackThatIsPossible(t *testing.T) {
	f := newFakeHunt(t, behaves)
	f.Setup.Skip = nemesis.Skip{"kill", "pause", "partition", "power"}
	_, err := f.tryToRun(t)
	require.ErrorContains(t, err, "--skip leaves no attack")
}

func TestAvailabilityIsTestedInTheSecondRunIfPromised(t *testing.T) {
	f := newFakeHunt(t, behaves)
	f.run(t)
	require.Empty(t, f.runsWith(scenes.Availability))

	f = newFakeHunt(t, behaves)
	f.Setup.MajorityServes = true
	f.run(t)
	second := f.runs[1]
	require.Equal(t, []string{scenes.Availability}, second.scenes)
	require.NotEmpty(t, second.schedule[1].Expect)
	require.Greater(t, time.Duration(second.test.Time), 2*second.schedule[1].For)
}
