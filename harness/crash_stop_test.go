package harness

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/dev/golden"
	"senkei/nemesis"
	"senkei/workloads"
)

// memoryStore is a fake without a disk. It forgets everything if a node is restarted.
type memoryStore struct {
	*fake
	restarts  int
	electedAt time.Duration // when n2 takes over from n1
	needsAll  bool          // it serves nothing once a node is down
	neverLead bool          // no survivor takes over from n1
}

func (s *memoryStore) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return s, nil
}

func (s *memoryStore) Kill(ctx context.Context, nodes ...history.NodeID) error {
	s.dead, s.electedAt = s.needsAll, s.now+500*time.Millisecond
	return s.fake.Kill(ctx, nodes...)
}

func (s *memoryStore) Restart(ctx context.Context, nodes ...history.NodeID) error {
	s.restarts++
	clear(s.values)
	return s.fake.Restart(ctx, nodes...)
}

func (s *memoryStore) Status(ctx context.Context, n history.NodeID) (cluster.Status, error) {
	status, err := s.fake.Status(ctx, n)
	if s.down["n1"] && s.now >= s.electedAt && !s.neverLead {
		status.Leader, status.Term, status.IsLeader = "n2", 2, n == "n2"
	}
	return status, err
}

func (s *memoryStore) run(t *testing.T, crash string, clients int, schedule ...nemesis.Step) (Dir, Result) {
	test := Test{
		Name: "memory", Described: true, Direct: true, Crash: crash, Nodes: s.Nodes(), Nemesis: []string{"kill"},
		Clients: clients, Keys: 1, OpsPerKey: 100, Rate: 200, Seed: 1,
		Time: Duration(5 * time.Second), Recover: Duration(3 * time.Second),
	}
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)
	w := workloads.Register()
	w.Timeline = nil // to save time
	require.NoError(t, Run(t.Context(), test, Parts{Runtime: s, Workload: w, Schedule: schedule}, dir))
	return dir, judgeAgain(t, dir)
}

func judgeAgain(t *testing.T, dir Dir) Result {
	r, err := Judge(t.Context(), dir, workloads.Register(), RunProperties(), checker.Limits{})
	require.NoError(t, err)
	return r
}

func TestCrashStopGoesOnWithoutTheKilledLeader(t *testing.T) {
	for _, clients := range []int{1, 2, 6} {
		s := &memoryStore{fake: newFake()}
		dir, r := s.run(t, record.CrashStop, clients, killLeader(time.Second, time.Second))
		require.Equal(t, "valid", r.Verdict, "%d clients: %s", clients, r.Reason)
		require.Empty(t, r.Warnings())
		require.Zero(t, s.restarts)

		page, err := os.ReadFile(dir.Report())
		require.NoError(t, err)
		require.Contains(t, string(page), ">not healed<")

		// Its clients move, and each process stays with one node.
		h, err := readHistory(dir)
		require.NoError(t, err)
		nodes := map[history.Process]history.NodeID{}
		for _, op := range h.Ops {
			require.False(t, op.Node == "n1" && op.Start > 1100*time.Millisecond, "%v", op)
			require.Contains(t, []history.NodeID{"", op.Node}, nodes[op.Process])
			nodes[op.Process] = op.Node
		}

		// A replay keeps the node down for as long.
		applied, err := dir.Schedule(nemesis.Kinds())
		require.NoError(t, err)
		require.GreaterOrEqual(t, applied[0].At+applied[0].For, 5*time.Second)
	}
}

func TestCrashStopSurvivorsMustServeAndLoseNothing(t *testing.T) {
	kill := killLeader(time.Second, time.Second)

	_, r := (&memoryStore{fake: newFake(), needsAll: true}).run(t, record.CrashStop, 6, kill)
	require.Equal(t, "invalid", r.Verdict, r.Reason)
	golden.Says(t, r.Checks.Summary+": "+r.Reason)

	forgetful := &memoryStore{fake: newFake()}
	forgetful.forgets = 1
	_, r = forgetful.run(t, record.CrashStop, 6, kill)
	require.Equal(t, "invalid", r.Verdict, r.Reason)

	_, r = (&memoryStore{fake: newFake(), neverLead: true}).run(t, record.CrashStop, 6, kill)
	require.Equal(t, "unknown", r.Verdict)
	require.Contains(t, r.Reason, "did not agree on a leader")
}

