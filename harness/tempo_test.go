package harness

import (
	"cmp"
	"context"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/history"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
	"senkei/workloads"
)

// sluggishStore refuses all requests for a while after its start, and after each restart.
type sluggishStore struct {
	*fake
	until, afterRestart time.Duration
	exitsAt             time.Duration // when every node exits for good; 0 means never
	hasBacklog          bool          // while it refuses requests, it takes a second to do so
	failFast            bool
	log                 string         // of every node, which only the runtime keeps
	onlyServer          history.NodeID // if set, the other nodes refuse all requests
	rate                float64        // of its clients; see Test.Rate
	opsPerKey           int            // 0 means 100
}

func (s *sluggishStore) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return s, nil
}

func (s *sluggishStore) Restart(ctx context.Context, nodes ...history.NodeID) error {
	s.until = s.now + s.afterRestart
	return s.fake.Restart(ctx, nodes...)
}

func (s *sluggishStore) Invoke(p history.Process, n history.NodeID, in history.Input) {
	if s.exitsAt > 0 && s.now >= s.exitsAt {
		_ = s.Kill(context.Background(), s.Nodes()...)
	}
	s.dead = s.now < s.until || s.onlyServer != "" && n != s.onlyServer
	if s.hasBacklog {
		s.tired = 0
		if s.dead {
			s.tired = s.now
		}
	}
	s.fake.Invoke(p, n, in)
}

func (s *sluggishStore) Log(_ context.Context, _ history.NodeID, w io.Writer) error {
	_, err := io.WriteString(w, s.log)
	return err
}

func runSluggish(t *testing.T, s *sluggishStore, lasts time.Duration, schedule nemesis.Schedule) (record.Record, Result, history.History) {
	test := Test{
		Name: "sluggish", Workload: "register", Nodes: s.Nodes(), Clients: 6, Keys: 1, OpsPerKey: cmp.Or(s.opsPerKey, 100),
		Time: Duration(lasts), Seed: 1, Nemesis: schedule.Kinds(), Rate: s.rate, FailFast: s.failFast,
	}
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)
	w := workloads.Register()
	require.NoError(t, Run(t.Context(), test, Parts{Runtime: s, Workload: w, Schedule: schedule}, dir))
	r, err := Judge(t.Context(), dir, w, RunProperties(), checker.Limits{})
	require.NoError(t, err)
	h, err := history.ReadFile(dir.History())
	require.NoError(t, err)
	ended, err := dir.ReadTest()
	require.NoError(t, err)
	return ended, r, h
}

func playScenes(t *testing.T, names ...string) nemesis.Schedule {
	p := nemesis.Profile{Nodes: newFake().Nodes(), Kinds: nemesis.Kinds()}
	s, err := scenes.Script(rand.New(rand.NewPCG(1, 3)), p, names...)
	require.NoError(t, err)
	return s
}

func TestFaultsWaitForTheFirstSuccess(t *testing.T) {
	s := &sluggishStore{fake: newFake(), until: 30 * time.Second}
	test, r, h := runSluggish(t, s, 3*time.Second, nemesis.Schedule{killLeader(time.Second, time.Second)})
	require.Equal(t, "valid", r.Verdict, r.Reason)
	require.Equal(t, 31*time.Second, h.Faults[0].Start.Truncate(time.Second))
	require.Equal(t, Duration(33*time.Second), test.Time)
}

func TestAStoreThatNeverServesGetsNoFaults(t *testing.T) {
	s := &sluggishStore{fake: newFake(), until: time.Hour}
	_, r, h := runSluggish(t, s, time.Hour, nemesis.Schedule{killLeader(time.Second, time.Second)})
	require.Equal(t, "unknown", r.Verdict)
	require.Empty(t, h.Faults)
	require.Less(t, s.now, record.DefaultRecoveryTime+10*time.Second)
}

func TestASceneWaitsUntilTheStoreServesAgain(t *testing.T) {
	s := &sluggishStore{fake: newFake(), afterRestart: 30 * time.Second}
	test, _, h := runSluggish(t, s, time.Hour, playScenes(t, "kill-majority", "kill-majority"))
	require.Equal(t, scenes.Names{"kill-majority", "kill-majority"}, test.Played)
	require.Greater(t, h.Faults[1].Start, h.Faults[0].End+30*time.Second)
	require.Less(t, s.now, 100*time.Second, "the run ends once its scenes are played")
}

func TestPacedClientsSlowDownWhileTheStoreStrugglesToRecover(t *testing.T) {
	s := &sluggishStore{fake: newFake(), afterRestart: 20 * time.Second, hasBacklog: true, rate: 200}
	_, _, h := runSluggish(t, s, time.Hour, playScenes(t, "kill-majority", "kill-majority"))
	rate := func(from, to time.Duration) float64 {
		n := 0
		for _, op := range h.Ops {
			if since := op.Start - h.Faults[0].End; since >= from && since < to {
				n++
			}
		}
		return float64(n) / (to - from).Seconds()
	}
	require.InDelta(t, 10, rate(5*time.Second, 15*time.Second), 3)
	require.InDelta(t, 200, rate(22*time.Second, 27*time.Second), 30, "no backlog of requests follows")
}

