package local

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/clustertest"
	"senkei/harness/cluster/live"
	"senkei/history"
	"senkei/internal/base/processes"
	"senkei/internal/dev/golden"
)

// sidecarSystem is a system whose nodes each run a shell as a second program.
type sidecarSystem struct {
	cluster.System
	shell  string // its path
	script string
}

func (s sidecarSystem) Launch(e cluster.Endpoint) cluster.Launch {
	l := s.System.Launch(e)
	l.Processes[0].Name = "server"
	l.Processes = append(l.Processes, cluster.Process{Name: "beside", Binary: s.shell, Args: []string{"-c", s.script}})
	return l
}

func startWithSidecar(t *testing.T, script string) *Cluster {
	shell, err := exec.LookPath("sh")
	require.NoError(t, err)
	return start(t, sidecarSystem{clustertest.System(t), shell, script}, "n1")
}

// allProcesses returns the processes of all programs of n1, with their descendants.
func allProcesses(t *testing.T, c *Cluster) []processes.Process {
	var all []processes.Process
	for _, pid := range c.nodes["n1"].pids() {
		of, err := processes.Family(pid)
		require.NoError(t, err)
		all = append(all, of...)
	}
	return all
}

func TestFaultsReachAllProgramsAndChildren(t *testing.T) {
	// One child leaves its session, where the machine has the command for that.
	script := "sleep 1000 & sleep 1000 & wait"
	if _, err := exec.LookPath("setsid"); err == nil {
		script = "setsid " + script
	}

	c := startWithSidecar(t, script)
	var all []processes.Process
	require.NoError(t, live.Poll(t.Context(), verifyTimeout, verifyInterval, func(context.Context) error {
		all = allProcesses(t, c)
		if len(all) != 4 {
			return fmt.Errorf("%d processes", len(all))
		}
		return nil
	}))
	stopped := func() (n int) {
		for _, m := range all {
			standing, threads, err := m.Threads()
			require.NoError(t, err)
			if standing == threads {
				n++
			}
		}
		return n
	}
	require.NoError(t, c.Pause(t.Context(), "n1"))
	require.Equal(t, 4, stopped())
	require.NoError(t, c.Resume(t.Context(), "n1"))
	require.Zero(t, stopped())
	require.NoError(t, c.Kill(t.Context(), "n1"))
	for _, m := range all {
		require.False(t, m.Lives())
	}
	require.NoError(t, c.Restart(t.Context(), "n1"))
	require.NoError(t, c.Close())
}

func TestAProgramThatExitsOnItsOwnIsNamed(t *testing.T) {
	// The sidecar waits for a file, because an exit during the start would fail the start.
	started := filepath.Join(t.TempDir(), "started")
	c := startWithSidecar(t, fmt.Sprintf("until [ -e %q ]; do sleep 0.01; done; echo what a pity; exit 3", started))
	require.NoError(t, os.WriteFile(started, nil, 0o644))
	<-c.nodes["n1"].programs[1].current.done

	golden.Says(t, c.Kill(t.Context(), "n1"))
	require.NoError(t, invoke(t, c, "n1", history.Input{F: history.Read}), "what runs is left alone")
	golden.Says(t, c.Close())
}

func TestZombieCannotBePausedOrKilled(t *testing.T) {
	ended := exec.Command("true")
	require.NoError(t, ended.Start())
	t.Cleanup(func() { _ = ended.Wait() })
	require.NoError(t, live.Poll(t.Context(), verifyTimeout, verifyInterval, func(context.Context) error {
		if _, lives := processes.Find(ended.Process.Pid); lives {
			return fmt.Errorf("process %d lives", ended.Process.Pid)
		}
		return nil
	}))
	p := &process{pid: ended.Process.Pid, done: make(chan struct{})}
	for _, do := range []func(context.Context) error{p.pause, p.kill} {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		require.ErrorIs(t, do(ctx), os.ErrProcessDone)
		cancel()
	}
}

func TestAProcessThatEndsWhileItIsLookedAtHasNoThreads(t *testing.T) {
	cmd := exec.Command("true")
	require.NoError(t, cmd.Run())
	stopped, all, err := processes.Process{ID: cmd.Process.Pid}.Threads()
	require.NoError(t, err)
	require.Zero(t, stopped+all)
}

func TestFailedKillResumesProcess(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	late := 0
	for late < 3 { // a process stops only once it is scheduled, which is usually too late
		p, err := spawn(exec.Command("sleep", "1000"), nil, recordNothing)
		require.NoError(t, err)
		p.kill(ended)
		if !p.killed {
			late++
			require.NoError(t, live.Poll(t.Context(), verifyTimeout, verifyInterval, func(context.Context) error {
				if stopped, _, err := (processes.Process{ID: p.pid}).Threads(); err != nil || stopped > 0 {
					return fmt.Errorf("%d threads stand still (%v)", stopped, err)
				}
				return nil
			}))
		}
		_, _ = p.send(processes.Kill) // it may have ended
		<-p.done
	}
}

// failingLaunchSystem is a system whose Launch always fails.
type failingLaunchSystem struct {
	cluster.System
	err error
}

func (s failingLaunchSystem) Launch(cluster.Endpoint) cluster.Launch {
	return cluster.Launch{Err: s.err}
}

func TestFailedLaunchIsReported(t *testing.T) {
	sys := failingLaunchSystem{err: os.ErrInvalid}
	require.ErrorIs(t, new(Cluster).prepare(Options{}, new(node), sys, cluster.Endpoint{ID: "n1"}), sys.err)
}