func TestFaultsBeyondCrashStopAreLeftOut(t *testing.T) {
	kill := killLeader(time.Second, time.Second)
	repeated := kill
	repeated.Every = 2 * time.Second
	restart := nemesis.Step{At: 3 * time.Second, Fault: nemesis.Restart{Targets: nemesis.Targets{Spec: nemesis.One}}}
	second := killLeader(2*time.Second, time.Second)
	leaderless := nemesis.Step{At: 2 * time.Second, For: 3 * time.Second, Expect: nemesis.Expectations{{Of: nemesis.ExpectLeader, Is: "none"}}}

	for _, schedule := range []nemesis.Schedule{{kill, second, leaderless}, {kill, restart}, {repeated}} {
		s := &memoryStore{fake: newFake()}
		_, r := s.run(t, record.CrashStop, 6, schedule...)
		require.Equal(t, "unknown", r.Verdict)
		golden.Says(t, r.Reason)
		require.Len(t, s.down, 1)
		require.Zero(t, s.restarts)
	}
}

func TestCrashStopRestartsNoNodeAfterAnAccident(t *testing.T) {
	failedKill := &memoryStore{fake: newFake()}
	failedKill.killing = errors.New("the signal may not have arrived")

	exits := &memoryStore{fake: newFake()}
	exits.meddle = func(now time.Duration) { exits.down["n3"] = now > 3*time.Second }

	for _, s := range []*memoryStore{failedKill, exits} {
		_, r := s.run(t, record.CrashStop, 6, killLeader(time.Second, time.Second))
		require.Equal(t, "unknown", r.Verdict, r.Reason)
		require.Zero(t, s.restarts)
	}
}

func TestExpectationsDemandNothingOfACrashedNode(t *testing.T) {
	kill := killLeader(time.Second, time.Minute)
	kill.Expect = nemesis.Expectations{{Of: nemesis.ExpectLeader, Is: "new"}, {Of: nemesis.ExpectRecovery, Is: "1s"}}
	_, r := (&memoryStore{fake: newFake()}).run(t, record.CrashStop, 6, kill)
	require.Equal(t, "valid", r.Verdict, r.Reason)
}

func TestALossAfterAnEmptyRestartSuggestsCrashStop(t *testing.T) {
	suggests := func(r Result) bool {
		return slices.ContainsFunc(r.Notes, func(note string) bool { return strings.Contains(note, "crash: crash-stop") })
	}

	for _, crash := range []string{record.KeepsNothing, ""} {
		dir, r := (&memoryStore{fake: newFake()}).run(t, crash, 6, killLeader(time.Second, time.Second))
		require.Equal(t, "invalid", r.Verdict)
		require.True(t, suggests(r), "%q", crash)

		// A store that has files, and promises to keep its data there, is simply broken.
		data := filepath.Join(string(dir), "data", "n1")
		require.NoError(t, os.MkdirAll(data, 0o755))

		test, err := dir.ReadTest()
		require.NoError(t, err)
		test.GivenFiles = []string{"config"}
		require.NoError(t, dir.WriteTest(test))
		require.NoError(t, os.WriteFile(filepath.Join(data, "config"), []byte("id: 1"), 0o644))
		require.True(t, suggests(judgeAgain(t, dir)), "the store has not written that file")

		require.NoError(t, os.WriteFile(filepath.Join(data, "log"), []byte("entry"), 0o644))
		require.Equal(t, crash == record.KeepsNothing, suggests(judgeAgain(t, dir)))
	}
}
