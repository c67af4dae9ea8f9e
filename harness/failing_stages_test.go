package harness

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/verdict"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

// A mishap says how one stage of a fault's life goes wrong.
type mishap struct {
	action    string        // the start of the action's name: "inject", "look at" or "heal"
	err       error         // the action's result
	takes     time.Duration // until that result
	after     time.Duration // earlier tries succeed
	always    bool          // later tries go wrong too
	hasEffect bool          // the action does its work all the same
}

var errRefused = errors.New("the daemon said no")

var mishaps = map[string]mishap{
	"the injection is refused":     {action: "inject", err: errRefused},
	"the probe sees no fault":      {action: "inject", err: nemesis.ErrProbeMismatch, takes: 12 * time.Second, hasEffect: true},
	"the probe times out once":     {action: "inject", err: context.DeadlineExceeded, takes: 7 * time.Second, hasEffect: true},
	"the probe always times out":   {action: "inject", err: context.DeadlineExceeded, takes: 6 * time.Second, hasEffect: true, always: true},
	"the fault vanishes":           {action: "look at", err: nemesis.ErrProbeMismatch, takes: 500 * time.Millisecond, hasEffect: true, always: true},
	"the healing fails once":       {action: "heal", err: errRefused, takes: 7 * time.Second},
	"the healing always fails":     {action: "heal", err: errRefused, takes: 20 * time.Second, always: true},
	"the healing is not confirmed": {action: "heal", err: nemesis.ErrProbeMismatch, takes: 20 * time.Second, hasEffect: true, always: true},
}

// unreliableRuntime runs a correct store that serves nothing under any fault. It takes every kind of fault, because it
// only pretends to carry out the injector's actions.
type unreliableRuntime struct {
	*fake
	needs  []cluster.Capability
	mishap mishap

	impairedUntil time.Duration
	outage        history.Period // in which the store serves nothing without a reason
	needsNoQuorum bool           // the store has voters, and yet serves under every fault
	lastWords     string         // in the logs of the victims
	victims       []history.NodeID
}

func (u *unreliableRuntime) Offers(cluster.System) cluster.Offers {
	return cluster.Offer(append(u.needs, cluster.CanInspect, cluster.CanTellStatus)...)
}

func (u *unreliableRuntime) Start(context.Context, cluster.System, history.Object, []history.NodeID) (cluster.Cluster, error) {
	return u, nil
}

func (u *unreliableRuntime) Invoke(p history.Process, n history.NodeID, in history.Input) {
	u.dead = u.now < u.impairedUntil && !u.needsNoQuorum || u.outage.From <= u.now && u.now < u.outage.To
	u.fake.Invoke(p, n, in)
}

func (u *unreliableRuntime) Status(ctx context.Context, n history.NodeID) (cluster.Status, error) {
	status, err := u.fake.Status(ctx, n)
	if u.needsNoQuorum {
		status.Members = []cluster.Member{{Voter: true}}
	}
	return status, err
}

func (u *unreliableRuntime) Log(_ context.Context, n history.NodeID, w io.Writer) (err error) {
	if slices.Contains(u.victims, n) {
		_, err = io.WriteString(w, u.lastWords)
	}
	return err
}

func (u *unreliableRuntime) Act(a *cluster.Action) {
	actions := []string{"inject", "look at", "heal"}
	i := slices.IndexFunc(actions, func(action string) bool { return strings.HasPrefix(a.Name, action+" ") })
	if i < 0 || a.Name == "look at every node" {
		u.fake.Act(a)
		return
	}

	m := mishap{action: actions[i], hasEffect: actions[i] != "look at"}
	if u.mishap.action == m.action && u.now >= u.mishap.after {
		m = u.mishap
		if !m.always {
			u.mishap = mishap{}
		}
	}

	switch {
	case !m.hasEffect:
	case m.action == "inject":
		u.impairedUntil = 24 * time.Hour
		if u.forgets > 0 {
			clear(u.values)
		}
	case m.err == nil:
		u.impairedUntil = u.now + m.takes
	default:
		u.impairedUntil = u.now
	}
	u.due = append(u.due, pending{u.now + m.takes + time.Millisecond, cluster.Completion{Action: a, Err: m.err}})
}

// check runs the fault from second 1 to 6. It expects no service meanwhile, and service from second 9 to 14.
func (u *unreliableRuntime) check(t *testing.T, f nemesis.Fault, test Test) Result {
	available := func(is string) nemesis.Expectations {
		return nemesis.Expectations{{Of: nemesis.ExpectAvailable, Is: is}}
	}
	s := nemesis.Schedule{
		{At: time.Second, Fault: f},
		{At: 9 * time.Second, For: 5 * time.Second, Expect: available("true")},
	}
	if !f.Damage().Momentary {
		s[0].For = 5 * time.Second
		s[0].Expect = append(available("false"), nemesis.Expectation{Of: nemesis.ExpectRecovery, Is: "7s"})
		s = append(s, nemesis.Step{At: time.Second, For: 4 * time.Second, Expect: available("false")})
	}
	return u.checkSchedule(t, s, test)
}

