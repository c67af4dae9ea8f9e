package sim

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/node/replica"
)

// fixture wraps a World with helpers for tests.
type fixture struct {
	*require.Assertions
	*World
	t       *testing.T
	trace   *Trace
	process history.Process
}

func defaultOptions() Options {
	return Options{
		Seed: 1, Nodes: []history.NodeID{"n1", "n2", "n3"}, Tick: 25 * time.Millisecond, WorkMax: time.Millisecond,
		Replica: replica.Config{
			ElectionTimeout: 500 * time.Millisecond, HeartbeatInterval: 100 * time.Millisecond,
			SnapshotMargin: 1000, RequestTimeout: time.Second,
		},
		Network: Network{DelayMin: time.Millisecond, DelayMax: 3 * time.Millisecond, ReorderBy: 20 * time.Millisecond},
		Disk:    Disk{SyncMin: time.Millisecond, SyncMax: 2 * time.Millisecond},
		Clients: Clients{OpTimeout: 2 * time.Second, DelayMin: time.Millisecond, DelayMax: time.Millisecond},
	}
}

// start bootstraps a cluster and waits until it has a leader.
func start(t *testing.T, change ...func(*Options)) *fixture {
	o, trace := defaultOptions(), &Trace{}
	o.Trace = trace
	for _, c := range change {
		c(&o)
	}
	f := &fixture{Assertions: require.New(t), World: New(o), t: t, trace: trace}
	t.Cleanup(func() {
		require.NoError(t, f.Close())
		require.Nil(t, f.Broken())
	})
	f.advance(3 * time.Second)
	return f
}

// advance runs the world for d. No operation may complete during that time.
func (f *fixture) advance(d time.Duration) {
	f.t.Helper()
	c, completed := f.Await(f.t.Context(), f.Now()+d)
	f.False(completed, "%+v", c)
}

func (f *fixture) must(err error) {
	f.t.Helper()
	f.NoError(err)
}

// invoke runs one operation at a node and waits for its completion.
func (f *fixture) invoke(n history.NodeID, in history.Input) (history.Output, error) {
	f.t.Helper()
	f.process++
	in.Key = "k"
	f.Invoke(f.process, n, in)
	c, ok := f.Await(f.t.Context(), f.Now()+10*time.Second)
	f.True(ok)
	f.Equal(f.process, c.Process)
	return c.Output, c.Err
}

func (f *fixture) write(n history.NodeID, value history.Value) {
	f.t.Helper()
	_, err := f.invoke(n, history.Input{F: history.Write, Value: value})
	f.must(err)
}

func (f *fixture) expectValue(n history.NodeID, value history.Value) {
	f.t.Helper()
	out, err := f.invoke(n, history.Input{F: history.Read})
	f.must(err)
	f.Equal(value, out.Value)
}

// runAction runs an action to its end.
func (f *fixture) runAction(action func(ctx context.Context) error) error {
	f.t.Helper()
	act := &cluster.Action{Name: "it", Do: action}
	f.Act(act)
	c, ok := f.Await(f.t.Context(), f.Now()+time.Minute)
	f.True(ok, "the action does not end")
	f.Same(act, c.Action)
	return c.Err
}

func (f *fixture) leader() history.NodeID {
	f.t.Helper()
	n, _ := f.Leading()
	f.NotEmpty(n)
	return n
}

// followers returns the nodes that do not lead.
func (f *fixture) followers() []history.NodeID {
	var others []history.NodeID
	for _, n := range f.Nodes() {
		if n != f.leader() {
			others = append(others, n)
		}
	}
	return others
}

// linksOf returns all links to and from a node.
func (f *fixture) linksOf(n history.NodeID) []cluster.Link {
	var links []cluster.Link
	for _, m := range f.Nodes() {
		if m != n {
			links = append(links, cluster.Link{From: n, To: m}, cluster.Link{From: m, To: n})
		}
	}
	return links
}
