package loop

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

// stalledCluster is a watchedCluster on which the disk of n1 can stall.
type stalledCluster struct {
	watchedCluster
	cluster.DiskTester
	isStalled bool
	canStart  func(c *stalledCluster) bool // whether n1 comes up
}

func (c *stalledCluster) Trouble(context.Context, cluster.DiskFault, ...history.NodeID) error {
	c.isStalled = true
	return nil
}

func (c *stalledCluster) Cure(context.Context, cluster.DiskFault, ...history.NodeID) error {
	if c.isStalled {
		c.note("cure")
	}
	c.isStalled = false
	return nil
}

func (c *stalledCluster) TestDisk(context.Context, history.NodeID, string) (cluster.DiskTest, error) {
	return cluster.DiskTest{Hangs: c.isStalled}, nil
}

func (c *stalledCluster) Kill(_ context.Context, nodes ...history.NodeID) error {
	c.note("kill %v", nodes)
	for _, n := range nodes {
		c.down[n] = true
	}
	return nil
}

func (c *stalledCluster) Restart(_ context.Context, nodes ...history.NodeID) error {
	c.note("restart %v", nodes)
	if slices.Contains(nodes, "n1") && !c.canStart(c) {
		c.takes = faultTimeout
		return cluster.ErrSilent
	}
	for _, n := range nodes {
		c.down[n] = false
	}
	return nil
}

func TestACrashDoesNotWaitForANodeOnAStalledDisk(t *testing.T) {
	n1 := nemesis.Targets{Names: []history.NodeID{"n1"}}
	killAll := nemesis.Kill{Targets: nemesis.Targets{Spec: nemesis.All}}
	needsDisk := func(c *stalledCluster) bool { return !c.isStalled }

	for name, test := range map[string]struct {
		stall    time.Duration
		canStart func(*stalledCluster) bool
		want     []string // after the first kill
		isDown   bool
	}{
		"the end of a long stall restarts the node": {
			stall: 150 * time.Second, canStart: needsDisk,
			want: []string{
				"4s restart [n1]", "4s restart [n2 n3]", "5s kill [n2 n3]", "6s restart [n2 n3]", "2m30s cure", "2m30s restart [n1]",
			},
		},
		"a restart in progress delays no cure": {
			stall: 10 * time.Second, canStart: needsDisk,
			want: []string{
				"4s restart [n1]", "4s restart [n2 n3]", "5s kill [n2 n3]", "6s restart [n2 n3]", "10s cure", "24s restart [n1]",
			},
		},
		"a node that can start is back on time": {
			stall: 10 * time.Second, canStart: func(*stalledCluster) bool { return true },
			want: []string{
				"4s restart [n1]", "4s restart [n2 n3]", "5s kill [n1 n2 n3]", "6s restart [n1]", "6s restart [n2 n3]", "10s cure",
			},
		},
		"a stall that ends first leaves the node to the crash": {
			stall: 3500 * time.Millisecond, canStart: needsDisk,
			want: []string{"3.5s cure", "4s restart [n1 n2 n3]", "5s kill [n1 n2 n3]", "6s restart [n1 n2 n3]"},
		},
		"a node that stays down after the stall is reported": {
			stall: 10 * time.Second, canStart: func(*stalledCluster) bool { return false }, isDown: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := &stalledCluster{canStart: test.canStart}
			c.down = map[history.NodeID]bool{}
			inj := NewInjector(c, silentRecorder{}, nemesis.Schedule{
				{For: test.stall, Fault: nemesis.Disk{Targets: n1, Trouble: cluster.DiskStalled, Crashable: true}},
				{At: 3 * time.Second, For: time.Second, Fault: killAll},
				{At: 5 * time.Second, For: time.Second, Fault: killAll},
			}, 1, func() history.NodeID { return "" })
			inj.Watch(time.Hour, func(Look) error { return nil })
			require.NoError(t, New(c, silentRecorder{}, nil, inj).Run(t.Context(), 5*time.Minute, func() bool { return false }))

			_, isRestarting, failure := inj.Restarting("n1")
			require.Equal(t, test.isDown, isRestarting)
			if test.isDown {
				require.ErrorIs(t, failure, cluster.ErrSilent)
				return
			}

			require.Equal(t, append([]string{"3s kill [n1 n2 n3]"}, test.want...), c.diary)
			require.True(t, inj.Idle())
			require.Empty(t, inj.Deviations())
		})
	}
}
