package harness

import (
	"context"
	"errors"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/internal/openfiles"
	"senkei/harness/record"
	"senkei/harness/runner"
	"senkei/history"
	"senkei/workloads"
)

// breakingFake is a fake whose runtime fails after two seconds.
type breakingFake struct{ *fake }

func (f breakingFake) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return f, nil
}

func (f breakingFake) RuntimeFailure() error {
	if f.Now() < 2*time.Second {
		return nil
	}
	return errors.New("the relay has stopped")
}

func TestARuntimeFailureEndsTheRunWithoutBlamingTheStore(t *testing.T) {
	f, w := breakingFake{newFake()}, workloads.Register()
	test := Test{Name: "broken", Nodes: f.Nodes(), Clients: 6, Keys: 1, OpsPerKey: 100, Rate: 50, Time: Duration(time.Minute)}
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)

	err = Run(t.Context(), test, Parts{Runtime: f, Workload: w}, dir)
	require.ErrorIs(t, err, record.ErrRuntimeFailed)
	require.ErrorContains(t, err, "the relay has stopped")
	require.Less(t, f.Now(), 3*time.Second)

	r, err := Judge(t.Context(), dir, w, RunProperties(), checker.Limits{})
	require.NoError(t, err)
	require.Equal(t, "unknown", r.Verdict)
	require.Contains(t, r.Reason, "the relay has stopped")
}

// The test must not run in parallel, because a shortage concerns all runs of the process.
func TestALackOfFilesEndsTheRunWithoutBlamingTheStore(t *testing.T) {
	f, w := newFake(), workloads.Register()
	test := Test{Name: "short", Nodes: f.Nodes(), Clients: 6, Keys: 1, OpsPerKey: 100, Rate: 50, Time: Duration(time.Minute)}
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)

	runOut := func(runner.Snapshot) { openfiles.Note(syscall.EMFILE) }
	require.ErrorIs(t, Run(t.Context(), test, Parts{Runtime: f, Workload: w, Progress: runOut}, dir), record.ErrRuntimeFailed)

	r, err := Judge(t.Context(), dir, w, RunProperties(), checker.Limits{})
	require.NoError(t, err)
	require.Equal(t, "unknown", r.Verdict)
	require.Contains(t, r.Reason, "ulimit -n")
}

// The test must not run in parallel, because a dropped connection concerns all runs of the process.
func TestARunSaysThatItsProxiesClosedConnections(t *testing.T) {
	f, w := newFake(), workloads.Register()
	test := Test{Name: "idle", Nodes: f.Nodes(), Clients: 6, Keys: 1, OpsPerKey: 100, Rate: 50, Time: Duration(3 * time.Second)}
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)

	drop := sync.OnceFunc(openfiles.NoteDropped)
	require.NoError(t, Run(t.Context(), test, Parts{Runtime: f, Workload: w, Progress: func(runner.Snapshot) { drop() }}, dir))

	r, err := Judge(t.Context(), dir, w, RunProperties(), checker.Limits{})
	require.NoError(t, err)
	require.Equal(t, "valid", r.Verdict)
	require.Contains(t, strings.Join(r.Notes, "\n"), "Senkei closed 1 idle connection ")

	stored, err := dir.ReadTest()
	require.NoError(t, err)
	require.Equal(t, 1, stored.ClosedConnections)
}
