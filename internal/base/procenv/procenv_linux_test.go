package procenv

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAnEmptyEnvironmentIsNotTakenForAnExec(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "sleep", "60")
	cmd.Env = []string{}
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // it was killed
	pid := cmd.Process.Pid

	isKnownEmpty := func() bool {
		size, known := environSize(pid)
		return known && size == 0
	}
	require.Eventually(t, isKnownEmpty, 30*time.Second, time.Millisecond)
	require.Nil(t, Read(pid))

	// Until we wait for the process, it stays a zombie.
	require.NoError(t, cmd.Process.Kill())
	require.Eventually(t, func() bool {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		return err == nil && strings.Contains(string(stat), ") Z ")
	}, 30*time.Second, time.Millisecond)
	require.True(t, isKnownEmpty())
	require.Nil(t, Read(pid))
}
