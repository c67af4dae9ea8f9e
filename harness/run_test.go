package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/runner"
	"senkei/history"
	"senkei/history/formats"
	"senkei/internal/base/errmark"
	"senkei/internal/dev/golden"
	"senkei/nemesis"
	"senkei/workloads"
)

// fake is a cluster on a simulated clock: a register per key that answers after
// 8 ms, nodes that can be killed, and one leader, n1.
type fake struct {
	now    time.Duration
	due    []pending
	values map[string]history.Value
	down   map[history.NodeID]bool

	killing, restarting error                   // the errors that Kill and Restart return
	survivor            history.NodeID          // the node that a failing Kill leaves running
	kills, restarts     int                     // how many calls fail; 0 means all
	silent              bool                    // no node answers status requests
	tired               time.Duration           // from this time on, replies take a second; 0 means never
	meddle              func(now time.Duration) // outside interference, called on each inspection
	lives               map[history.NodeID]int  // by node: the number of external restarts
	place               string                  // the Place that every node reports
	forgets             int                     // data is lost once this many nodes are down; 0 means never
	closing             error
	dies, dead          bool          // after a restart, every node responds but refuses all requests
	refusal             error         // the error of a refusal; nil means cluster.ErrNoEffect
	looks               time.Duration // how long it takes to inspect a fault
	looking             sync.Mutex
}

type pending struct {
	at time.Duration
	cluster.Completion
}

func newFake() *fake {
	return &fake{
		values: map[string]history.Value{}, down: map[history.NodeID]bool{}, lives: map[history.NodeID]int{},
		meddle: func(time.Duration) {},
	}
}

func (f *fake) Name() string { return "fake" }

func (f *fake) Offers(cluster.System) cluster.Offers {
	return cluster.Offer(cluster.CanKill, cluster.CanInspect)
}

func (f *fake) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return f, nil
}

func (f *fake) Nodes() []history.NodeID { return []history.NodeID{"n1", "n2", "n3"} }

func (f *fake) Now() time.Duration { return f.now }

func (f *fake) Close() error { return f.closing }

func (f *fake) Invoke(p history.Process, n history.NodeID, in history.Input) {
	c := cluster.Completion{Process: p}
	switch {
	case f.down[n] || f.dead:
		c.Err = cmp.Or(f.refusal, cluster.ErrNoEffect)
	case in.F == history.Read:
		c.Output.Value = f.values[in.Key]
	case in.F == history.CAS && f.values[in.Key] != in.Expect:
		c.Output.Value = f.values[in.Key]
	default:
		f.values[in.Key], c.Output.Swapped = in.Value, in.F == history.CAS
	}
	took := 8 * time.Millisecond
	if f.tired > 0 && f.now >= f.tired {
		took = time.Second
	}
	f.due = append(f.due, pending{f.now + took, c})
}

func (f *fake) Act(a *cluster.Action) {
	err, takes := a.Do(context.Background()), time.Millisecond
	if strings.HasPrefix(a.Name, "look at ") {
		takes += f.looks
	}
	f.due = append(f.due, pending{f.now + takes, cluster.Completion{Action: a, Err: err}})
}

func (f *fake) Await(_ context.Context, until time.Duration) (cluster.Completion, bool) {
	slices.SortStableFunc(f.due, func(a, b pending) int { return int(a.at - b.at) })
	if len(f.due) == 0 || f.due[0].at > max(until, f.now) {
		f.now = max(f.now, until)
		return cluster.Completion{}, false
	}
	c := f.due[0]
	f.due = f.due[1:]
	f.now = max(f.now, c.at)
	return c.Completion, true
}

func (f *fake) Log(_ context.Context, n history.NodeID, w io.Writer) error {
	_, err := io.WriteString(w, "the story of "+string(n))
	return err
}

