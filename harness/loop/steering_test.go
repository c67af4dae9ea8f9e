package loop

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/workloads"
)

// runAfterScene returns the operations of paced clients, from the end of a scene on. The injector sees none of them, so it
// takes the store for one that acknowledges no change. The store answers at once, except during the pause of [pausedCluster].
func runAfterScene(t *testing.T, rate float64, end time.Duration) []history.Op {
	c, record := &pausedCluster{}, history.NewBuilder()
	l := New(c, memoryRecorder{builder: record}, rand.New(rand.NewPCG(1, 0)))
	l.Enlist(10, 0, []history.NodeID{"n1", "n2", "n3"})
	l.Overlap(10_000)

	inj := NewInjector(c, nil, nil, 1, nil)
	inj.scenes.current = &scene{}
	inj.service.calmSince = -reliefDelay

	w := workloads.Register()
	o := workloads.Options{Clients: 10, Nodes: 3, Keys: 2, OpsPerKey: 100, Rate: rate}
	l.Issue(l.Steer(w.Phases(o).Main, w, inj, 1))
	require.NoError(t, l.Run(t.Context(), end, func() bool { return false }))
	return record.History(end).Ops
}

func TestClientsSlowDownForAStoreWithABacklog(t *testing.T) {
	const rate = 200
	duringPause := 0
	for _, op := range runAfterScene(t, rate, 3*time.Second) {
		if op.Start >= time.Second {
			duringPause++
		}
	}
	require.InDelta(t, 2*rate/reliefFactor, duringPause, 10)
}

func TestClientsKeepAskingAStoreThatAnswers(t *testing.T) {
	// Slowed clients could be silent for longer than the store has to recover, and the store would get the blame.
	const rate, end = 5, time.Minute
	require.Greater(t, len(runAfterScene(t, rate, end)), rate*55)
}
