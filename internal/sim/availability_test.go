package sim

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

// newLossyWorld returns a cluster whose network loses every message, although no fault is active.
func newLossyWorld(t *testing.T) *World {
	o := defaultOptions()
	o.Network.Loss = 10_000
	w := New(o)
	t.Cleanup(func() { require.NoError(t, w.Close()) })
	return w
}

func TestHealthyMajorityMustCommit(t *testing.T) {
	w := newLossyWorld(t)
	w.Await(t.Context(), availabilityTimeouts*500*time.Millisecond)
	require.Nil(t, w.Broken())
	w.Await(t.Context(), w.Now()+time.Second)
	require.NotNil(t, w.Broken())
	require.Equal(t, classAvailability, w.Broken().Class)
	require.Contains(t, w.Broken().Text, "n1, n2 and n3")
}

func TestFaultyMajorityNeedNotCommit(t *testing.T) {
	for name, disturb := range map[string]func(*World) error{
		"two of three are paused": func(w *World) error { return w.Pause(t.Context(), "n1", "n2") },
		"two of three are down":   func(w *World) error { return w.Kill(t.Context(), "n1", "n2") },
		"all are restarted again and again": func(w *World) error {
			for i := range 60 {
				w.Call(time.Duration(i)*time.Second, func() {
					require.NoError(t, w.Kill(t.Context(), "n1", "n2", "n3"))
					require.NoError(t, w.Restart(t.Context(), "n1", "n2", "n3"))
				})
			}
			return nil
		},
		"each is heard by one of the others only": func(w *World) error {
			return w.Cut(t.Context(), []cluster.Link{
				{From: "n1", To: "n2"}, {From: "n2", To: "n3"}, {From: "n3", To: "n1"},
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newLossyWorld(t)
			require.NoError(t, disturb(w))
			w.Await(t.Context(), time.Minute)
			require.Nil(t, w.Broken())
		})
	}
}

func TestBackwardClockJumpExtendsDeadline(t *testing.T) {
	w := newLossyWorld(t)
	read := func(at time.Duration, p history.Process) {
		w.Call(at, func() { w.Invoke(p, "n1", history.Input{F: history.Read, Key: "k"}) })
	}
	// The server's last step before its clock jumps back handles the inputs queued during the pause, not a tick.
	w.Call(time.Second, func() { require.NoError(t, w.Pause(t.Context(), "n1")) })
	read(1500*time.Millisecond, 1)
	w.Call(2*time.Second, func() { require.NoError(t, w.Resume(t.Context(), "n1")) })
	w.Call(2*time.Second+time.Millisecond, func() { require.NoError(t, w.Jump(t.Context(), -2*time.Second, "n1")) })
	read(2*time.Second+2*time.Millisecond, 2)
	answered := 0
	for w.Now() < 9*time.Second {
		if _, completed := w.Await(t.Context(), 9*time.Second); completed {
			answered++
		}
	}
	require.Equal(t, 2, answered)
	require.Nil(t, w.Broken())
}

func TestIdleClusterCountsAsAvailable(t *testing.T) {
	f := start(t)
	leader, _ := f.Leading()
	f.must(f.Limit(t.Context(), cluster.Limits{CPU: 50}, leader))
	f.advance(2 * availabilityTimeouts * 500 * time.Millisecond)
}

func TestPauseAndClockJumpDoNotCountAsLeading(t *testing.T) {
	f := start(t)
	leader, _ := f.Leading()
	f.must(f.Cut(t.Context(), f.linksOf(leader)))
	f.must(f.Pause(t.Context(), leader))
	f.advance(5 * time.Second)
	// This request makes the leader step once, without a tick, before its clock jumps back.
	f.Invoke(1, leader, history.Input{F: history.Read, Key: "k"})
	f.advance(10 * time.Millisecond)
	f.must(f.Resume(t.Context(), leader))
	f.Call(f.Now()+time.Millisecond, func() { f.must(f.Jump(t.Context(), -5*time.Second, leader)) })
	for end := f.Now() + 10*time.Second; f.Now() < end; {
		f.Await(t.Context(), end)
	}
}
