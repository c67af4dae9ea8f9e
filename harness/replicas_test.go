package harness

import (
	"context"
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/replicas"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

// replicatedStore is a fake cluster whose nodes apply an entry every 100 ms, for the first three seconds.
type replicatedStore struct {
	*fake
	atRest bool
	// n3, if set, changes the answer of that node.
	n3 func(now time.Duration, s *cluster.ReplicaState) error
}

// replicatedSystem announces the ReplicaView that replicatedStore implements by itself.
type replicatedSystem struct {
	cluster.System
	cluster.ReplicaView
	atRest bool
}

func (s replicatedSystem) ReplicasAgreeOnlyAtRest() bool { return s.atRest }

func (replicatedSystem) HasReplicaState() bool { return true }

func (s *replicatedStore) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return s, nil
}

func stateAt(now time.Duration) cluster.ReplicaState {
	index := 1 + uint64(min(now, 3*time.Second)/(100*time.Millisecond))
	return cluster.ReplicaState{Index: index, Hash: fmt.Sprint("h", index)}
}

func (s *replicatedStore) ReplicaState(_ context.Context, n history.NodeID) (state cluster.ReplicaState, err error) {
	state = stateAt(s.now)
	if n == "n3" && s.n3 != nil {
		err = s.n3(s.now, &state)
	}
	return state, err
}

func (s *replicatedStore) run(t *testing.T, change func(*Test)) (Dir, Result) {
	schedule := nemesis.Schedule{killLeader(time.Second, 500*time.Millisecond)}
	test := Test{
		Name: "replicated", Workload: "register", Nodes: s.Nodes(), Clients: 3, Keys: 1, OpsPerKey: 100, Rate: 50,
		Time: Duration(3 * time.Second), Recover: Duration(10 * time.Second), Seed: 1, Nemesis: schedule.Kinds(),
		Discard: true,
	}
	if change != nil {
		change(&test)
	}
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)
	parts := Parts{Runtime: s, System: replicatedSystem{atRest: s.atRest}, Workload: workloads.Register(), Schedule: schedule}
	require.NoError(t, Run(t.Context(), test, parts, dir))
	r, err := Judge(t.Context(), dir, parts.Workload, RunProperties(), checker.Limits{})
	require.NoError(t, err)
	return dir, r
}

func divergesForAWhile(now time.Duration, s *cluster.ReplicaState) error {
	if time.Second < now && now < 2*time.Second {
		s.Hash = "other"
	}
	return nil
}

func staysBehind(until time.Duration) func(time.Duration, *cluster.ReplicaState) error {
	return func(now time.Duration, s *cluster.ReplicaState) error {
		if now < until {
			*s = stateAt(min(now, time.Second))
		}
		return nil
	}
}

func TestEqualReplicasDoNotProlongARun(t *testing.T) {
	s := &replicatedStore{fake: newFake()}
	_, r := s.run(t, nil)
	require.Equal(t, "valid", r.Verdict, r.Reason)
	require.Contains(t, r.Checks.Summary, "the replicas agree")
	require.Less(t, s.now, 1500*time.Millisecond+soakTime+time.Second/2, "the store's clock")
}

func TestDivergedReplicasAreInvalidAndInTheReport(t *testing.T) {
	dir, r := (&replicatedStore{fake: newFake(), n3: divergesForAWhile}).run(t, nil)
	require.Equal(t, replicas.Diverged, r.Checks.Kind, r.Reason)
	require.Equal(t, "invalid", r.Verdict)
	report, err := os.ReadFile(dir.Report())
	require.NoError(t, err)
	require.Contains(t, string(report), "but n3 had other")
	require.Contains(t, string(report), "replicas.jsonl")
}

func TestFailFastStopsWhenReplicasDiverge(t *testing.T) {
	s := &replicatedStore{fake: newFake(), n3: divergesForAWhile}
	_, r := s.run(t, func(t *Test) { t.FailFast = true })
	require.Equal(t, replicas.Diverged, r.Checks.Kind, r.Reason)
	require.Less(t, s.now, 2*time.Second)
}

