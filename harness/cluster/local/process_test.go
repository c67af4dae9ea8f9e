package local

import (
	"os/exec"
	"runtime"
	"testing"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testdir"
)

func recordNothing(int) error { return nil }

// A server such as PostgreSQL forks a process for each client, even while it is being killed.
func TestChildrenThatAreStartedDuringAKillDieWithTheirParent(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs the /proc of Linux")
	}

	for range 20 {
		dir := testdir.Resolved(t)
		cmd := exec.Command("sh", "-c", "i=0; while [ $i -lt 200 ]; do sleep 20 & i=$((i+1)); done; wait")
		cmd.Dir = dir
		p, err := spawn(cmd, nil, recordNothing)
		require.NoError(t, err)
		require.Eventually(t, func() bool { return len(processesIn(t, dir)) > 3 }, verifyTimeout, verifyInterval)
		require.NoError(t, p.kill(t.Context()))
		require.Empty(t, processesIn(t, dir))
	}
}

// processesIn returns the processes whose working directory is dir.
func processesIn(t *testing.T, dir string) (pids []int) {
	all, err := procfs.AllProcs()
	require.NoError(t, err)
	for _, proc := range all {
		if at, err := proc.Cwd(); err == nil && at == dir {
			pids = append(pids, proc.PID)
		}
	}
	return pids
}
