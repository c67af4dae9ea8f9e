//go:build linux && !portable

package live

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"senkei/harness/cluster/internal/vdso"
	"senkei/history"
	"senkei/internal/base/processes"
)

func TestClockFaultSurvivesExec(t *testing.T) {
	if err := vdso.Available(); err != nil {
		t.Skip(err)
	}
	var all []processes.Process
	c := NewClocks(func(context.Context, history.NodeID) ([]processes.Process, error) { return all, nil })
	require.NoError(t, c.Jump(t.Context(), time.Hour, "n1"))
	node := exec.Command("sh", "-c", "read line; exec sleep 60")
	starts, err := node.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, node.Start())
	t.Cleanup(func() {
		_ = node.Process.Kill()
		_ = node.Wait()
	})
	all, err = processes.Family(node.Process.Pid)
	require.NoError(t, err)
	require.NoError(t, c.While(t.Context(), "n1", func(ctx context.Context) error {
		_, err := io.WriteString(starts, "\n")
		require.NoError(t, err)
		return Poll(ctx, time.Minute, time.Millisecond, func(context.Context) error {
			name, err := os.ReadFile(fmt.Sprintf("/proc/%d/comm", node.Process.Pid))
			if err == nil && string(name) != "sleep\n" {
				err = fmt.Errorf("it is still %q", name)
			}
			return err
		})
	}))
	r, err := c.ReadClock(t.Context(), "n1")
	require.NoError(t, err)
	require.InDelta(t, time.Hour, r.Ahead, float64(time.Second))
}

func TestAProcessThatEndsMeanwhileNeedsNoClock(t *testing.T) {
	if err := vdso.Available(); err != nil {
		t.Skip(err)
	}
	ended, lives := exec.Command("true"), exec.Command("sleep", "60")
	for _, cmd := range []*exec.Cmd{ended, lives} {
		require.NoError(t, cmd.Start())
		t.Cleanup(func() {
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		})
	}
	// The process is a zombie: it keeps its PID until it is reaped.
	require.NoError(t, unix.Waitid(unix.P_PID, ended.Process.Pid, nil, unix.WEXITED|unix.WNOWAIT, nil))
	sleeps, found := processes.Find(lives.Process.Pid)
	require.True(t, found)
	c := NewClocks(func(context.Context, history.NodeID) ([]processes.Process, error) {
		return []processes.Process{{ID: ended.Process.Pid}, sleeps}, nil
	})
	require.NoError(t, c.Jump(t.Context(), time.Hour, "n1"))
	r, err := c.ReadClock(t.Context(), "n1")
	require.NoError(t, err)
	require.InDelta(t, time.Hour, r.Ahead, float64(time.Second))
}

func TestAClockJumpsBackAlthoughTheNodeHasStartedAProgram(t *testing.T) {
	if err := vdso.Available(); err != nil {
		t.Skip(err)
	}
	var all []processes.Process
	start := func() {
		cmd := exec.Command("sleep", "60")
		require.NoError(t, cmd.Start())
		t.Cleanup(func() {
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		})
		p, found := processes.Find(cmd.Process.Pid)
		require.True(t, found)
		all = append(all, p)
	}
	c := NewClocks(func(context.Context, history.NodeID) ([]processes.Process, error) { return all, nil })
	requireAhead := func(want time.Duration) {
		r, err := c.ReadClock(t.Context(), "n1")
		require.NoError(t, err)
		require.Equal(t, want, r.Ahead)
	}

	start()
	require.NoError(t, c.Jump(t.Context(), time.Hour, "n1"))
	start()
	requireAhead(time.Hour)
	require.NoError(t, c.Jump(t.Context(), -time.Hour, "n1"))
	requireAhead(0)

	// A node whose skewed processes have all been replaced has lost its fault.
	require.NoError(t, c.Jump(t.Context(), time.Hour, "n1"))
	all = nil
	start()
	requireAhead(0)
}
