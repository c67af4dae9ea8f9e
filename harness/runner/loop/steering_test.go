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

func TestAPausedLeaderGetsAReadOnlyTransactionFirst(t *testing.T) {
	const update, read history.Value = `[["append","k",1]]`, `[["r","k",null]]`
	for name, test := range map[string]struct {
		load nemesis.Load
		want []history.Value // two for the paused node, and one for another
	}{
		"under late reads": {nemesis.LateReads, []history.Value{read, update, update}},
		"under reads":      {nemesis.ReadsOnly, []history.Value{read, update, update}},
		"without a load":   {"", []history.Value{update, update, update}},
	} {
		t.Run(name, func(t *testing.T) {
			c := &watchedCluster{down: map[history.NodeID]bool{}}
			inj := NewInjector(c, silentRecorder{}, nil, 1, func() history.NodeID { return "n2" })
			pause := nemesis.Pause{Targets: nemesis.Targets{Names: []history.NodeID{"n1"}}}
			paused := &step{stage: inForce, attempt: &attempt{fault: pause, targets: pause.Targets.Names}}
			paused.Fault, paused.Load = pause, test.load
			inj.loads.steps = func() []*step { return []*step{paused} }

			l := New(c, silentRecorder{}, rand.New(rand.NewPCG(1, 1)))
			g := l.Steer(onlyTransactions{value: update}, workloads.TxnAppend(), inj, 1)
			var sent []history.Value
			for _, client := range []workloads.Client{{Node: "n1"}, {Node: "n1", Process: 2}, {Node: "n2", Slot: 1, Process: 1}} {
				sent = append(sent, g.Next(workloads.View{Now: time.Second, Rand: l.rand, Free: []workloads.Client{client}}).Input.Value)
			}
			require.Equal(t, test.want, sent)
		})
	}
}

type onlyTransactions struct {
	workloads.Generator
	value history.Value
}

func (g onlyTransactions) Next(v workloads.View) workloads.Next {
	return workloads.Next{Status: workloads.Ready, Client: v.Free[0], Input: history.Input{F: history.Txn, Value: g.value}}
}

type onlyWrites struct{ workloads.Generator }

func (onlyWrites) Next(v workloads.View) workloads.Next {
	return workloads.Next{Status: workloads.Ready, Client: v.Free[0], Input: history.Input{F: history.Write, Key: "k"}}
}
