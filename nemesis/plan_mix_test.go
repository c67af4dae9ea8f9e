package nemesis

import (
	"encoding/json"
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker/checkertest"
	"senkei/harness/cluster"
)

func TestProfilesAreDeterministic(t *testing.T) {
	for _, m := range Mixes() {
		for seed := range uint64(checkertest.Cases(20)) {
			p := Profile{Nodes: nodes(5), Kinds: Kinds(), Duration: time.Minute}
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
	adaptive, err := FindMix("adaptive")
	require.NoError(t, err)
	s, err := adaptive.Plan(rand.New(rand.NewPCG(1, 3)), Profile{
		Nodes: nodes(5), Kinds: Kinds(), Duration: time.Minute,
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
	adaptive, err := FindMix("adaptive")
	require.NoError(t, err)
	for _, m := range append(Table(nil).Scenes(), adaptive) {
		s, err := m.Plan(rand.New(rand.NewPCG(1, 3)), Profile{
			Nodes: nodes(5), Kinds: Kinds(), Duration: 24 * time.Hour,
		})
		require.NoError(t, err)
		require.LessOrEqual(t, len(s), stepsMax, m.Name)
		if !m.scenes[0].once {
			require.Greater(t, len(s), stepsMax/(sceneStepsMax+2), m.Name)
		}
	}
}

func TestProfileSkipsUnavailableKinds(t *testing.T) {
	offers := cluster.Offer(cluster.CanKill, cluster.CanInspect, cluster.CanCutLinks, cluster.CanTestLinks,
		cluster.CanTellStatus)
	offers[cluster.CanTroubleDisks] = errors.New("disks are out of reach")
	p := Profile{Nodes: nodes(5), Kinds: Kinds(), Duration: time.Minute, Offers: offers}
	for _, name := range []string{"storm", "adaptive", "crashes"} {
		m, err := FindMix(name)
		require.NoError(t, err)
		s, err := m.Plan(rand.New(rand.NewPCG(1, 3)), p)
		require.NoError(t, err)
		require.NoError(t, s.Offered(offers))
		require.Contains(t, s.Kinds(), "kill")
	}
	delete(offers, cluster.CanKill)
	disks, err := FindMix("disks")
	require.NoError(t, err)
	_, err = disks.Plan(rand.New(rand.NewPCG(1, 3)), p)
	require.Error(t, err)
	_, err = FindMix("luck")
	require.Error(t, err)
}

func TestTheStormOverlapsMostly(t *testing.T) {
	storm, err := FindMix("storm")
	require.NoError(t, err)
	overlaps, steps := 0, 0
	for seed := range uint64(20) {
		s, err := storm.Plan(rand.New(rand.NewPCG(seed, 3)), Profile{
			Nodes: nodes(5), Kinds: Kinds(), Duration: 10 * time.Minute,
		})
		require.NoError(t, err)
		for i := 1; i < len(s); i++ {
			steps++
			if s[i-1].end() > s[i].At {
				overlaps++
			}
		}
	}
	require.Greater(t, share(overlaps, steps), 0.25)
}

func TestTheSchemaKnowsEveryFieldOfEveryKind(t *testing.T) {
	var schema struct {
		Items struct {
			AnyOf []struct {
				Properties map[string]map[string]any
			}
		}
	}
	require.NoError(t, json.Unmarshal(Kinds().Schema(), &schema))
	steps := schema.Items.AnyOf
	require.Len(t, steps, len(Kinds())+2)
	require.Contains(t, steps[0].Properties, "expect")
	for i, k := range Kinds() {
		step := steps[i+1].Properties
		require.Equal(t, k.Name(), step["fault"]["const"])
		for _, field := range []string{"at", "after", "for", "times", "every", "led", "guess", "begun", "expect"} {
			require.Contains(t, step, field)
		}
		for _, p := range k.Parameters {
			require.Contains(t, step[p.Name]["description"], p.Meaning, "%s: %s", k.Name(), p.Name)
		}
	}
}

func TestADefaultPlanLeavesTimeToHoldEachFault(t *testing.T) {
	mix, err := FindMix(DefaultMix)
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
