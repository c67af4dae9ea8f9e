package clustertest

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

// fixture is a running cluster, with the assertions and context of one test.
type fixture struct {
	*require.Assertions
	t       *testing.T
	ctx     context.Context
	c       cluster.Cluster
	offers  cluster.Offers
	monitor linkMonitor
	// lastClient is the ID of the client that ran the latest operation, in any subtest. Each operation uses a
	// new client, so that it gets a fresh connection.
	lastClient *history.Process
}

func start(t *testing.T, s Subject) *fixture {
	ctx, cancel := context.WithTimeout(t.Context(), maxWait)
	defer cancel()
	runtime := s.Runtime(t)
	c, err := runtime.Start(ctx, s.System, history.OnRegister, nodes)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	f := &fixture{
		c: c, offers: runtime.Offers(s.System), monitor: heartbeatMonitor{}, lastClient: new(history.Process),
	}
	if observer, err := cluster.As[cluster.Observer](c); err == nil {
		f.monitor = leaderMonitor{observer}
	}
	return f.forSubtest(t)
}

// forSubtest returns a fixture for a subtest that uses the same cluster.
func (f *fixture) forSubtest(t *testing.T) *fixture {
	here := *f
	here.Assertions = require.New(t)
	here.t, here.ctx = t, t.Context()
	return &here
}

func (f *fixture) must(err error) {
	f.t.Helper()
	f.NoError(err)
}

func capability[T any](f *fixture) T {
	f.t.Helper()
	able, err := cluster.As[T](f.c)
	f.must(err)
	return able
}

func (f *fixture) killer() cluster.Killer   { return capability[cluster.Killer](f) }
func (f *fixture) pauser() cluster.Pauser   { return capability[cluster.Pauser](f) }
func (f *fixture) network() cluster.Network { return capability[cluster.Network](f) }

func (f *fixture) invoke(n history.NodeID, in history.Input) (string, error) {
	f.t.Helper()
	*f.lastClient++
	f.c.Invoke(*f.lastClient, n, in)
	done, ok := f.c.Await(f.ctx, f.c.Now()+maxWait)
	f.True(ok, "%s on %s did not end", in.F, n)
	f.Equal(*f.lastClient, done.Process)
	return string(done.Output.Value), done.Err
}

// write stores a value through node n, using the node's name as the key. It retries, because a system with leaders may
// be in an election.
func (f *fixture) write(n history.NodeID, value string) error {
	f.t.Helper()
	var err error
	f.eventually(func() bool {
		_, err = f.invoke(n, history.Input{F: history.Write, Key: string(n), Value: history.Value(value)})
		return err == nil
	})
	return err
}

// expectValue reads node n's key, retrying until a read succeeds. It requires that this read returns the given value.
func (f *fixture) expectValue(n history.NodeID, value string) {
	f.t.Helper()
	var got string
	f.eventually(func() (ok bool) {
		var err error
		got, err = f.invoke(n, history.Input{F: history.Read, Key: string(n)})
		return err == nil
	})
	f.Equal(value, got)
}

// expectUnavailable requires that a read through node n fails, and returns the error. It uses a read because a failed
// write could still take effect later.
func (f *fixture) expectUnavailable(n history.NodeID) error {
	f.t.Helper()
	_, err := f.invoke(n, history.Input{F: history.Read, Key: string(n)})
	f.Error(err)
	return err
}

// sleep waits for d on the cluster's clock. It fails the test if an operation or action ends meanwhile.
func (f *fixture) sleep(d time.Duration) {
	f.t.Helper()
	_, ok := f.c.Await(f.ctx, f.c.Now()+d)
	f.False(ok, "a completion that nobody asked for")
}

func (f *fixture) eventually(condition func() bool) {
	f.t.Helper()
	for end := f.c.Now() + maxWait; !condition(); f.sleep(10 * time.Millisecond) {
		f.Less(f.c.Now(), end, "waited in vain")
	}
}
