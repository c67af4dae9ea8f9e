package loop

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

func TestHoldingClientsBackDoesNotLengthenTheirBackOff(t *testing.T) {
	c, w := &watchedCluster{}, workloads.Register()
	inj := NewInjector(c, silentRecorder{}, nemesis.Schedule{{Load: nemesis.LateReads, Fault: nemesis.Pause{}}}, 1, nil)
	l := New(c, silentRecorder{}, rand.New(rand.NewPCG(1, 1)))
	l.Enlist(1, 0, c.Nodes())
	g := l.Steer(w.Phases(workloads.Options{Clients: 1, Nodes: 3, Keys: 1, OpsPerKey: 10}).Main, w, inj, 1)
	statusAt := func(now time.Duration) any {
		return g.Next(workloads.View{Now: now, Rand: l.rand, Free: l.clients.free}).Status
	}

	require.Equal(t, workloads.Pending, statusAt(5*time.Second))
	inj.Stop()
	require.Equal(t, workloads.Ready, statusAt(5*time.Second))

	g.Done(history.Op{Outcome: history.Failed, End: 5 * time.Second})
	require.Equal(t, workloads.Ready, statusAt(6*time.Second))
}
