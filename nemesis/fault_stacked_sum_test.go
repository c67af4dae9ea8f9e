package nemesis

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
)

func TestEffectsOnOneLinkAddUp(t *testing.T) {
	a := cluster.Traffic{Delay: time.Second, Loss: 50, Corrupt: 99, Bandwidth: 800}
	b := cluster.Traffic{Delay: time.Second, Jitter: time.Second, Distribution: cluster.Pareto, Loss: 50, Corrupt: 99, Bandwidth: 900}
	want := cluster.Traffic{Delay: 2 * time.Second, Jitter: time.Second, Distribution: cluster.Pareto, Loss: 75, Corrupt: 99, Bandwidth: 800}
	require.Equal(t, want, addTraffic(a, b))
	require.Equal(t, want, addTraffic(b, a))
	require.Equal(t, a, addTraffic(a, cluster.Traffic{}))
	require.Equal(t, cluster.Traffic{Reset: true}, addTraffic(a, cluster.Traffic{Reset: true}))
}

func TestASmallShareIsNotRoundedAway(t *testing.T) {
	for a := range 101 {
		require.Equal(t, a, addPercent(a, 0))
		require.Equal(t, 100, addPercent(a, 100))
	}
	for a := 1; a < 99; a++ {
		for b := 1; b < 99; b++ {
			require.Greater(t, addPercent(a, b), max(a, b))
			require.Less(t, addPercent(a, b), 100)
		}
	}

	five := cluster.Traffic{Loss: 5, Duplicate: 5, Reorder: 5, Corrupt: 5}
	one := cluster.Traffic{Loss: 1, Duplicate: 1, Reorder: 1, Corrupt: 1}
	require.Equal(t, cluster.Traffic{Loss: 6, Duplicate: 6, Reorder: 6, Corrupt: 6}, addTraffic(five, one))
}