func (f *fake) Kill(_ context.Context, nodes ...history.NodeID) error {
	for _, n := range nodes {
		if f.killing == nil || n != f.survivor {
			f.down[n] = true
		}
	}
	if f.forgets > 0 && len(f.down) >= f.forgets {
		clear(f.values)
	}
	if f.kills > 0 {
		if f.kills--; f.kills == 0 {
			defer func() { f.killing = nil }()
		}
	}
	return f.killing
}

func (f *fake) Restart(_ context.Context, nodes ...history.NodeID) error {
	f.dead = f.dies
	for _, n := range nodes {
		delete(f.down, n)
	}
	if f.restarts > 0 {
		if f.restarts--; f.restarts == 0 {
			defer func() { f.restarting = nil }()
		}
	}
	return f.restarting
}

func (f *fake) Inspect(_ context.Context, n history.NodeID) (cluster.NodeState, error) {
	f.looking.Lock() // nodes are inspected concurrently
	defer f.looking.Unlock()
	f.meddle(f.now)
	if f.down[n] {
		return cluster.NodeState{State: cluster.Stopped, Place: f.place}, nil
	}
	return cluster.NodeState{State: cluster.Running, Lives: fmt.Sprint("life ", f.lives[n]), Place: f.place}, nil
}

func (f *fake) Status(_ context.Context, n history.NodeID) (cluster.Status, error) {
	if f.silent || f.down[n] {
		return cluster.Status{}, errors.New("no answer")
	}
	return cluster.Status{Node: n, Leader: "n1", Term: 1, IsLeader: n == "n1"}, nil
}

func TestInterruptedRunKeepsFaultAndLogs(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	f := newFake()
	dir, err := NewDir(t.TempDir(), "fake", time.Now())
	require.NoError(t, err)
	test := Test{Name: "fake", Nodes: f.Nodes(), Clients: 6, Keys: 1, OpsPerKey: 100, Rate: 200, Time: Duration(time.Minute), Seed: 1}
	require.NoError(t, Run(ctx, test, Parts{
		Runtime: f, Workload: workloads.Register(), Schedule: nemesis.Schedule{killLeader(time.Second, 30*time.Second)},
		Progress: func(s runner.Snapshot) {
			if s.Elapsed > 5*time.Second {
				cancel()
			}
		},
	}, dir))
	text, err := os.ReadFile(dir.Files().Schedule())
	require.NoError(t, err)
	require.Contains(t, string(text), "[n1]")
	log, err := os.ReadFile(filepath.Join(dir.NodeLogs(), "n2.log"))
	require.NoError(t, err)
	require.Equal(t, "the story of n2", string(log))
}

// simulate runs the register workload on the fake for ten simulated seconds.
func simulate(t *testing.T, ctx context.Context, f *fake, s nemesis.Schedule) (Result, history.History) {
	test := Test{
		Name: "fake", Workload: "register", Nodes: f.Nodes(), Clients: 6, Keys: 1, OpsPerKey: 100, Rate: 200,
		Time: Duration(10 * time.Second), Seed: 1,
	}
	for _, step := range s {
		test.Nemesis = append(test.Nemesis, step.Fault.Kind())
	}
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)
	w := workloads.Register()
	require.NoError(t, Run(ctx, test, Parts{Runtime: f, Workload: w, Schedule: s}, dir))
	r, err := Judge(context.Background(), dir, w, RunProperties(), checker.Limits{})
	require.NoError(t, err)
	h, err := history.ReadFile(dir.History())
	require.NoError(t, err)
	return r, h
}

func killLeader(at, hold time.Duration) nemesis.Step {
	return nemesis.Step{At: at, For: hold, Fault: nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.Leader}}}
}

func TestRunGoesThroughAllPhases(t *testing.T) {
	r, h := simulate(t, context.Background(), newFake(), nemesis.Schedule{killLeader(3*time.Second, 2*time.Second)})
	require.Equal(t, "valid", r.Verdict, r.Reason)
	require.Equal(t, map[string]int{"kill": 1}, r.Faults)
	require.InDelta(t, 2000, r.Counts.Total(), 100, "200 operations a second for ten seconds, and the final reads")
	require.Len(t, h.Leaders, 1)
	require.Equal(t, history.NodeID("n1"), h.Leaders[0].Node)
	last := h.Ops[len(h.Ops)-1]
	require.Equal(t, history.Read, last.In.F)
	require.Greater(t, last.Start, 10*time.Second)
}

