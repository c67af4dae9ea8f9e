package program

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestDescendantsEndWithTheProgram(t *testing.T) {
	for _, start := range []string{"sleep 600", "sleep 600 >/dev/null 2>&1", "setsid sleep 600"} {
		file := filepath.Join(t.TempDir(), "pid")
		h, err := New(`sh -c '` + start + ` & echo $! >"` + file + `"; while read event; do echo []; done'`)
		require.NoError(t, err)
		require.NoError(t, h.Try())
		pid, err := os.ReadFile(file)
		require.NoError(t, err)
		proc := filepath.Join("/proc", strings.TrimSpace(string(pid)))
		require.Eventually(t, func() bool {
			name, _ := os.ReadFile(filepath.Join(proc, "comm"))
			return string(name) == "sleep\n"
		}, time.Minute, 10*time.Millisecond)
		h.Close()
		require.Eventually(t, func() bool {
			state, err := os.ReadFile(filepath.Join(proc, "stat"))
			return err != nil || strings.Contains(string(state), ") Z ")
		}, time.Minute, 10*time.Millisecond, start)
	}
}