func (u *unreliableRuntime) checkSchedule(t *testing.T, s nemesis.Schedule, test Test) Result {
	for _, step := range s {
		if step.Fault != nil {
			u.needs = append(u.needs, step.Fault.Needs()...)
		}
	}

	test.Name, test.Workload, test.Nodes, test.Seed = "fake", "register", u.Nodes(), 1
	test.Clients, test.Keys, test.OpsPerKey, test.Rate = 3, 3, 1000, 20
	test.Time, test.Nemesis = Duration(16*time.Second), s.Kinds()
	test.Recover = Duration(10 * time.Second)
	dir, err := NewDir(t.TempDir(), test.Name, time.Now())
	require.NoError(t, err)

	w := workloads.Register()
	require.NoError(t, Run(t.Context(), test, Parts{Runtime: u, Workload: w, Schedule: s}, dir))
	r, err := verdict.Judge(t.Context(), dir, w, verdict.Options{Properties: RunProperties(), VerdictOnly: true})
	require.NoError(t, err)
	return r
}

// boundFault returns the fault of a schedule's step, with its targets chosen.
func boundFault(t *testing.T, step string) nemesis.Fault {
	s, err := nemesis.ReadSchedule(strings.NewReader("- "+step), nemesis.Kinds())
	require.NoError(t, err)
	f, err := s[0].Fault.Bind(nemesis.View{Nodes: newFake().Nodes(), Leader: "n1", Rand: rand.New(rand.NewPCG(1, 1))})
	require.NoError(t, err)
	return f
}

const (
	delayStep  = "{at: 1s, for: 1s, fault: delay, targets: all, delay: 5s}"
	panicInLog = "panic: out of luck\n\ngoroutine 1 [running]:\n"
)

func TestNoFailingStageOfAFaultMakesACorrectStoreInvalid(t *testing.T) {
	for i, kind := range nemesis.Kinds() {
		if testing.Short() && i%3 != 0 {
			continue
		}

		for name, m := range mishaps {
			t.Run(fmt.Sprintf("%s/%s", kind.Name(), name), func(t *testing.T) {
				t.Parallel()
				f := boundFault(t, kind.Example)
				u := &unreliableRuntime{fake: newFake(), mishap: m}
				if !nemesis.Survivable(f) {
					u.victims, u.lastWords = nemesis.HitBy(f), panicInLog
				}

				r := u.check(t, f, Test{})
				require.NotEqual(t, checker.Invalid, r.Checks.Status, r.Reason)
				if neverProbed := f.Damage().Momentary && m.action == "look at"; m.always && !neverProbed {
					require.Equal(t, checker.Unknown, r.Checks.Status)
				}
			})
		}
	}
}

func TestAFaultWithoutTargetsMakesNoStoreInvalid(t *testing.T) {
	u := &unreliableRuntime{fake: newFake()}
	r := u.check(t, nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.SameAs(2)}}, Test{})
	require.Equal(t, checker.Unknown, r.Checks.Status, r.Reason)
	require.Contains(t, fmt.Sprint(r.Checks.Parts), "was not injected")
}

func TestASlowRuntimeMakesNoStoreInvalid(t *testing.T) {
	for _, action := range []string{"inject", "heal"} {
		u := &unreliableRuntime{fake: newFake(), mishap: mishap{action: action, takes: 8 * time.Second, hasEffect: true}}
		r := u.check(t, boundFault(t, delayStep), Test{})
		require.Equal(t, checker.Unknown, r.Checks.Status, "%s: %s", action, r.Reason)
	}
}

func TestAPunctualFaultRaisesNoDoubt(t *testing.T) {
	r := (&unreliableRuntime{fake: newFake()}).check(t, boundFault(t, delayStep), Test{})
	require.Equal(t, checker.Valid, r.Checks.Status, r.Reason)
}

func TestAFailedFaultExcusesNoLaterOutage(t *testing.T) {
	for _, m := range []mishap{
		{},
		{action: "inject", err: errRefused},
		{action: "inject", err: nemesis.ErrProbeMismatch, takes: 4 * time.Second, hasEffect: true},
		{action: "heal", err: errRefused},
	} {
		u := &unreliableRuntime{fake: newFake(), mishap: m, outage: history.Period{From: 10 * time.Second, To: 13 * time.Second}}
		r := u.check(t, boundFault(t, delayStep), Test{})
		require.Equal(t, checker.Invalid, r.Checks.Status, "%+v: %s", m, r.Reason)
	}
}

func TestAnOutageNamesItsUnconfirmedFault(t *testing.T) {
	u := &unreliableRuntime{fake: newFake(), mishap: mishaps["the probe sees no fault"]}
	text, err := json.Marshal(u.check(t, boundFault(t, delayStep), Test{}))
	require.NoError(t, err)

	require.Contains(t, string(text), "Faults in that time: delay (not confirmed).")
	require.Contains(t, string(text), "Step 1 was not confirmed, but may have been in force from 1s to 13.002s.")
}

