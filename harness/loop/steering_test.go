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

func TestADeadNodeDoesNotUseUpSparseWrites(t *testing.T) {
	c, w := &watchedCluster{down: map[history.NodeID]bool{}}, workloads.Register()
	kill := nemesis.Step{For: time.Minute, Fault: nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{"n1"}}}}
	inj := NewInjector(c, silentRecorder{}, nemesis.Schedule{kill}, 1, func() history.NodeID { return "n2" })
	l := New(c, silentRecorder{}, rand.New(rand.NewPCG(1, 1)), inj)
	require.NoError(t, l.Run(t.Context(), time.Second, func() bool { return false }))
	inj.loads.repairedAt = time.Minute

	l.Enlist(3, 0, c.Nodes())
	g := l.Steer(onlyWrites{}, w, inj, 1)
	var sent []history.Func
	for _, client := range l.clients.free {
		sent = append(sent, g.Next(workloads.View{Now: time.Second, Rand: l.rand, Free: []workloads.Client{client}}).Input.F)
	}
	require.Equal(t, []history.Func{history.Write, history.Write, history.Read}, sent)
}

type onlyWrites struct{ workloads.Generator }

func (onlyWrites) Next(v workloads.View) workloads.Next {
	return workloads.Next{Status: workloads.Ready, Client: v.Free[0], Input: history.Input{F: history.Write, Key: "k"}}
}
