package harness

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/golden"
	"senkei/nemesis"
)

func TestVanishedFaultMakesRunUnknown(t *testing.T) {
	f := newFake()
	f.meddle = func(now time.Duration) {
		if now > 5*time.Second { // n1 was killed at 2 s
			delete(f.down, "n1")
		}
	}
	r, h := simulate(t, context.Background(), f, nemesis.Schedule{killLeader(2*time.Second, 6*time.Second)})
	require.Equal(t, "unknown", r.Verdict)
	golden.Says(t, r.Reason)
	require.Len(t, h.Faults, 1)
	require.Less(t, h.Faults[0].End, 7*time.Second)
}

func TestStaleProbeIsIgnored(t *testing.T) {
	f := newFake()
	f.looks = 600 * time.Millisecond
	f.meddle = func(now time.Duration) {
		if now > 1900*time.Millisecond && now < 2200*time.Millisecond { // while n1, killed at 1 s, is being inspected
			delete(f.down, "n1")
		}
	}
	step := killLeader(time.Second, 1200*time.Millisecond)
	step.Times, step.Every = 2, 1500*time.Millisecond
	_, h := simulate(t, context.Background(), f, nemesis.Schedule{step})
	require.Len(t, h.Faults, 2)
	require.InDelta(t, 1.2, (h.Faults[1].End - h.Faults[1].Start).Seconds(), 0.1)
}

func TestExternalNodeChangesAreReported(t *testing.T) {
	for i, meddle := range []func(*fake){
		func(f *fake) { f.lives["n2"] = 1 },
		func(f *fake) { f.down["n2"] = true },
		func(f *fake) { f.place = "b" },
	} {
		f := newFake()
		f.place = "a"
		f.meddle = func(now time.Duration) {
			if now > 4*time.Second && now < 8*time.Second {
				meddle(f)
			}
		}
		// A fault that hits n1 meanwhile must not be reported as an external change.
		r, _ := simulate(t, context.Background(), f, nemesis.Schedule{killLeader(3*time.Second, 3*time.Second)})
		require.Equal(t, "unknown", r.Verdict)
		golden.Says(t, fmt.Sprint("case ", i, ": ", r.Reason))
	}
}

func TestMissedStepsAreReported(t *testing.T) {
	f := newFake()
	f.silent = true // so that no leader is known
	one := nemesis.Step{At: time.Second, For: time.Second, Fault: nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.One}}}
	r, _ := simulate(t, context.Background(), f, nemesis.Schedule{one, killLeader(3*time.Second, time.Second), killLeader(9*time.Second, time.Second)})
	require.Equal(t, map[string]int{"kill": 1}, r.Faults)
	golden.Says(t, r.Missed)
}

func TestStepReusesEarlierTargets(t *testing.T) {
	same := nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.SameAs(1)}}
	_, h := simulate(t, context.Background(), newFake(), nemesis.Schedule{
		killLeader(time.Second, time.Second), {At: 4 * time.Second, For: time.Second, Fault: same},
	})
	require.Len(t, h.Faults, 2)
	require.Equal(t, "kill n1", h.Faults[1].Text)
}