func TestAnUnconfirmedDelayExcusesNoCrash(t *testing.T) {
	u := &unreliableRuntime{fake: newFake(), mishap: mishaps["the probe sees no fault"], lastWords: panicInLog}
	u.victims = u.Nodes()
	require.Equal(t, checker.Invalid, u.check(t, boundFault(t, delayStep), Test{}).Checks.Status)
}

func TestAnUnconfirmedKillMayEmptyOnlyAStoreWithoutADisk(t *testing.T) {
	for crash, want := range map[string]checker.Status{record.KeepsNothing: checker.Unknown, "": checker.Invalid} {
		u := &unreliableRuntime{fake: newFake(), mishap: mishap{action: "inject", err: errRefused, hasEffect: true}}
		u.forgets = 3
		r := u.check(t, nemesis.Kill{Targets: allNodes}, Test{Crash: crash})
		require.Equal(t, want, r.Checks.Status, r.Reason)
	}
}

func TestAFailedFaultCastsDoubtOnlyOnItsConsequences(t *testing.T) {
	const (
		killAll      = "at: 1s, for: 2s, fault: kill, targets: all"
		twoTransfers = "at: 7s, fault: transfer; at: 10s, fault: transfer"
		twoLimits    = "at: 1s, for: 1s, fault: memory, targets: [n1], mib: 16; at: 10s, for: 1s, fault: memory, targets: [n2], mib: 16"
		service      = "at: 11s, for: 4s, expect: {available: true}"
	)
	lateRefusal := mishap{action: "inject", err: errRefused, after: 10 * time.Second}
	failedHealing := mishap{action: "heal", err: errRefused, takes: 5 * time.Second}

	for name, c := range map[string]struct {
		runtime      unreliableRuntime
		crash, steps string
		want         checker.Status
		reason       string
	}{
		"a step that waits for it comes late": {
			runtime: unreliableRuntime{mishap: failedHealing},
			steps:   killAll + "; after: [step 1 is over, 1s], for: 4s, fault: kill, targets: all; " + service,
			want:    checker.Unknown, reason: "behind its schedule",
		},
		"a step that needs its targets comes late": {
			runtime: unreliableRuntime{mishap: failedHealing},
			steps:   killAll + "; at: 4s, for: 5s, fault: kill, targets: all; " + service,
			want:    checker.Unknown, reason: "but the kill fault",
		},
		"an earlier outage stands": {
			runtime: unreliableRuntime{mishap: lateRefusal, outage: history.Period{From: 2 * time.Second, To: 6 * time.Second}},
			steps:   twoTransfers + "; at: 1s, for: 14s, expect: {available: true}",
			want:    checker.Invalid, reason: "writes were expected",
		},
		"a later outage stands": {
			runtime: unreliableRuntime{mishap: lateRefusal, outage: history.Period{From: 12 * time.Second, To: 15 * time.Second}},
			steps:   twoTransfers + "; at: 1s, for: 14s, expect: {available: true}",
			want:    checker.Invalid, reason: "writes were expected",
		},
		"an earlier write without a quorum stands": {
			runtime: unreliableRuntime{mishap: lateRefusal, needsNoQuorum: true},
			steps:   "at: 1s, for: 5s, fault: partition, groups: [[n1], [n2], [n3]]; " + twoTransfers,
			want:    checker.Invalid, reason: "no node was connected to a majority",
		},
		"a crash that it may explain does not pass": {
			runtime: unreliableRuntime{mishap: lateRefusal, victims: []history.NodeID{"n2"}, lastWords: panicInLog},
			steps:   twoLimits,
			want:    checker.Unknown, reason: "n2 crashed",
		},
		"it may have rolled back writes": {
			runtime: unreliableRuntime{mishap: lateRefusal}, crash: record.KeepsAcknowledged, steps: twoLimits,
			want: checker.Unknown, reason: "take back",
		},
		"a failed restart is no further crash": {
			runtime: unreliableRuntime{mishap: failedHealing}, crash: record.KeepsAcknowledged, steps: killAll, want: checker.Valid,
		},
		"a failed restart is no further outage": {
			runtime: unreliableRuntime{mishap: failedHealing}, crash: record.KeepsNothing, steps: killAll, want: checker.Valid,
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := nemesis.ReadSchedule(strings.NewReader("- {"+strings.ReplaceAll(c.steps, "; ", "}\n- {")+"}"), nemesis.Kinds())
			require.NoError(t, err)

			c.runtime.fake = newFake()
			r := c.runtime.checkSchedule(t, s, Test{Crash: c.crash})
			require.Equal(t, c.want, r.Checks.Status, r.Reason)
			require.Contains(t, fmt.Sprint(r.Checks.Parts), c.reason)
		})
	}
}
