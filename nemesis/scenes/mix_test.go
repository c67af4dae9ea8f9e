package scenes

import (
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker/checkertest"
	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

func TestProfilesAreDeterministic(t *testing.T) {
	for _, m := range Mixes() {
		for seed := range uint64(checkertest.Cases(20)) {
			p := nemesis.Profile{Nodes: nodes(5), Kinds: nemesis.Kinds(), Duration: time.Minute}
			s, err := m.Plan(rand.New(rand.NewPCG(seed, 3)), p)
			require.NoError(t, err, m.Name)
			require.NotEmpty(t, s, m.Name)
			again, err := m.Plan(rand.New(rand.NewPCG(seed, 3)), p)
			require.NoError(t, err)
			require.Equal(t, formatSchedule(t, s), formatSchedule(t, again))
			require.Equal(t, formatSchedule(t, s), formatSchedule(t, reread(t, s)), m.Name)
		}
	}
}

func TestAPlanOfScenesKeepsItsTimesInAFile(t *testing.T) {
	adaptive, err := FindMix(nil, "adaptive")
	require.NoError(t, err)
	s, err := adaptive.Plan(rand.New(rand.NewPCG(1, 3)), nemesis.Profile{
		Nodes: nodes(5), Kinds: nemesis.Kinds(), Duration: time.Minute,
	})
	require.NoError(t, err)
	begins := map[time.Duration]bool{}
	for _, step := range reread(t, s) {
		if at, timed := step.After[0].Pause(); timed {
			begins[at] = true
		}
	}
	for _, step := range s {
		require.Contains(t, begins, step.At)
	}
}

func TestADayOfScenesFitsIntoASchedule(t *testing.T) {
	adaptive, err := FindMix(nil, "adaptive")
	require.NoError(t, err)
	for _, m := range append(List(nil), adaptive) {
		s, err := m.Plan(rand.New(rand.NewPCG(1, 3)), nemesis.Profile{
			Nodes: nodes(5), Kinds: nemesis.Kinds(), Duration: 24 * time.Hour,
		})
		require.NoError(t, err)
		require.LessOrEqual(t, len(s), nemesis.StepsMax, m.Name)
		if !m.scenes[0].once {
			require.Greater(t, len(s), nemesis.StepsMax/(sceneStepsMax+2), m.Name)
		}
	}
}

func TestProfileSkipsUnavailableKinds(t *testing.T) {
	offers := cluster.Offer(cluster.CanKill, cluster.CanInspect, cluster.CanCutLinks, cluster.CanTestLinks,
		cluster.CanTellStatus)
	offers[cluster.CanTroubleDisks] = errors.New("disks are out of reach")
	p := nemesis.Profile{Nodes: nodes(5), Kinds: nemesis.Kinds(), Duration: time.Minute, Offers: offers}
	for _, name := range []string{"storm", "adaptive", "crashes"} {
		m, err := FindMix(nil, name)
		require.NoError(t, err)
		s, err := m.Plan(rand.New(rand.NewPCG(1, 3)), p)
		require.NoError(t, err)
		require.NoError(t, s.Offered(offers))
		require.Contains(t, s.Kinds(), "kill")
	}
	delete(offers, cluster.CanKill)
	disks, err := FindMix(nil, "disks")
	require.NoError(t, err)
	_, err = disks.Plan(rand.New(rand.NewPCG(1, 3)), p)
	require.Error(t, err)
	_, err = FindMix(nil, "luck")
	require.Error(t, err)
}

func TestTheStormOverlapsMostly(t *testing.T) {
	storm, err := FindMix(nil, "storm")
	require.NoError(t, err)
	overlaps, steps := 0, 0
	for seed := range uint64(20) {
		s, err := storm.Plan(rand.New(rand.NewPCG(seed, 3)), nemesis.Profile{
			Nodes: nodes(5), Kinds: nemesis.Kinds(), Duration: 10 * time.Minute,
		})
		require.NoError(t, err)
		for i := 1; i < len(s); i++ {
			steps++
			if s[i-1].End() > s[i].At {
				overlaps++
			}
		}
	}
	require.Greater(t, share(overlaps, steps), 0.25)
}

func TestADefaultPlanLeavesTimeToHoldEachFault(t *testing.T) {
	mix, err := FindMix(nil, nemesis.DefaultMix)
	require.NoError(t, err)
	p := minuteOnFiveNodes()
	s, err := mix.Plan(rand.New(rand.NewPCG(1, 1)), p)
	require.NoError(t, err)

	for _, step := range s {
		require.Greater(t, step.BeginBefore, p.Duration*3/4, "%s", step.Fault)
		if len(step.EndsAfter) == 0 {
			require.Less(t, step.BeginBefore+step.For, p.Duration, "%s", step.Fault)
		}
	}
}

func TestScenesDoNotMixBuiltInAndDefinedFaults(t *testing.T) {
	mix, err := FindMix(nil, "adaptive")
	require.NoError(t, err)
	s, err := mix.Plan(rand.New(rand.NewPCG(1, 1)), nemesis.Profile{
		Nodes: []history.NodeID{"n1", "n2", "n3"}, Kinds: nemesis.Kinds().With(nemesis.Definition{Name: "kill"}), Duration: time.Hour,
	})
	require.NoError(t, err)
	require.NotContains(t, s.Kinds(), "kill")
}