// Slowed clients could be silent for longer than the store has to recover, and the store would get the blame.
func TestPacedClientsSoonNoticeThatTheStoreHasRecovered(t *testing.T) {
	s := &sluggishStore{fake: newFake(), afterRestart: 20 * time.Second, rate: 5}
	_, _, h := runSluggish(t, s, time.Hour, playScenes(t, "kill-majority", "kill-majority"))

	var previous time.Duration
	for _, op := range h.Ops {
		require.Less(t, op.Start-previous, 3*time.Second, "the silence before %v", op)
		previous = op.Start
	}
}

func TestNoFurtherSceneRevivesAStoreThatStoppedServing(t *testing.T) {
	s := &sluggishStore{fake: newFake(), afterRestart: time.Hour}
	test, r, h := runSluggish(t, s, time.Hour, playScenes(t, "kill-majority", "kill-majority"))
	require.Equal(t, "invalid", r.Verdict, r.Reason)
	require.Len(t, h.Faults, 1)
	require.Empty(t, test.Played)
	require.Less(t, s.now, record.DefaultRecoveryTime+15*time.Second, "the time to recover is granted once")
}

func TestARunEndsAtANodeThatPanicsAtEveryStart(t *testing.T) {
	s := &sluggishStore{fake: newFake(), failFast: true, log: "panic: torn vote\n"}
	s.restarting = cluster.ErrExited
	_, r, h := runSluggish(t, s, time.Hour, playScenes(t, "kill-leader-hold-locks", "kill-leader-hold-locks"))
	require.Equal(t, "invalid", r.Verdict, r.Reason)
	require.Len(t, h.Faults, 1)
	require.Less(t, s.now, record.DefaultRecoveryTime)
}

func TestARunEndsWhenAllNodesHaveExited(t *testing.T) {
	s := &sluggishStore{fake: newFake(), exitsAt: 2 * time.Second}
	_, r, _ := runSluggish(t, s, time.Hour, nil)
	require.Equal(t, "unknown", r.Verdict, "they start again")
	require.Less(t, s.now, 15*time.Second)
}

func TestKeysAreReadAfterARestartBeforeTheyAreWritten(t *testing.T) {
	t.Run("on any node", func(t *testing.T) { testKeysAreReadFirst(t, &sluggishStore{fake: newFake()}) })
	t.Run("on the only node that serves", func(t *testing.T) {
		testKeysAreReadFirst(t, &sluggishStore{fake: newFake(), onlyServer: "n2"})
	})
}

func testKeysAreReadFirst(t *testing.T, s *sluggishStore) {
	all := nemesis.Step{At: time.Second, For: 100 * time.Millisecond, Fault: nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.All}}}
	test, _, h := runSluggish(t, s, 2*time.Second, nemesis.Schedule{all})
	written, first := map[string]bool{}, map[string]history.Func{}
	for _, op := range h.Ops {
		switch {
		case op.Changed() && op.End < h.Faults[0].Start:
			written[op.In.Key] = true
		case op.Outcome == history.OK && op.Start > h.Faults[0].End && op.Start < time.Duration(test.Time) && first[op.In.Key] == "":
			first[op.In.Key] = op.In.F
		}
	}
	require.Greater(t, len(written), 3)
	for key := range written {
		require.Equal(t, history.Read, first[key], key)
	}
}

func TestPacedClientsRereadOnlyTheKeysSinceThePreviousRestart(t *testing.T) {
	killAll := nemesis.Step{
		At: 4 * time.Second, For: 100 * time.Millisecond, Every: 4 * time.Second, Times: 2,
		Fault: nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.All}},
	}
	s := &sluggishStore{fake: newFake(), rate: 60, opsPerKey: 6}
	test, _, h := runSluggish(t, s, 10*time.Second, nemesis.Schedule{killAll})
	first, second := h.Faults[0], h.Faults[1]

	lastChange, isReread := map[string]time.Duration{}, map[string]bool{}
	for _, op := range h.Ops {
		switch {
		case op.Changed() && op.End < second.Start:
			lastChange[op.In.Key] = op.End
		case op.In.F == history.Read && op.Start > second.End && op.Start < time.Duration(test.Time):
			isReread[op.In.Key] = true
		}
	}

	require.Greater(t, len(lastChange), 50)
	for key, at := range lastChange {
		if isNew := at > first.End; isNew || at < first.Start-time.Second {
			require.Equal(t, isNew, isReread[key], key)
		}
	}
}

