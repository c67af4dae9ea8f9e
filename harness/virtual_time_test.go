package harness

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/replicas"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
	"senkei/workloads"
)

// lastKey is the key to which a run writes its last entries, before it compares the replicas.
const lastKey = "k0"

// batchingStore is a fake cluster with an entry for each write. Its node n3 trails by the latest "lag" writes of lastKey.
type batchingStore struct {
	*fake
	writes, lastWrites, lag uint64
	missedKinds             []string // of faults that are asked for, but never happen
}

func (s *batchingStore) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return s, nil
}

func (s *batchingStore) Invoke(p history.Process, n history.NodeID, in history.Input) {
	if in.F == history.Write {
		s.writes++
		if in.Key == lastKey {
			s.lastWrites++
		}
	}
	s.fake.Invoke(p, n, in)
}

func (s *batchingStore) ReplicaState(_ context.Context, n history.NodeID) (cluster.ReplicaState, error) {
	index := s.writes
	if n == "n3" {
		index -= min(s.lag, s.lastWrites)
	}
	return cluster.ReplicaState{Index: index, Hash: fmt.Sprint(index)}, nil
}

// runOn runs the store for 10 s at 20 operations a second, as if on the given runtime.
func (s *batchingStore) runOn(t *testing.T, runtime, profile string, schedule ...nemesis.Step) (Dir, Result) {
	test := Test{
		Name: "batching", Runtime: runtime, Profile: profile, Workload: "register", Nodes: s.Nodes(), Clients: 3, Keys: 1,
		OpsPerKey: 100, Rate: 20, Time: Duration(10 * time.Second), Recover: Duration(10 * time.Second), Seed: 1,
		Nemesis: append(nemesis.Schedule(schedule).Kinds(), s.missedKinds...),
	}
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)
	parts := Parts{Runtime: s, System: replicatedSystem{}, Workload: workloads.Register(), Schedule: schedule}
	require.NoError(t, Run(t.Context(), test, parts, dir))
	r, err := Judge(t.Context(), dir, parts.Workload, RunProperties(), checker.Limits{})
	require.NoError(t, err)
	return dir, r
}

func TestTheLastEntriesExposeAFollowerThatTakesNone(t *testing.T) {
	_, r := (&batchingStore{fake: newFake(), lag: 2}).runOn(t, record.GoSim, "")
	require.Equal(t, replicas.Stuck, r.Checks.Kind, r.Reason)

	for _, lag := range []uint64{0, 1} { // a correct follower may hear of a commit only with the next entry
		_, r = (&batchingStore{fake: newFake(), lag: lag}).runOn(t, record.GoSim, "")
		require.Equal(t, "valid", r.Verdict, r.Reason)
	}
}

func TestARunEndsAsSoonAsTheReplicasAgree(t *testing.T) {
	s := &batchingStore{fake: newFake()}
	dir, r := s.runOn(t, record.GoSim, "")
	require.Equal(t, "valid", r.Verdict, r.Reason)
	h, err := history.ReadFile(dir.History())
	require.NoError(t, err)
	isOther := func(op history.Op) bool { return op.In.Key != lastKey || op.In.F != history.Write }
	require.Len(t, slices.DeleteFunc(h.Ops, isOther), 2)
	require.Less(t, s.now, 11*time.Second, "the store's clock, whose main phase took 10 s")
}

func TestABurstRaisesTheRateOnlyOnVirtualTime(t *testing.T) {
	burst := killLeader(time.Second, time.Second)
	burst.Load = nemesis.Burst
	_, real := (&batchingStore{fake: newFake()}).runOn(t, "local", "", burst)
	_, virtual := (&batchingStore{fake: newFake()}).runOn(t, record.GoSim, "", burst)
	require.Equal(t, "valid", virtual.Verdict, virtual.Reason)
	require.InDelta(t, 200, real.Counts.Total(), 40)
	require.InDelta(t, 600, virtual.Counts.Total(), 60)
}

func TestAFloodRaisesTheRateOnlyWhileItsFaultLasts(t *testing.T) {
	flood := killLeader(time.Second, time.Second)
	flood.Load = nemesis.Flood
	dir, r := (&batchingStore{fake: newFake()}).runOn(t, "local", "", flood)
	require.Equal(t, "valid", r.Verdict, r.Reason)
	h, err := readHistory(dir)
	require.NoError(t, err)
	bySecond := map[time.Duration]int{}
	for _, op := range h.Ops {
		bySecond[op.Start/time.Second]++
	}
	require.Greater(t, bySecond[1], 100)
	require.InDelta(t, 20, bySecond[3], 10)
}

func TestPollsThinOutOnVirtualTimeAndAreNoStall(t *testing.T) {
	polls := func(runtime string) int {
		dir, r := (&batchingStore{fake: newFake()}).runOn(t, runtime, "", killLeader(5*time.Second, time.Second))
		for _, part := range r.Checks.Parts {
			require.NotContains(t, fmt.Sprint(part.Because()), "overloaded", runtime)
		}
		observations, err := dir.Files().ReadObservations()
		require.NoError(t, err)
		return len(observations)
	}
	require.Less(t, 3*polls(record.GoSim), polls("local"))
}

func TestAMixedRunNeedsOnlyOneOfItsFaults(t *testing.T) {
	kill := killLeader(time.Second, time.Second)
	verdict := func(profile string, steps ...nemesis.Step) string {
		_, r := (&batchingStore{fake: newFake(), missedKinds: []string{"pause"}}).runOn(t, record.GoSim, profile, steps...)
		return r.Verdict
	}
	require.Equal(t, "valid", verdict(scenes.MixedProfile, kill))
	require.Equal(t, "unknown", verdict(scenes.MixedProfile))
	require.Equal(t, "unknown", verdict("", kill))
}