func TestInjectionWithoutEffectIsNotRecorded(t *testing.T) {
	f := newFake()
	f.killing, f.survivor = errors.New("the daemon said no"), "n1"
	r, h := simulate(t, context.Background(), f, nemesis.Schedule{killLeader(3*time.Second, 2*time.Second)})
	require.Equal(t, "unknown", r.Verdict)
	golden.Says(t, r.Reason)
	require.Empty(t, h.Faults)
}

func TestUnboundFaultIsRetried(t *testing.T) {
	// The second step is due while the first one still holds the leader.
	r, h := simulate(t, context.Background(), newFake(), nemesis.Schedule{
		killLeader(2*time.Second, 2*time.Second), killLeader(3*time.Second, time.Second),
	})
	require.Equal(t, 2, r.Faults["kill"])
	require.GreaterOrEqual(t, h.Faults[1].Start, h.Faults[0].End)
}

func TestFailedHealingIsRetried(t *testing.T) {
	f := newFake()
	f.restarting, f.restarts = errors.New("not yet"), 3
	r, h := simulate(t, context.Background(), f, nemesis.Schedule{
		killLeader(2*time.Second, time.Second), killLeader(5*time.Second, time.Second),
	})
	require.Equal(t, "valid", r.Verdict, r.Reason)
	require.Len(t, h.Faults, 2)
	require.Greater(t, h.Faults[1].Start, 6*time.Second, "three times a second after three seconds the damage was there")
}

func TestRefusingAfterRestartIsInvalid(t *testing.T) {
	f := newFake()
	f.dies = true
	r, h := simulate(t, context.Background(), f, nemesis.Schedule{killLeader(3*time.Second, 2*time.Second)})
	require.Equal(t, "invalid", r.Verdict, r.Reason)
	golden.Says(t, r.Checks.Summary)
	golden.Says(t, r.Reason)
	require.Greater(t, h.Ops[len(h.Ops)-1].Start, time.Minute, "it has a minute to recover")
	require.Less(t, r.Facts.Outage.To, 10*time.Second, "the facts are about the start of the outage")
}

func TestHangingAfterRestartIsInvalid(t *testing.T) {
	for _, cause := range []error{cluster.ErrExited, cluster.ErrSilent} {
		f := newFake()
		f.silent, f.dies, f.restarting = true, true, errmark.Mark(errors.New("no answer"), cause)
		if cause == cluster.ErrExited {
			f.closing = cluster.ExitError{Node: "n1", Text: "n1 exited on its own: exit status 1"}
		}
		kill := nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{"n1", "n2"}}}
		r, _ := simulate(t, context.Background(), f, nemesis.Schedule{{At: 3 * time.Second, For: 2 * time.Second, Fault: kill}})
		require.Equal(t, "invalid", r.Verdict, r.Reason)
		golden.Says(t, fmt.Sprint(cause, ": ", r.Checks.Summary))
		golden.Says(t, fmt.Sprint(cause, ": ", r.Reason))
	}
}

func TestSlowPhaseReportsItsWait(t *testing.T) {
	f := newFake()
	f.silent, f.restarting = true, errors.New("no answer")
	dir, err := NewDir(t.TempDir(), "fake", time.Now())
	require.NoError(t, err)
	test := Test{Name: "fake", Nodes: f.Nodes(), Clients: 6, Keys: 1, OpsPerKey: 10, Rate: 20, Time: Duration(5 * time.Second), Seed: 1}
	kill := nemesis.Step{At: time.Second, For: time.Second, Fault: nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{"n2"}}}}
	awaited := map[string]string{}
	require.NoError(t, Run(t.Context(), test, Parts{
		Runtime: f, Workload: workloads.Register(), Schedule: nemesis.Schedule{kill},
		Progress: func(s runner.Snapshot) {
			if s.Awaits != "" {
				awaited[s.Phase] = s.Awaits
			}
		},
	}, dir))
	golden.Says(t, awaited)
}