// duringLoad returns the operations that began while a kill of n2 with the given load was in force.
func duringLoad(t *testing.T, load nemesis.Load) (during []history.Op, h history.History) {
	step := nemesis.Step{At: time.Second, For: time.Second, Load: load, Fault: nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{"n2"}}}}
	_, r, h := runSluggish(t, &sluggishStore{fake: newFake()}, 3*time.Second, nemesis.Schedule{step})
	require.Equal(t, "valid", r.Verdict, r.Reason)
	return slices.DeleteFunc(slices.Clone(h.Ops), func(op history.Op) bool {
		return op.Start <= h.Faults[0].Start+10*time.Millisecond || op.Start >= h.Faults[0].End
	}), h
}

func TestTargetsGetOnlyReadsUnderThatLoad(t *testing.T) {
	during, h := duringLoad(t, nemesis.ReadsOnly)
	writes := map[history.NodeID]bool{}
	for _, op := range during {
		if op.In.F != history.Read {
			writes[op.Node] = true
		}
	}
	require.Equal(t, map[history.NodeID]bool{"n1": true, "n3": true}, writes)
	for _, op := range h.Ops {
		justBefore := op.Start > 700*time.Millisecond && op.Start < time.Second
		require.False(t, justBefore && op.In.F != history.Read, "a write could be in progress when the fault begins")
	}
}

func TestABurstMultipliesTheOperations(t *testing.T) {
	usual, _ := duringLoad(t, "")
	burst, _ := duringLoad(t, nemesis.Burst)
	require.Greater(t, len(burst), 4*len(usual))
}

func TestAnIdleClientResumesItsSessionAfterTheFault(t *testing.T) {
	during, h := duringLoad(t, nemesis.IdleSessions)
	active := map[history.Process]bool{}
	for _, op := range during {
		active[op.Process] = true
	}
	resumes := func(op history.Op) bool { return op.Start > h.Faults[0].End && op.Process < 6 && !active[op.Process] }
	require.True(t, slices.ContainsFunc(h.Ops, resumes))
	require.NotEmpty(t, during)
}

func TestWithoutALeaderAScenePlaysOnEachNodeInTurn(t *testing.T) {
	f := newFake()
	test := Test{Name: "leaderless", Nodes: f.Nodes(), Clients: 6, Keys: 1, OpsPerKey: 100, Time: Duration(time.Hour), Seed: 1}
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)
	schedule := playScenes(t, slices.Repeat([]string{"kill-leader-hold-locks"}, 6)...)
	require.NoError(t, Run(t.Context(), test, Parts{Runtime: &leaderless{fake: f}, Workload: workloads.Register(), Schedule: schedule}, dir))
	h, err := history.ReadFile(dir.History())
	require.NoError(t, err)
	var hit []history.Value
	for _, fault := range h.Faults {
		hit = append(hit, fault.Targets)
	}
	require.ElementsMatch(t, slices.Repeat([]history.Value{`["n1"]`, `["n2"]`, `["n3"]`}, 2), hit)
}

func TestNodesThatWereDownForLongHaveNotExited(t *testing.T) {
	all := nemesis.Step{At: time.Second, For: 5 * time.Second, Fault: nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.All}}}
	s := &sluggishStore{fake: newFake(), afterRestart: 4 * time.Second}
	test, r, _ := runSluggish(t, s, 15*time.Second, nemesis.Schedule{all})
	require.False(t, test.Exited)
	require.Equal(t, "valid", r.Verdict, r.Reason)
}

func TestAStepAtAFixedEndFindsTheHealedNode(t *testing.T) {
	first := killLeader(time.Second, 2*time.Second)
	first.FixedEnd = true
	second := nemesis.Step{At: 3 * time.Second, For: time.Second, Fault: nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.All}}}
	s := &sluggishStore{fake: newFake()}
	_, _, h := runSluggish(t, s, 5*time.Second, nemesis.Schedule{second, first})
	require.Equal(t, 3*time.Second, h.Faults[0].End.Round(10*time.Millisecond))
	require.EqualValues(t, `["n1","n2","n3"]`, h.Faults[1].Targets)
}

func TestASparePlayFollowsOnlyAFaultThatMissedTheLeader(t *testing.T) {
	for target, plays := range map[history.NodeID]int{"n1": 1, "n2": 2} {
		kill := nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{target}}}
		s := &sluggishStore{fake: newFake(), onlyServer: "n1", rate: 200}
		test, _, _ := runSluggish(t, s, time.Minute, nemesis.Schedule{
			{At: time.Second, After: nemesis.Events{"1ms"}, For: time.Second, Scene: "guess", Fault: kill},
			// Until this step is in force, the clients only read.
			{At: time.Second, After: nemesis.Events{"349ms"}, Scene: "guess", Load: nemesis.ReadsOnly,
				Fault: nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{"n3"}}}},
			{At: 2 * time.Second, After: nemesis.Events{"1ms"}, For: time.Second, Scene: "guess", Fault: kill, Spare: true},
		})
		require.Len(t, test.Played, plays, target)
	}
}
