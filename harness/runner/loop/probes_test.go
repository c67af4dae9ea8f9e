package loop

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// elusiveKill is a kill whose probes take half a second. After its confirmation, so many of them miss it.
type elusiveKill struct {
	nemesis.Kill
	misses *int
}

func (f elusiveKill) Bind(nemesis.View) (nemesis.Fault, error) { return f, nil }

func (f elusiveKill) Probe(_ context.Context, c cluster.Cluster, want nemesis.FaultState) (string, error) {
	c.(*watchedCluster).takes += 500 * time.Millisecond
	if want == nemesis.Healed || c.Now() == 0 || *f.misses == 0 {
		return "", nil
	}
	*f.misses--
	return "", nemesis.ErrProbeMismatch
}

func TestAFaultThatVanishesShortlyBeforeItsHealingIsNoticed(t *testing.T) {
	for misses, vanished := range map[int]int{0: 0, 9: 0, 10: 1} {
		c := &watchedCluster{down: map[history.NodeID]bool{}}
		f := elusiveKill{nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{"n2"}}}, &misses}
		inj := NewInjector(c, silentRecorder{}, nemesis.Schedule{{For: 2 * time.Second, Fault: f}}, 1, func() history.NodeID { return "n1" })
		inj.Watch(time.Second, nil)
		require.NoError(t, New(c, silentRecorder{}, nil, inj).Run(t.Context(), 10*time.Second, func() bool { return false }))

		require.Len(t, inj.Vanished(), vanished)
		require.True(t, inj.Idle())
	}
}
