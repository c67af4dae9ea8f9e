//go:build linux

package processes

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"senkei/node/api"
)

func TestFullDiskStopsNodeUntilSpaceIsFreed(t *testing.T) {
	for _, role := range []string{"follower", "leader"} {
		t.Run(role, func(t *testing.T) {
			dir := t.TempDir()
			resize := mount(t, dir, "48m")
			c := newCluster(t, 3)
			small := c.nodes[0]
			small.data = dir
			c.start()
			c.lead(c.nodes[map[string]int{"leader": 0, "follower": 1}[role]])

			load := c.load(3)
			load.ask(c.others(small)...)
			filled := c.fill(small)
			require.Equal(t, 1, small.exitCode(), small.logTail())
			require.Contains(t, small.logs(), "no space left on device")
			require.Contains(t, small.logs(), "senkei-node: disk failed: ")
			require.Contains(t, small.logs(), "storage in "+small.data)
			require.NotContains(t, small.logs(), "panic")
			load.awaitProgress(300)

			resize("1g")
			small.start()
			c.awaitCaughtUp(small, c.nodes[1])
			load.awaitProgress(300)
			load.verify()
			c.awaitAgreement()
			client := small.open(writerRetries)
			for _, key := range filled {
				reply, err := client.Get(t.Context(), key)
				require.NoError(t, err)
				require.True(t, reply.Found, "%s was acknowledged", key)
			}
			t.Logf("%d values fitted on the disk", len(filled))
		})
	}
}

func TestAStartOnAFullDiskEndsAndLosesNothing(t *testing.T) {
	dir := t.TempDir()
	resize := mount(t, dir, "4m")
	c := newCluster(t, 1)
	n := c.nodes[0]
	n.data = filepath.Join(dir, "data")
	filler := filepath.Join(dir, "filler")
	requireFailedStart := func() {
		require.ErrorIs(t, os.WriteFile(filler, make([]byte, 64<<20), 0o644), unix.ENOSPC)
		n.start()
		require.Equal(t, 1, n.exitCode(), n.logTail())
		require.Regexp(t, "senkei-node: .*no space left on device$", n.logTail())
		require.NoError(t, os.Remove(filler))
	}

	requireFailedStart()
	resize("48m")
	n.start()
	c.awaitLeader(n)
	_, err := n.open(writerRetries).Put(t.Context(), "x", "1")
	require.NoError(t, err)
	n.kill()

	requireFailedStart()
	n.start()
	c.awaitLeader(n)
	reply, err := n.open(writerRetries).Get(t.Context(), "x")
	require.NoError(t, err)
	require.Equal(t, "1", reply.Value)
}

func TestSIGTERMEndsAStartThatHangs(t *testing.T) {
	n := newCluster(t, 1).nodes[0]
	require.NoError(t, os.MkdirAll(n.data, 0o755))
	fifo := filepath.Join(n.data, "disks.json")
	require.NoError(t, unix.Mkfifo(fifo, 0o644))
	n.start()

	// The FIFO opens for writing once the node reads it. The node then waits for its contents.
	var writer *os.File
	await(t, func() (err error) {
		writer, err = os.OpenFile(fifo, os.O_WRONLY|unix.O_NONBLOCK, 0)
		return err
	})
	defer writer.Close()
	n.stop()
}

// mount mounts a tmpfs on dir, and returns a function that resizes it. It must be called before
// newCluster, so that the cleanup unmounts it after the nodes have stopped.
func mount(t *testing.T, dir, size string) (resize func(size string)) {
	if os.Geteuid() != 0 {
		t.Skip("only root can mount a small disk to fill")
	}
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size="+size); err != nil {
		t.Skipf("a small disk to fill cannot be mounted here: %v", err)
	}
	t.Cleanup(func() { require.NoError(t, unix.Unmount(dir, 0)) })
	return func(size string) {
		require.NoError(t, unix.Mount("tmpfs", dir, "tmpfs", unix.MS_REMOUNT, "size="+size))
	}
}

// lead makes a node the leader.
func (c *cluster) lead(n *node) {
	c.t.Helper()
	leader, _ := c.awaitLeader(c.nodes...)
	if leader != n {
		_, err := leader.open(writerRetries).TransferLeadership(c.t.Context(), n.id)
		require.NoError(c.t, err)
	}
	c.awaitAgreement()
}

// fill writes large values until n exits, and returns the keys of the acknowledged writes.
func (c *cluster) fill(n *node) (keys []string) {
	c.t.Helper()
	const (
		valueBytes = 256 << 10
		valuesMax  = 1000
	)
	value := strings.Repeat("x", valueBytes)
	client := c.others(n)[0].open(writerRetries)
	for i := range valuesMax {
		select {
		case <-n.exited:
			return keys
		default:
		}
		key := fmt.Sprintf("large-%d", i)
		_, err := client.Put(c.t.Context(), key, value)
		if err == nil {
			keys = append(keys, key)
			continue
		}
		require.True(c.t, tolerableCodes[api.CodeOf(err)], "%v", err)
	}
	require.Fail(c.t, "the disk does not fill up")
	return nil
}
