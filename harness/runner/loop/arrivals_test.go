package loop

import (
	"context"
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/workloads"
)

// pausedCluster answers after a millisecond, except from 1 s to 3 s of its virtual clock. Operations sent
// in that interval time out after two seconds.
type pausedCluster struct {
	cluster.Cluster
	now  time.Duration
	open []answer // in order of completion, except those delayed by the pause
}

type answer struct {
	at time.Duration
	cluster.Completion
}

func (c *pausedCluster) Now() time.Duration { return c.now }

func (c *pausedCluster) Invoke(p history.Process, _ history.NodeID, _ history.Input) {
	a := answer{c.now + time.Millisecond, cluster.Completion{Process: p}}
	if c.now >= time.Second && c.now < 3*time.Second {
		a.at, a.Err = c.now+2*time.Second, errors.New("timeout")
	}
	c.open = append(c.open, a)
}

func (c *pausedCluster) Await(_ context.Context, until time.Duration) (cluster.Completion, bool) {
	first := -1
	for i, a := range c.open {
		if first < 0 || a.at < c.open[first].at {
			first = i
		}
	}
	if first < 0 || c.open[first].at > until {
		c.now = max(c.now, until)
		return cluster.Completion{}, false
	}
	a := c.open[first]
	c.open = append(c.open[:first], c.open[first+1:]...)
	c.now = max(c.now, a.at)
	return a.Completion, true
}

type memoryRecorder struct {
	Recorder
	builder *history.Builder
}

func (inj memoryRecorder) Invoke(p history.Process, n history.NodeID, in history.Input, now time.Duration) error {
	inj.builder.Invoke(p, n, in, now)
	return nil
}

func (inj memoryRecorder) Complete(p history.Process, out history.Output, o history.Outcome, text string, now time.Duration) (history.Op, error) {
	return inj.builder.Complete(p, out, o, text, now), nil
}

func TestArrivalRateHoldsDuringPause(t *testing.T) {
	const rate, end = 500, 5 * time.Second
	o := workloads.Options{Clients: 10, Nodes: 5, Keys: 2, OpsPerKey: 100, Rate: rate}
	record := history.NewBuilder()
	l := New(&pausedCluster{}, memoryRecorder{builder: record}, rand.New(rand.NewPCG(1, 0)))
	l.Enlist(o.Clients, 0, []history.NodeID{"n1", "n2", "n3", "n4", "n5"})
	l.Overlap(10_000)
	l.Issue(workloads.Register().Phases(o).Main)
	require.NoError(t, l.Run(t.Context(), end, func() bool { return false }))
	begun := map[time.Duration]int{}
	ended := map[history.Process]history.Op{}
	for _, op := range record.History(end).Ops {
		begun[op.Start/(100*time.Millisecond)]++
		before, known := ended[op.Process]
		require.True(t, !known || before.Outcome == history.OK && before.Complete < op.Invoke, "%v after %v", op, before)
		ended[op.Process] = op
	}
	for tenth := range end / (100 * time.Millisecond) {
		require.InDelta(t, rate/10, begun[tenth], 12, "from %v", tenth*100*time.Millisecond)
	}
	require.NoError(t, l.Run(t.Context(), 10*time.Second, func() bool { l.Issue(nil); return l.Open() == 0 }))
	l.Overlap(0)
	l.Issue(workloads.FinalReads([]string{"k1", "k2", "k3"}))
	require.NoError(t, l.Run(t.Context(), 20*time.Second, l.Exhausted))
	require.True(t, l.Exhausted())
}

func TestClientsShareTheLimitOnConnections(t *testing.T) {
	o := workloads.Options{Clients: 10, Nodes: 1, Keys: 2, OpsPerKey: 100, Rate: 500}
	l := New(&pausedCluster{}, memoryRecorder{builder: history.NewBuilder()}, rand.New(rand.NewPCG(1, 0)))
	l.Enlist(o.Clients, 0, []history.NodeID{"n1"})
	l.Overlap(10_000)
	l.LimitConnections(30)
	l.Issue(workloads.Register().Phases(o).Main)

	require.NoError(t, l.Run(t.Context(), 2*time.Second, func() bool { return false }))
	require.Equal(t, []int{3, 3, 3, 3, 3, 3, 3, 3, 3, 3}, l.clients.openBy)

	before := l.Counts().OK
	require.NoError(t, l.Run(t.Context(), 5*time.Second, func() bool { return false }))
	require.Greater(t, l.Counts().OK, before+250, "the clients go on after the pause")
}

func TestRefusedProcessIsReusedLast(t *testing.T) {
	c := newClients(1, 0, []history.NodeID{"n1"})
	c.overlap = 10
	for range 3 {
		c.startOperation(0) // processes 0, 1 and 2
	}
	c.finishOperation(0, history.OK)
	c.finishOperation(1, history.Failed)
	c.finishOperation(2, history.OK)
	var next []history.Process
	for range 4 {
		c.startOperation(0)
		next = append(next, c.free[0].Process)
	}
	require.Equal(t, []history.Process{2, 0, 1, 4}, next, "process 3 was free already")
}