func TestUnparsedRepliesAreNotAnOutage(t *testing.T) {
	f := newFake()
	f.dies, f.refusal = true, fmt.Errorf("%w: it has no value: {}", cluster.ErrMayServe)
	r, _ := simulate(t, context.Background(), f, nemesis.Schedule{killLeader(3*time.Second, 2*time.Second)})
	require.Equal(t, "unknown", r.Verdict, r.Reason)
	golden.Says(t, r.Reason)
}

func TestFinalReadsStopIfNoReplyParses(t *testing.T) {
	f := newFake()
	f.dead, f.refusal = true, fmt.Errorf("%w: it has no value: {}", cluster.ErrMayServe)
	r, _ := simulate(t, t.Context(), f, nil)
	require.Equal(t, "unknown", r.Verdict, r.Reason)
	golden.Says(t, r.Reason)
	require.Less(t, time.Duration(r.Duration), 15*time.Second)
}

func TestBusyMachineRunIsValid(t *testing.T) {
	f := newFake()
	f.restarting, f.restarts = errors.New("it does not serve yet"), 60
	f.tired = 10 * time.Second
	test := Test{Name: "fake", Nodes: f.Nodes(), Clients: 6, Keys: 1, OpsPerKey: 10, Rate: 300, Time: Duration(10 * time.Second), Seed: 1, Nemesis: []string{"kill"}}
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)
	w := workloads.Register()
	kill := nemesis.Step{At: time.Second, For: time.Second, Fault: nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{"n2"}}}}
	require.NoError(t, Run(t.Context(), test, Parts{Runtime: f, Workload: w, Schedule: nemesis.Schedule{kill}}, dir))
	r, err := Judge(t.Context(), dir, w, RunProperties(), checker.Limits{})
	require.NoError(t, err)
	require.Greater(t, time.Duration(r.Duration), 100*time.Second, "the restart takes a minute, and the final reads of 300 keys take another")
	require.Equal(t, "valid", r.Verdict, r.Reason)
}

// leaderless is a cluster that reports which nodes serve, but no leader.
type leaderless struct {
	*fake
	mute bool
}

func (l *leaderless) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return struct {
		cluster.Cluster
		cluster.Killer
		cluster.Inspector
		cluster.Prober
	}{l.fake, l.fake, l.fake, l}, nil
}

func (l *leaderless) Ready(_ context.Context, n history.NodeID) error {
	if l.mute || l.down[n] {
		return errors.New("no answer")
	}
	return nil
}

func TestAStoreWithoutLeadersCanBeValid(t *testing.T) {
	for mute, want := range map[bool]string{false: "valid", true: "unknown"} {
		f := newFake()
		kill := nemesis.Step{At: time.Second, For: time.Second, Fault: nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{"n2"}}}}
		test := Test{Name: "leaderless", Nodes: f.Nodes(), Clients: 6, Keys: 1, OpsPerKey: 100, Rate: 200, Time: Duration(5 * time.Second), Seed: 1, Nemesis: []string{"kill"}}
		dir, err := NewDir(t.TempDir(), test.Name, time.Now())
		require.NoError(t, err)
		w := workloads.Register()
		require.NoError(t, Run(t.Context(), test, Parts{Runtime: &leaderless{fake: f, mute: mute}, Workload: w, Schedule: nemesis.Schedule{kill}}, dir))
		r, err := Judge(t.Context(), dir, w, RunProperties(), checker.Limits{})
		require.NoError(t, err)
		require.Equal(t, want, r.Verdict, r.Reason)
		if mute {
			golden.Says(t, r.Reason)
		}
	}
}

