package hunt

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/run/systems"
	"senkei/nemesis"
	"senkei/workloads"
)

func names(attacks []*Attack) (all []string) {
	for _, a := range attacks {
		all = append(all, a.Name)
	}
	return all
}

func newHunt() *Hunt {
	h := &Hunt{Progress: func(string) {}}
	h.Setup.NodeCount = 3
	h.attacks = listAttacks([]workloads.Workload{workloads.Register(), workloads.Set(), workloads.Lease()}, 3, true, nil)
	return h
}

func TestEverySceneOfTheProtocolIsAnAttackOnTheMainWorkload(t *testing.T) {
	var scenes []string
	adaptive, err := nemesis.FindMix("adaptive")
	require.NoError(t, err)
	profile := nemesis.Profile{Nodes: []history.NodeID{"n1", "n2", "n3"}, Kinds: nemesis.Kinds(), Duration: time.Hour}
	schedule, err := adaptive.Plan(rand.New(rand.NewPCG(1, 1)), profile)
	require.NoError(t, err)
	for _, step := range schedule {
		if !slices.Contains(scenes, step.Scene) {
			scenes = append(scenes, step.Scene)
		}
	}
	require.ElementsMatch(t, scenes, names(listAttacks([]workloads.Workload{workloads.Register()}, 3, false, nil)))
}

func TestACorrectStoreMustSurviveEveryAttack(t *testing.T) {
	cluster := nemesis.Profile{Nodes: []history.NodeID{"n1", "n2", "n3"}, Kinds: nemesis.Kinds()}
	schedule, err := nemesis.Script(rand.New(rand.NewPCG(1, 1)), cluster, names(newHunt().attacks)...)
	require.NoError(t, err)
	for _, step := range schedule {
		require.True(t, nemesis.Survivable(step.Fault), "%s: %s", step.Scene, step.Fault)
	}
}

func TestEveryAttackIsTriedBeforeOneThatNeedsNoLuckIsRepeated(t *testing.T) {
	h := newHunt()
	require.Equal(t, []string{"aftershock", "napper", "relapse", "stampede", "hermit", "diaspora"}, names(h.nextAttacks()))
	for slices.ContainsFunc(h.attacks, func(a *Attack) bool { return a.tries == 0 }) {
		for _, a := range h.nextAttacks() {
			a.tries++
			a.Status = Played
		}
	}
	tries := map[string]int{}
	for _, a := range h.attacks {
		tries[fmt.Sprint(a.Workload, " ", a.Name, " ", a.Nodes)] = a.tries
	}
	require.Equal(t, 1, tries["register exile 3"])
	require.Equal(t, 2, tries["register hermit 3"])
	require.Equal(t, 3, tries["register rivals 3"])
}

func TestRunsShareTheMachineOnlyOnceALightStoreHasBeenMeasured(t *testing.T) {
	lanes := func(sideBySide bool, measured service) int {
		h := &Hunt{sideBySide: sideBySide, runs: []*run{{attacks: []*Attack{{}}, service: &serviceWatch{service: measured}}}}
		return h.lanes()
	}
	light := service{servedAt: time.Now(), startTime: time.Second, bestRate: 100}
	require.Equal(t, lanesMax, lanes(true, light))
	require.Equal(t, 1, lanes(false, light))
	require.Equal(t, 1, lanes(true, service{}))
	require.Equal(t, 1, lanes(true, service{servedAt: time.Now(), startTime: time.Minute, bestRate: 100}))
}

func TestRunsTakeTurnsIfASecondClusterDoesNotStart(t *testing.T) {
	h := newHunt()
	h.sideBySide = true
	addServedRun(h, service{})
	r := &run{attacks: h.nextAttacks(), service: &serviceWatch{}, hadCompany: true, err: errors.New("the subnet is taken")}
	for _, a := range r.attacks {
		a.tries++
	}
	require.NoError(t, h.finish(t.Context(), r))
	require.True(t, h.crowded)
	require.Equal(t, r.attacks, h.nextAttacks())

	r.hadCompany = false
	require.ErrorIs(t, h.finish(t.Context(), r), r.err, "alone, it has no excuse")
}

// addServedRun adds a finished run in which the store served as s says.
func addServedRun(h *Hunt, s service) {
	s.servedAt = time.Now()
	h.runs = append(h.runs, &run{attacks: h.attacks[:1], service: &serviceWatch{service: s}, finished: true})
}

func TestThroughputIsMeasuredInEveryRun(t *testing.T) {
	h := newHunt()
	addServedRun(h, service{bestRate: 20})
	addServedRun(h, service{bestRate: 1200})
	require.EqualValues(t, 1200, h.throughput())
}

func TestASlowClusterIsKeptForSeveralStages(t *testing.T) {
	h := newHunt()
	h.record(nextRun(h, passed))
	require.Len(t, h.nextAttacks(), 1)
	addServedRun(h, service{startTime: time.Minute})
	r := nextRun(h, passed)
	require.Subset(t, names(r.attacks), []string{"straggler", "exile", "rivals"})
	for _, a := range r.attacks {
		require.Equal(t, "register", a.Workload)
		require.Equal(t, 3, a.Nodes)
	}

	r.test.Played = r.test.Played[:1]
	r.test.Time = r.plan.Test.Time
	h.record(r)
	for _, a := range r.attacks[1:] {
		require.Zero(t, a.tries, "those beyond the time limit keep their turn")
	}
	h.record(nextRun(h, passed)) // the locks
	h.record(nextRun(h, passed)) // the single node
	require.Equal(t, r.attacks[1:], h.nextAttacks())
}

func TestAStoreThatDoesNotStartOnSenkeisDisksIsTriedWithoutThem(t *testing.T) {
	h := newHunt()
	h.watchesDisks = true
	r := nextRun(h, passed)
	r.unproven = true
	r.err = errors.New("O_DIRECT is not supported")
	require.NoError(t, h.finish(t.Context(), r))
	require.False(t, h.watchesDisks)
	require.Equal(t, []string{"napper", "relapse", "stampede", "hermit", "diaspora"}, names(h.nextAttacks()))

	r.unproven = false
	require.ErrorIs(t, h.finish(t.Context(), r), r.err)
}

func TestEverySceneHasATitleThatFindsIt(t *testing.T) {
	for _, a := range newHunt().attacks {
		require.NotEqual(t, a.Name, a.Title())
		mix, err := nemesis.FindMix(a.Title())
		require.NoError(t, err)
		require.Equal(t, a.Name, mix.Name)
	}
}

func TestEveryAttackHasANameThatIsAProfile(t *testing.T) {
	h := newMaintainedHunt(t)
	learn(h, renames("received", 1), renames("snap-*", 400), cluster.DiskCallCount{Call: cluster.CallSync, Files: "meta", Count: 9})
	require.Subset(t, names(h.attacks), []string{"defrag and a kill", "kill after rename of snap-*, without a restart"})
	for _, a := range h.attacks {
		mix, isScene := systems.FaultKinds(h.System).FindScene(a.Title())
		require.True(t, isScene, a.Title())
		require.Equal(t, a.Name, mix.Name)
	}
}