func TestAStoreThatMayRollBackMayDifferForAWhile(t *testing.T) {
	s := &replicatedStore{fake: newFake(), n3: divergesForAWhile}
	_, r := s.run(t, func(t *Test) { t.Crash = record.KeepsAcknowledged })
	require.Equal(t, "valid", r.Verdict, r.Reason)
}

func TestAtRestOnlyALastingDifferenceCounts(t *testing.T) {
	_, r := (&replicatedStore{fake: newFake(), atRest: true, n3: divergesForAWhile}).run(t, nil)
	require.Equal(t, "valid", r.Verdict, r.Reason)

	diverges := func(_ time.Duration, s *cluster.ReplicaState) error {
		s.Hash = "other"
		return nil
	}
	_, r = (&replicatedStore{fake: newFake(), atRest: true, n3: diverges}).run(t, nil)
	require.Equal(t, replicas.Diverged, r.Checks.Kind, r.Reason)
}

func TestAReplicaGetsItsTimeToCatchUp(t *testing.T) {
	_, r := (&replicatedStore{fake: newFake(), n3: staysBehind(12 * time.Second)}).run(t, nil)
	require.Equal(t, "valid", r.Verdict, r.Reason)
	require.Contains(t, r.Checks.Summary, "the replicas agree")

	_, r = (&replicatedStore{fake: newFake(), n3: staysBehind(time.Hour)}).run(t, nil)
	require.Equal(t, replicas.Stuck, r.Checks.Kind, r.Reason)
}

func TestAReplicaMustAgreeInTime(t *testing.T) {
	silentUntil := func(until time.Duration) func(time.Duration, *cluster.ReplicaState) error {
		return func(now time.Duration, _ *cluster.ReplicaState) error {
			if now < until {
				return errors.New("no answer")
			}
			return nil
		}
	}
	startsOver := func(now time.Duration, s *cluster.ReplicaState) error {
		*s = stateAt(now % time.Second)
		return nil
	}
	_, r := (&replicatedStore{fake: newFake(), n3: silentUntil(12 * time.Second)}).run(t, nil)
	require.Equal(t, "valid", r.Verdict, r.Reason)

	_, r = (&replicatedStore{fake: newFake(), n3: silentUntil(time.Hour)}).run(t, nil)
	require.Equal(t, "unknown", r.Verdict)
	require.Contains(t, r.Reason, "n3 did not report its state (no answer)")

	_, r = (&replicatedStore{fake: newFake(), n3: startsOver}).run(t, nil)
	require.Equal(t, "unknown", r.Verdict)
	require.Contains(t, r.Reason, "n3 was still at index")
}

func TestAnInterruptionHidesNoSilentReplica(t *testing.T) {
	for at, want := range map[time.Duration]int{10 * time.Second: 0, 50 * time.Second: 1} {
		ctx, cancel := context.WithCancel(t.Context())
		s := &replicatedStore{fake: newFake(), n3: func(now time.Duration, _ *cluster.ReplicaState) error {
			if now > at {
				cancel()
			}
			return errors.New("no answer")
		}}
		test := fragileTest
		test.Nodes = s.Nodes()
		dir := Dir(t.TempDir())
		require.NoError(t, Run(ctx, test, Parts{Runtime: s, System: replicatedSystem{}, Workload: workloads.Register()}, dir))
		ended, err := dir.ReadTest()
		require.NoError(t, err)
		require.True(t, ended.Interrupted)
		require.Len(t, ended.Recovery.Unsettled, want)
	}
}

func TestAReplicaThatCannotBeComparedIsNoted(t *testing.T) {
	declines := func(time.Duration, *cluster.ReplicaState) error { return errors.ErrUnsupported }
	_, r := (&replicatedStore{fake: newFake(), n3: declines}).run(t, nil)
	require.Equal(t, "valid", r.Verdict, r.Reason)
	require.NotContains(t, r.Checks.Summary, "replicas")
	require.Contains(t, r.Notes, "The state of n3 was not compared with another replica after the final reads.")
}
