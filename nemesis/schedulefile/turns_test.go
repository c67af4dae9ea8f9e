package schedulefile

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/nemesis"
)

func TestEachFollowerGetsOneTurn(t *testing.T) {
	s, err := readSteps(minuteOnFiveNodes(), "at: 1s, for: 1s, fault: pause; at: 3s, fault: restart, targets: followers, stagger: 2s")
	require.NoError(t, err)
	s = s.Subset(func(i int) bool { return i > 0 }) // which renumbers the turns

	for seed := range uint64(20) {
		var hits []history.NodeID
		v := view(5, seed)
		v.Hit = func(step int) []history.NodeID { return hits[step-1 : step] }
		for _, step := range s {
			bound, err := step.Fault.Bind(v)
			require.NoError(t, err)
			hits = append(hits, nemesis.HitBy(bound)...)
		}
		require.ElementsMatch(t, nemesis.OtherNodes(v.Nodes, []history.NodeID{v.Leader}), hits)
	}
}
