package loop

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func TestASceneIsMisaimedUntilOnePlayHitsTheLeader(t *testing.T) {
	var inj Injector
	stats := &sceneStats{guessed: map[history.NodeID]int{}}
	inj.scenes = &scenePlayer{completed: []string{"a", "a"}, queue: sceneQueue{stats: map[string]*sceneStats{"a": stats}}}

	hit := func(target history.NodeID, storeWentOn bool) {
		first := &step{attempt: &attempt{targets: []history.NodeID{target}}}
		first.Guess = "n1"
		inj.scenes.queue.recordPlay(&play{scene: "a", steps: []*step{first}, missedLeader: storeWentOn}, 0)
	}

	hit("n1", true)
	hit("n1", true)
	require.Equal(t, 1, inj.MisaimedScenes())

	hit("n1", false)
	require.Zero(t, inj.MisaimedScenes())

	*stats = sceneStats{guessed: stats.guessed}
	hit("n2", true)
	require.Zero(t, inj.MisaimedScenes(), "this fault was meant for a follower")
}
