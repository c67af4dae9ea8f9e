package loop

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// watchedCluster is a cluster on a virtual clock in which n2 causes every watched event after eventDelay. It keeps a
// diary of the calls that it gets.
type watchedCluster struct {
	cluster.Cluster
	cluster.Trapper
	now   time.Duration
	open  []openAction
	down  map[history.NodeID]bool
	diary []string
	takes time.Duration // set by the action that runs
	// finish is also set by that action, if its result is known only at its end.
	finish func() error
}

type openAction struct {
	end    time.Duration
	action *cluster.Action
	result func() error
}

const (
	eventDelay   = 100 * time.Millisecond
	startUpTime  = 500 * time.Millisecond
	shutdownTime = time.Second
)

func (c *watchedCluster) note(format string, args ...any) {
	c.diary = append(c.diary, fmt.Sprint(c.now, " ", fmt.Sprintf(format, args...)))
}

func (c *watchedCluster) Nodes() []history.NodeID { return []history.NodeID{"n1", "n2", "n3"} }
func (c *watchedCluster) Now() time.Duration      { return c.now }

func (c *watchedCluster) Act(a *cluster.Action) {
	c.takes, c.finish = 0, nil
	err := a.Do(context.Background())
	if c.finish == nil {
		c.finish = func() error { return err }
	}
	c.open = append(c.open, openAction{c.now + c.takes, a, c.finish})
}

func (c *watchedCluster) Await(_ context.Context, until time.Duration) (cluster.Completion, bool) {
	slices.SortStableFunc(c.open, func(a, b openAction) int { return int(a.end - b.end) })
	if len(c.open) == 0 || c.open[0].end > max(until, c.now) {
		c.now = max(c.now, until)
		return cluster.Completion{}, false
	}
	first := c.open[0]
	c.open, c.now = c.open[1:], first.end
	return cluster.Completion{Action: first.action, Err: first.result()}, true
}

func (c *watchedCluster) WatchLogs(*regexp.Regexp) (cluster.Watch, error) {
	return c.WatchFunction("", 1)
}

func (c *watchedCluster) WatchFunction(string, int) (cluster.Watch, error) {
	c.note("watch")
	return fakeWatch{c}, nil
}

type fakeWatch struct{ cluster *watchedCluster }

func (w fakeWatch) Close() { w.cluster.note("close") }

func (w fakeWatch) Wait(context.Context) (history.NodeID, error) {
	w.cluster.takes = eventDelay
	return "n2", nil
}

func (c *watchedCluster) Kill(_ context.Context, nodes ...history.NodeID) error {
	c.note("kill %s", nodes[0])
	c.down[nodes[0]] = true
	return nil
}

func (c *watchedCluster) Terminate(_ context.Context, nodes ...history.NodeID) error {
	c.note("terminate %s", nodes[0])
	c.down[nodes[0]], c.takes = true, shutdownTime
	return nil
}

func (c *watchedCluster) Restart(_ context.Context, nodes ...history.NodeID) error {
	n := nodes[0]
	if !c.down[n] {
		return nil
	}
	c.note("restart %s", n)
	c.down[n], c.takes = false, startUpTime
	c.finish = func() error {
		if c.down[n] {
			return cluster.ErrExited
		}
		return nil
	}
	return nil
}

func (c *watchedCluster) Inspect(_ context.Context, n history.NodeID) (cluster.NodeState, error) {
	if c.down[n] {
		return cluster.NodeState{State: cluster.Stopped}, nil
	}
	return cluster.NodeState{State: cluster.Running}, nil
}

type silentRecorder struct{ Recorder }

func (silentRecorder) Begin(int, string, string, time.Duration) error              { return nil }
func (silentRecorder) Inject(int, string, string, any, error, time.Duration) error { return nil }
func (silentRecorder) Heal(int, string, string, any, error, time.Duration) error   { return nil }