func TestEachNodeIsReadAtTheEnd(t *testing.T) {
	test := Test{Time: Duration(2 * time.Second)}
	dir := drive(t, t.Context(), &detachableFake{fake: newFake(), forgetsAt: forever}, test, Parts{}, nil)
	h, err := readHistory(dir)
	require.NoError(t, err)
	last := h.Ops[len(h.Ops)-1].In.Key
	asked := map[history.NodeID]bool{}
	for _, op := range h.Ops {
		if op.In.Key == last && op.In.F == history.Read && op.Start > time.Duration(test.Time) {
			asked[op.Node] = true
		}
	}
	require.Len(t, asked, 3)
}

func TestFaultsAreHealedBeforeFinalReads(t *testing.T) {
	f := newFake()
	_, h := simulate(t, context.Background(), f, nemesis.Schedule{killLeader(8*time.Second, time.Hour)})
	require.Len(t, h.Faults, 1)
	require.Less(t, h.Faults[0].To, h.Ops[len(h.Ops)-1].Invoke)
	require.Empty(t, f.down)
}

func TestHarnessProblemsMakeRunUnknown(t *testing.T) {
	for name, c := range map[string]struct {
		break_ func(f *fake)
		says   string
	}{
		"a fault that is not healed":    {func(f *fake) { f.restarting = errors.New("it did not start") }, "kill n1 was not healed: restart n1: it did not start"},
		"a node that stopped by itself": {func(f *fake) { f.closing = errors.New("n2 exited on its own") }, "n2 exited on its own"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFake()
			c.break_(f)
			r, _ := simulate(t, context.Background(), f, nemesis.Schedule{killLeader(3*time.Second, time.Second)})
			require.Equal(t, "unknown", r.Verdict)
			require.Contains(t, r.Reason, c.says)
		})
	}
	t.Run("nodes that find no leader", func(t *testing.T) {
		f := newFake()
		f.silent = true
		r, _ := simulate(t, context.Background(), f, nil)
		require.Equal(t, "unknown", r.Verdict)
		golden.Says(t, r.Reason)
	})
}

func TestAnInterruptedRunKeepsWhatItRecorded(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	r, _ := simulate(t, ctx, newFake(), nil)
	require.Equal(t, "unknown", r.Verdict)
	require.True(t, strings.Contains(r.Reason, "interrupted") || strings.Contains(r.Reason, "nothing"), r.Reason)
}

func TestTheSameSeedAndClockGiveTheSameHistory(t *testing.T) {
	s := nemesis.Schedule{killLeader(3*time.Second, 2*time.Second)}
	_, a := simulate(t, context.Background(), newFake(), s)
	_, b := simulate(t, context.Background(), newFake(), s)
	require.Equal(t, a, b)
}

func TestStepsBeginAfterEventsAndAreRepeated(t *testing.T) {
	text := `
- {at: 1s, for: 500ms, times: 3, every: 1s, fault: kill, targets: [n2]}
- {after: [step 1 is over, 100ms], for: 300ms, fault: kill, targets: [n3]}
- {after: [step 2 holds, write], for: 200ms, times: 2, fault: kill, targets: [n1]}
- {after: new-leader, for: 1s, fault: kill, targets: [n1]}
- {at: 5s, for: 200ms, every: 1s, fault: kill, targets: [n2]}
`
	s, err := nemesis.ReadSchedule(strings.NewReader(text), nemesis.Kinds())
	require.NoError(t, err)
	_, h := simulate(t, context.Background(), newFake(), s)
	var first, second, third, fifth []history.FaultInterval
	for _, f := range h.Faults {
		switch f.ID {
		case 1:
			first = append(first, f)
		case 2:
			second = append(second, f)
		case 3:
			third = append(third, f)
		case 5:
			fifth = append(fifth, f)
		}
	}
	require.Len(t, h.Faults, len(first)+len(second)+len(third)+len(fifth), "nobody new was elected, so that step 4 never began")
	require.Len(t, first, 3)
	require.InDelta(t, 3, first[2].Start.Seconds(), 0.05)
	require.Len(t, second, 1)
	require.InDelta(t, 100, (second[0].Start - first[0].End).Milliseconds(), 30)
	require.Len(t, third, 1, "step 2 is not in force a second time")
	require.InDelta(t, 0, (third[0].Start - second[0].Start).Milliseconds(), 50)
	require.Len(t, fifth, 5, "until the run ends")
}

