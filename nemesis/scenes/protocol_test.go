package scenes

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/nemesis"
)

func TestTheDefaultPlaysItsScenesInOrderWithoutALeaderOrDisks(t *testing.T) {
	mix, err := FindMix(nil, nemesis.DefaultMix)
	require.NoError(t, err)
	offers := cluster.Offer(cluster.CanKill, cluster.CanPause, cluster.CanInspect, cluster.CanCutLinks, cluster.CanTestLinks,
		cluster.CanDelay)
	s, err := mix.Plan(rand.New(rand.NewPCG(1, 3)), nemesis.Profile{Nodes: nodes(3), Kinds: nemesis.Kinds(), Offers: offers, Duration: time.Minute})
	require.NoError(t, err)
	var names []string
	for _, step := range s {
		names = append(names, step.Scene)
	}
	want := []string{
		"pause-leader-reads", "kill-all-twice", Availability, "isolate-leader-kill-next", "pause-leader-reads",
		"delay-all-kill-leader", "kill-all-after-conflict", "kill-follower-twice", "pause-follower-burst", "depose-leaders",
		"isolate-leader-reads", "kill-pause-partition", "kill-leader-hold-locks",
	}
	require.Equal(t, want, slices.Compact(names)[:len(want)])
}

func TestEverySceneBindsOnEachClusterThatItAccepts(t *testing.T) {
	for size := 1; size <= 5; size++ {
		p := nemesis.Profile{Nodes: nodes(size), Kinds: nemesis.Kinds()}
		for _, scene := range List(nil) {
			s, err := Script(rand.New(rand.NewPCG(1, 3)), p, scene.Name)
			if err != nil {
				require.Less(t, size, 3, "%s: %v", scene.Name, err)
				continue
			}
			require.LessOrEqual(t, len(s), sceneStepsMax+scene.scenes[0].furtherSteps)
			require.Equal(t, formatSchedule(t, s), formatSchedule(t, reread(t, s)))
			_, err = s[0].Fault.Bind(nemesis.View{Nodes: p.Nodes, Leader: p.Nodes[0], Rand: rand.New(rand.NewPCG(1, 1))})
			require.NoError(t, err, "%s on %d nodes", scene.Name, size)
		}
	}
}

func TestOnlyTheFirstPauseOfTheDefaultWaitsForAnIdleLeader(t *testing.T) {
	mix, err := FindMix(nil, nemesis.DefaultMix)
	require.NoError(t, err)
	loadsOfPauses := func(skip ...string) (loads []nemesis.Load) {
		p := nemesis.Profile{Nodes: nodes(3), Kinds: nemesis.Kinds(), Skip: skip, Duration: time.Minute}
		s, err := mix.Plan(rand.New(rand.NewPCG(1, 3)), p)
		require.NoError(t, err)
		for _, step := range s {
			if _, isPause := step.Fault.(nemesis.Pause); isPause && step.Scene == PauseScene {
				loads = append(loads, step.Load)
			}
		}
		return loads[:PausePlays]
	}

	require.Equal(t, []nemesis.Load{nemesis.LateReads, "", "", "", ""}, loadsOfPauses())

	// Without a partition, no other step could bring the late reads.
	require.Equal(t, slices.Repeat([]nemesis.Load{nemesis.LateReads}, PausePlays), loadsOfPauses("partition"))
}

func TestAPowerCutFollowsSlowDisksOnlyIfTheyAreWanted(t *testing.T) {
	faults := func(p nemesis.Profile) (kinds []string) {
		p.Nodes, p.Kinds = nodes(3), nemesis.Kinds()
		s, err := Script(rand.New(rand.NewPCG(1, 3)), p, "power-cut-majority")
		require.NoError(t, err)
		for _, step := range s {
			kinds = append(kinds, step.Fault.Kind())
		}
		return kinds
	}

	require.Equal(t, []string{"disk", "power", "disk", "power"}, faults(nemesis.Profile{SlowsDisks: true}))
	require.Equal(t, []string{"power"}, faults(nemesis.Profile{SlowsDisks: true, Skip: nemesis.Skip{"disk"}}))
	require.Equal(t, []string{"power"}, faults(nemesis.Profile{}))
}