func TestAWatchIsOpenFromItsWaitUntilItsFault(t *testing.T) {
	function, line := nemesis.InFunction("f", 1), nemesis.Logged("a line")
	trigger, n2 := nemesis.Targets{Spec: nemesis.Trigger}, nemesis.Targets{Names: []history.NodeID{"n2"}}
	killAfter := func(events ...nemesis.Event) nemesis.Step {
		return nemesis.Step{After: events, For: 2 * time.Second, Fault: nemesis.Kill{Targets: trigger}}
	}

	for name, test := range map[string]struct {
		steps     nemesis.Schedule
		isRefused bool
		want      []string
		triggered string
		missed    int
	}{
		"a function holds until the kill": {
			steps:     nemesis.Schedule{killAfter("1s", function)},
			want:      []string{"1s watch", "1.1s kill n2", "1.1s close", "3.1s restart n2"},
			triggered: "while n2 was in f",
		},
		"a function that is not the last event does not hold": {
			steps:     nemesis.Schedule{killAfter(function, "1s")},
			want:      []string{"0s watch", "100ms close", "1.1s kill n2", "3.1s restart n2"},
			triggered: "after n2 reached f",
		},
		"a scene can wait for a function": {
			steps: nemesis.Schedule{{
				Scene: "a scene", At: time.Second, After: nemesis.Events{"1s", function}, For: time.Second,
				Fault: nemesis.Kill{Targets: trigger},
			}},
			want:      []string{"1s watch", "1.1s kill n2", "1.1s close", "2.1s restart n2"},
			triggered: "while n2 was in f",
		},
		"each event has its own watch": {
			steps:     nemesis.Schedule{killAfter(function, line)},
			want:      []string{"0s watch", "100ms close", "100ms watch", "200ms close", "200ms kill n2", "2.2s restart n2"},
			triggered: "after n2 logged 'a line'",
		},
		"a shutdown gets the goroutine back": {
			steps:     nemesis.Schedule{{After: nemesis.Events{function}, For: time.Second, Fault: nemesis.Terminate{Targets: trigger}}},
			want:      []string{"0s watch", "100ms terminate n2", "400ms close", "2.1s restart n2"},
			triggered: "while n2 was in f",
		},
		"a fault that is not admitted releases": {
			steps: nemesis.Schedule{killAfter(function)}, isRefused: true,
			want: []string{"0s watch", "100ms close"},
		},
		"a fault without free targets releases": {
			steps:  nemesis.Schedule{{For: 5 * time.Second, Fault: nemesis.Kill{Targets: n2}}, killAfter(function)},
			want:   []string{"0s kill n2", "0s watch", "2.1s close", "5s restart n2"},
			missed: 1,
		},
		"the end of the run closes the watch": {
			steps:  nemesis.Schedule{killAfter("9950ms", function)},
			want:   []string{"9.95s watch", "10s close"},
			missed: 1,
		},
		"a node that is killed in its start-up stays down": {
			steps: nemesis.Schedule{
				{For: time.Second, Fault: nemesis.Kill{Targets: n2}}, killAfter(nemesis.OfStep(1, nemesis.Ends), function),
			},
			want:      []string{"0s kill n2", "1s restart n2", "1s watch", "1.1s kill n2", "1.1s close", "3.1s restart n2"},
			triggered: "while n2 was in f",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := &watchedCluster{down: map[history.NodeID]bool{}}
			inj := NewInjector(c, silentRecorder{}, test.steps, 1, func() history.NodeID { return "" })
			inj.SetAdmission(func() bool { return !test.isRefused })
			inj.Watch(time.Hour, func(look Look) error { return look.Err })
			require.NoError(t, New(c, silentRecorder{}, nil, inj).Run(t.Context(), 10*time.Second, func() bool { return false }))
			inj.Stop()

			require.Equal(t, test.want, c.diary)
			require.True(t, inj.Idle())
			require.Len(t, inj.Missed(), test.missed)
			require.Len(t, inj.Fired(), len(inj.Applied()))
			if applied := inj.Applied(); len(applied) > 0 {
				require.Equal(t, test.triggered, applied[len(applied)-1].Triggered)
			}
		})
	}
}
