//go:build linux && !portable

package live_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/faultfs"
	"senkei/harness/cluster/live"
	"senkei/harness/cluster/owner"
	"senkei/history"
)

// lossyNode discards the data that it cannot read, and keeps serving until it learns of the loss.
type lossyNode struct {
	cluster.Cluster
	log   string
	lacks bool
	asked int // requests since it started
}

func (l *lossyNode) Begin(context.Context, history.NodeID) error {
	text, err := os.ReadFile(l.log)
	l.lacks, l.asked = string(text) != "entry", 0
	if l.lacks {
		err = errors.Join(err, os.Truncate(l.log, 0))
	}
	return err
}

func (l *lossyNode) Ready(context.Context, history.NodeID) error {
	l.asked++
	if l.lacks && l.asked > 3 {
		return errors.New("it has stopped")
	}
	return nil
}

func (l *lossyNode) Stop(context.Context, history.NodeID) error    { return nil }
func (l *lossyNode) Kill(context.Context, ...history.NodeID) error { return nil }
func (l *lossyNode) Excuse(history.NodeID, bool)                   {}
func (l *lossyNode) Restart(ctx context.Context, n ...history.NodeID) error {
	return errors.Join(l.Begin(ctx, n[0]), l.Ready(ctx, n[0]))
}

func TestCureRestoresDiscardedData(t *testing.T) {
	if err := faultfs.Available(); err != nil {
		t.Skip(err)
	}
	dir, err := owner.TempDir("test")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, dir.Remove()) })
	disks, err := live.NewDisks(dir, []history.NodeID{"n1"})
	t.Cleanup(func() { require.NoError(t, disks.Close()) })
	require.NoError(t, err)
	node := &lossyNode{log: filepath.Join(disks["n1"].Data(), "log")}
	require.NoError(t, os.WriteFile(node.log, []byte("entry"), 0o600))

	c := disks.Equip(node, node).(cluster.Disks)
	rotten := cluster.DiskFault{Trouble: cluster.DiskRotten}
	require.NoError(t, c.Trouble(t.Context(), rotten, "n1"))
	require.True(t, node.lacks)
	require.NoError(t, c.Cure(t.Context(), rotten, "n1"))
	require.False(t, node.lacks)
	require.NoError(t, c.Cure(t.Context(), rotten, "n1"), "once more")
	require.False(t, node.lacks)
}

// killedNode is a node that another fault holds down.
type killedNode struct{ lossyNode }

func (*killedNode) Restart(context.Context, ...history.NodeID) error {
	return errors.New("it was restarted")
}

func TestCuringASlowDiskRestartsNoNode(t *testing.T) {
	disk, err := faultfs.NewDirect(filepath.Join(t.TempDir(), "disk"))
	require.NoError(t, err)
	node := &killedNode{}
	c := live.Disks{"n1": disk}.Equip(node, node).(cluster.Disks)
	slow := cluster.DiskFault{Trouble: cluster.DiskSlow}
	require.NoError(t, c.Trouble(t.Context(), slow, "n1"))
	require.NoError(t, c.Cure(t.Context(), slow, "n1"))
}

// silencingNode counts its silent deaths.
type silencingNode struct {
	lossyNode
	silenced int
}

func (n *silencingNode) KillSilently(_ context.Context, kill func() error, _ ...history.NodeID) error {
	n.silenced++
	return kill()
}

func TestOnlyALossOfPowerIsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk, err := faultfs.NewDirect(filepath.Join(t.TempDir(), "disk"))
		require.NoError(t, err)
		node := &silencingNode{}
		c := live.Disks{"n1": disk}.Equip(node, node)
		require.NoError(t, c.(cluster.Crasher).CrashAt(t.Context(), cluster.CrashPoint{}, "n1"))
		require.Zero(t, node.silenced)
		require.NoError(t, c.(cluster.Crasher).CrashAt(t.Context(), cluster.CrashPoint{Power: true}, "n1"))
		require.NoError(t, c.(cluster.PowerCutter).CutPower(t.Context(), "n1"))
		require.Equal(t, 2, node.silenced)
	})
}

func (*silencingNode) Now() time.Duration { return 0 }