func TestCollidingFaultsAreNotLost(t *testing.T) {
	// Each restart fails eight times, so the second fault is due while n2 is still down.
	f := newFake()
	f.restarting, f.restarts = errors.New("it does not serve yet"), 8
	named := func(at time.Duration, n history.NodeID) nemesis.Step {
		return nemesis.Step{At: at, For: 500 * time.Millisecond, Fault: nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{n}}}}
	}
	r, h := simulate(t, context.Background(), f, nemesis.Schedule{named(time.Second, "n2"), named(3*time.Second, "n2")})
	require.Equal(t, "valid", r.Verdict, r.Reason)
	require.Empty(t, r.Missed)
	require.Len(t, h.Faults, 2)
}

// pausableFake is a fake whose nodes can also be paused.
type pausableFake struct {
	*fake
	asleep map[history.NodeID]bool
}

func (f *pausableFake) Offers(cluster.System) cluster.Offers {
	return cluster.Offer(cluster.CanKill, cluster.CanPause, cluster.CanInspect)
}

func (f *pausableFake) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return f, nil
}

func (f *pausableFake) Pause(_ context.Context, nodes ...history.NodeID) error {
	for _, n := range nodes {
		f.asleep[n] = true
	}
	return nil
}

func (f *pausableFake) Resume(context.Context, ...history.NodeID) error {
	clear(f.asleep)
	return nil
}

func (f *pausableFake) Inspect(ctx context.Context, n history.NodeID) (cluster.NodeState, error) {
	is, err := f.fake.Inspect(ctx, n)
	if f.asleep[n] {
		is.State = cluster.Frozen
	}
	return is, err
}

func TestAReplayedFaultDoesNotEndEarly(t *testing.T) {
	// The fake injects a fault in a millisecond.
	for onset, end := range map[time.Duration]time.Duration{
		600 * time.Millisecond: 4600 * time.Millisecond,
		time.Microsecond:       4001 * time.Millisecond,
	} {
		step := killLeader(3*time.Second, time.Second)
		step.Onset = onset
		_, h := simulate(t, t.Context(), newFake(), nemesis.Schedule{step})
		require.Len(t, h.Faults, 1)
		require.Equal(t, end, h.Faults[0].Certain().End, "recorded onset: %v", onset)
	}
}

func TestRunIsExtendedForLateFault(t *testing.T) {
	// The node is down for 50 seconds, so the pause that is due after eight seconds must wait.
	d := &pausableFake{newFake(), map[history.NodeID]bool{}}
	d.restarting, d.restarts = errors.New("it does not serve yet"), 50
	n2 := nemesis.Targets{Names: []history.NodeID{"n2"}}
	test := Test{Name: "drowsy", Nodes: d.Nodes(), Clients: 6, Keys: 1, OpsPerKey: 100, Rate: 200, Time: Duration(10 * time.Second), Seed: 1, Nemesis: []string{"kill", "pause"}}
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)
	w := workloads.Register()
	require.NoError(t, Run(t.Context(), test, Parts{Runtime: d, Workload: w, Schedule: nemesis.Schedule{
		{At: time.Second, For: time.Second, Fault: nemesis.Kill{Targets: n2}}, {At: 8 * time.Second, For: time.Second, Fault: nemesis.Pause{Targets: n2}},
	}}, dir))
	r, err := Judge(t.Context(), dir, w, RunProperties(), checker.Limits{})
	require.NoError(t, err)
	require.Equal(t, "valid", r.Verdict, r.Reason)
	require.Equal(t, map[string]int{"kill": 1, "pause": 1}, r.Faults)
}

func readHistory(d Dir) (history.History, error) {
	return formats.All().ReadFile(d.History(), formats.Options{Format: "jsonl"})
}
