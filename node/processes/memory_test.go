//go:build linux

package processes

import (
	"strings"
	"testing"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"
)

// peakMemory returns the most memory that the node's process has held, in bytes.
func (n *node) peakMemory() uint64 {
	n.t.Helper()
	proc, err := procfs.NewProc(n.cmd.Process.Pid)
	require.NoError(n.t, err)
	status, err := proc.NewStatus()
	require.NoError(n.t, err)
	n.t.Logf("%s has held %d MB at most", n.id, status.VmHWM>>20)
	return status.VmHWM
}

func TestCatchingUpOnAppendsNeedsLittleMemory(t *testing.T) {
	const appends, valueBytes = 1000, 900_000 // a copy of the value for each append would take 900 MB
	c := newCluster(t, 3, "--election-timeout=2s", "--heartbeat=200ms", "--request-timeout=20s").start()
	leader := c.awaitAgreement()
	late := c.others(leader)[0]
	late.stop()

	client := leader.open(3)
	_, err := client.Put(t.Context(), "log", strings.Repeat("x", valueBytes))
	require.NoError(t, err)
	for range appends {
		_, err := client.Append(t.Context(), "log", "y")
		require.NoError(t, err)
	}

	late.start()
	c.awaitAgreement()
	require.Less(t, late.peakMemory(), uint64(300<<20))
}
