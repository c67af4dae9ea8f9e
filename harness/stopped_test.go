package harness

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/runner"
	"senkei/history"
	"senkei/nemesis"
	"senkei/nemesis/schedulefile"
	"senkei/workloads"
)

// runStopped runs a replicated store under a long kill with an expectation, and a second kill that never begins.
func runStopped(t *testing.T, ctx context.Context, s *replicatedStore, progress func(runner.Snapshot)) (Dir, Result) {
	run := nemesis.Profile{Nodes: s.Nodes(), Kinds: nemesis.Kinds(), Duration: time.Minute}
	schedule, err := schedulefile.Read(run, strings.NewReader(`
- {at: 1s, for: 20s, fault: kill, targets: [n2, n3], expect: {leader: none}}
- {at: 30s, for: 1s, fault: kill, targets: n1}`), nil)
	require.NoError(t, err)

	test := Test{
		Name: "stopped", Workload: "register", Nodes: s.Nodes(), Clients: 6, Keys: 1, OpsPerKey: 100, Rate: 50,
		Time: Duration(time.Minute), Seed: 1, Nemesis: schedule.Kinds(), FailFast: true, Discard: true,
	}
	parts := Parts{Runtime: s, System: replicatedSystem{}, Workload: workloads.Register(), Schedule: schedule, Progress: progress}
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)
	require.NoError(t, Run(ctx, test, parts, dir))

	r, err := Judge(t.Context(), dir, parts.Workload, RunProperties(), checker.Limits{})
	require.NoError(t, err)
	return dir, r
}

func requireNoWarnings(t *testing.T, dir Dir, r Result) {
	t.Helper()
	require.Empty(t, r.Warnings())
	require.Empty(t, r.Missed)
	require.Empty(t, r.Expectations)

	page, err := os.ReadFile(dir.Report())
	require.NoError(t, err)
	require.NotContains(t, string(page), "not compared")
	require.NotContains(t, string(page), "make the step longer")
}

func TestAnInterruptedRunWarnsOfNothingThatItDidNotReach(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	dir, r := runStopped(t, ctx, &replicatedStore{fake: newFake()}, func(s runner.Snapshot) {
		if s.Elapsed > 2*time.Second {
			cancel()
		}
	})

	require.Equal(t, checker.Interrupted, r.Checks.Kind, r.Reason)
	requireNoWarnings(t, dir, r)
}

func TestFailFastWarnsOfNothingThatItDidNotReach(t *testing.T) {
	s := &replicatedStore{fake: newFake()}
	dir, r := runStopped(t, t.Context(), s, func(runner.Snapshot) {
		s.n3 = func(_ time.Duration, state *cluster.ReplicaState) error {
			state.Hash = "other"
			return nil
		}
	})

	require.Equal(t, checker.Invalid, r.Checks.Status, r.Reason)
	requireNoWarnings(t, dir, r)
}

// failingProgram is a system whose workload program fails an assertion at once.
type failingProgram struct {
	cluster.System
	cluster.WorkloadProgram
}

func (failingProgram) HasPrograms() (client, workload bool) { return false, true }

func (p failingProgram) StartWorkloadProgram(history.NodeID, uint64) (cluster.WorkloadProgram, error) {
	return p, nil
}

func (failingProgram) Stop() {}

func (failingProgram) Exited() (bool, error) { return true, nil }

func (failingProgram) ProgramChecks() cluster.ProgramChecks {
	return cluster.ProgramChecks{Failure: &cluster.FailedCheck{Message: "a write is kept"}}
}

func TestAFailedAssertionSkipsStepsWithoutAWarning(t *testing.T) {
	f, w := newFake(), workloads.Program()
	test := Test{
		Name: "program", Workload: w.Name, Nodes: f.Nodes(), Clients: 1, Keys: 1, OpsPerKey: 1, Time: Duration(time.Minute), Seed: 1,
	}
	parts := Parts{Runtime: f, System: failingProgram{}, Workload: w, Schedule: nemesis.Schedule{killLeader(30*time.Second, time.Second)}}
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)
	require.NoError(t, Run(t.Context(), test, parts, dir))

	r, err := Judge(t.Context(), dir, w, RunProperties(), checker.Limits{})
	require.NoError(t, err)
	require.Equal(t, checker.Kind("failed-program-assertion"), r.Checks.Kind, r.Reason)
	requireNoWarnings(t, dir, r)
}
