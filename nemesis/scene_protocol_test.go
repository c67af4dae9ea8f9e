package nemesis

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
)

func TestTheDefaultPlaysItsScenesInOrderWithoutALeaderOrDisks(t *testing.T) {
	mix, err := FindMix(DefaultMix)
	require.NoError(t, err)
	offers := cluster.Offer(cluster.CanKill, cluster.CanPause, cluster.CanInspect, cluster.CanCutLinks, cluster.CanTestLinks,
		cluster.CanDelay)
	s, err := mix.Plan(rand.New(rand.NewPCG(1, 3)), Profile{Nodes: nodes(3), Kinds: Kinds(), Offers: offers, Duration: time.Minute})
	require.NoError(t, err)
	var names []string
	for _, step := range s {
		names = append(names, SceneName(step.Scene))
	}
	want := []string{
		"pause-leader-reads", "kill-all-twice", AvailabilityScene, "isolate-leader-kill-next", "pause-leader-reads",
		"delay-all-kill-leader", "kill-all-after-conflict", "kill-follower-twice", "pause-follower-burst", "depose-leaders",
		"isolate-leader-reads", "kill-pause-partition", "kill-leader-hold-locks",
	}
	require.Equal(t, want, slices.Compact(names)[:len(want)])
}

func TestEverySceneBindsOnEachClusterThatItAccepts(t *testing.T) {
	for size := 1; size <= 5; size++ {
		p := Profile{Nodes: nodes(size), Kinds: Kinds()}
		for _, scene := range Table(nil).Scenes() {
			s, err := Script(rand.New(rand.NewPCG(1, 3)), p, scene.Name)
			if err != nil {
				require.Less(t, size, 3, "%s: %v", scene.Name, err)
				continue
			}
			require.LessOrEqual(t, len(s), sceneStepsMax+scene.scenes[0].furtherSteps)
			require.Equal(t, formatSchedule(t, s), formatSchedule(t, reread(t, s)))
			_, err = s[0].Fault.Bind(View{Nodes: p.Nodes, Leader: p.Nodes[0], Rand: rand.New(rand.NewPCG(1, 1))})
			require.NoError(t, err, "%s on %d nodes", scene.Name, size)
		}
	}
}

func TestTheFirstPowerCutHitsAllNodes(t *testing.T) {
	kinds, err := Kinds().Choose("power")
	require.NoError(t, err)
	for seed := range uint64(20) {
		s, err := Plan(rand.New(rand.NewPCG(seed, 3)), Profile{Nodes: nodes(5), Kinds: kinds, Duration: 10 * time.Second, LeaderFirst: true})
		require.NoError(t, err)
		require.Equal(t, nodes(5), HitBy(s[0].Fault))
	}
}

func TestOnlyNodesThatAreDownTogetherSwapAddresses(t *testing.T) {
	require.ErrorIs(t, Restart{Targets: everyNode, Order: Rolling, Addresses: SwapAddresses}.Check(), errLoneSwap)

	_, err := Restart{Targets: leader, Addresses: SwapAddresses}.Bind(View{Nodes: nodes(3), Leader: "n1"})
	require.ErrorIs(t, err, errLoneSwap)
}

func TestOnlyTheFirstPauseOfTheDefaultWaitsForAnIdleLeader(t *testing.T) {
	mix, err := FindMix(DefaultMix)
	require.NoError(t, err)
	loadsOfPauses := func(skip ...string) (loads []Load) {
		p := Profile{Nodes: nodes(3), Kinds: Kinds(), Skip: skip, Duration: time.Minute}
		s, err := mix.Plan(rand.New(rand.NewPCG(1, 3)), p)
		require.NoError(t, err)
		for _, step := range s {
			if _, isPause := step.Fault.(Pause); isPause && SceneName(step.Scene) == pauseScene {
				loads = append(loads, step.Load)
			}
		}
		return loads[:1+shortPauses]
	}

	require.Equal(t, []Load{LateReads, "", "", "", ""}, loadsOfPauses())

	// Without a partition, no other step could bring the late reads.
	require.Equal(t, slices.Repeat([]Load{LateReads}, 1+shortPauses), loadsOfPauses("partition"))
}
