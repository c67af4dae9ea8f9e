//go:build linux && !portable

package local

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/base/processes"
)

// daemonize starts a server that has no parent, session or environment in common with the script.
const daemonize = `(setsid env -i /bin/sh -c 'echo $$ >pid; exec /bin/sleep 1000' &)`

func TestFaultsAndCloseReachADaemon(t *testing.T) {
	for name, text := range map[string]string{
		"the script stays": daemonize + "; exec sleep 1000",
		"the script exits": daemonize,
	} {
		t.Run(name, func(t *testing.T) {
			sys := newScript(text)
			c, ctx := start(t, sys, "n1"), t.Context()
			motion := func() cluster.ProcessState {
				condition, err := c.Inspect(ctx, "n1")
				require.NoError(t, err)
				return condition.State
			}
			daemon, err := sys.server()
			require.NoError(t, err)
			require.Contains(t, c.nodes["n1"].currentMembers(), daemon, "clocks and limits use this list")

			require.NoError(t, c.Pause(ctx, "n1"))
			require.True(t, daemon.IsStopped())
			require.Equal(t, cluster.Frozen, motion())
			require.NoError(t, c.Resume(ctx, "n1"))
			require.False(t, daemon.IsStopped())
			require.Equal(t, cluster.Running, motion())

			for _, end := range []func(context.Context, ...history.NodeID) error{c.Kill, c.Terminate} {
				require.NoError(t, end(ctx, "n1"))
				require.False(t, daemon.Lives())
				require.Equal(t, cluster.Stopped, motion())
				require.NoError(t, c.Restart(ctx, "n1"))
				daemon, err = sys.server()
				require.NoError(t, err)
			}
			require.NoError(t, c.Close())
			require.False(t, daemon.Lives())
		})
	}
}

func TestADaemonThatDiesIsACrash(t *testing.T) {
	sys := newScript(daemonize)
	c := start(t, sys, "n1")
	daemon, err := sys.server()
	require.NoError(t, err)
	require.Eventually(t, func() bool {
		return len(c.nodes["n1"].currentMembers()) == 1
	}, verifyTimeout, verifyInterval)
	require.NoError(t, daemon.Signal(processes.Kill))
	<-c.nodes["n1"].programs[0].current.done
	require.ErrorContains(t, c.Close(), "n1 exited on its own: signal: killed")
}

func TestOnlySomeSignalsComeFromOutside(t *testing.T) {
	for ending, want := range map[string]bool{
		"kill -KILL $$": true, "exit 129": true, "exit 130": true, "exit 137": true, "kill -SEGV $$": false, "exit 1": false,
	} {
		err := exec.Command("sh", "-c", ending).Run()
		require.Equal(t, want, isKilledStatus(err.Error()), ending)
	}
}

func TestAProgramThatFailsTakesItsDaemonsAlong(t *testing.T) {
	sys := newScript(daemonize + "; exec sleep 1000")
	c := start(t, sys, "n1")
	daemon, err := sys.server()
	require.NoError(t, err)
	require.NoError(t, syscall.Kill(c.nodes["n1"].pids()[0], syscall.SIGUSR1))
	<-c.nodes["n1"].programs[0].current.done
	require.False(t, daemon.Lives())
	require.ErrorContains(t, c.Close(), "n1 exited on its own: signal: user defined signal 1")
}

// dependentScripts is a script with a second program, which fails as soon as the script is gone.
type dependentScripts struct {
	script
	fifo string
}

func startDependentScripts(t *testing.T) *Cluster {
	fifo := filepath.Join(t.TempDir(), "fifo")
	require.NoError(t, syscall.Mkfifo(fifo, 0o600))
	return start(t, dependentScripts{newScript(`exec 3>"` + fifo + `"; echo $$ >pid; exec sleep 1000`), fifo}, "n1")
}

func (s dependentScripts) Launch(e cluster.Endpoint) cluster.Launch {
	l := s.script.Launch(e)
	l.Processes[0].Name = "server"
	l.Processes = append(l.Processes, cluster.Process{
		Name: "client", Binary: "/bin/sh", Args: []string{"-c", `read -r line <"$0"; exit 3`, s.fifo},
	})
	return l
}

func TestAProgramThatFailsDuringCleanupIsNoCrash(t *testing.T) {
	require.NoError(t, startDependentScripts(t).Close())
}

func TestAProgramThatFailsWhileItsNodeIsEndedIsNoCrash(t *testing.T) {
	c := startDependentScripts(t)
	require.NoError(t, c.Kill(t.Context(), "n1"))
	require.NoError(t, c.Close())

	c = startDependentScripts(t)
	require.NoError(t, c.Terminate(t.Context(), "n1"))
	require.NoError(t, c.Close())
}

func TestAServerOutOfReachIsReported(t *testing.T) {
	sys := newScript("echo $$ >pid; exec sleep 1000")
	c := start(t, sys, "n1")
	survivor, err := net.Listen("tcp", sys.endpoint.Listen["client"]) // as if a service manager had started it
	require.NoError(t, err)
	require.ErrorContains(t, c.Kill(t.Context(), "n1"), "still listens at "+survivor.Addr().String())
	require.NoError(t, survivor.Close())
	require.NoError(t, c.Close())
}

func TestTerminateSendsTheStopSignal(t *testing.T) {
	sys := newScript(`trap '' TERM; trap 'echo interrupted; kill -9 $!; exit' INT; sleep 1000 & echo $$ >pid; wait`)
	sys.stopSignal = "SIGINT"
	c := start(t, sys, "n1")
	require.NoError(t, c.Terminate(t.Context(), "n1"))
	require.Equal(t, "interrupted", c.Said(t.Context(), "n1", 5))
	require.NoError(t, c.Close())
}

func TestTerminateKillsAfterTheGracePeriod(t *testing.T) {
	sys := newScript(`trap '' TERM; echo $$ >pid; exec sleep 1000`)
	c := start(t, sys, "n1")
	server, err := sys.server()
	require.NoError(t, err)
	require.NoError(t, c.nodes["n1"].terminate(t.Context(), 50*time.Millisecond))
	require.False(t, server.Lives())
	require.Contains(t, c.Said(t.Context(), "n1", 1), "after SIGTERM, so it was killed")
	require.NoError(t, c.Close())
}

func TestHealKillsTheDaemonsOfADeadHarness(t *testing.T) {
	for name, killReaper := range map[string]bool{"reaper-lives": false, "reaper-killed": true} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("TMPDIR", t.TempDir())
			run := fmt.Sprintf("doomed%d-%s", os.Getpid(), name)
			t.Setenv(envDoomedScript, daemonize)
			harness := startDoomedHarness(t, run)
			dirs, err := filepath.Glob(filepath.Join(os.TempDir(), "senkei-"+run+"-*"))
			require.NoError(t, err)
			daemon, err := script{endpoint: &cluster.Endpoint{DataDir: filepath.Join(dirs[0], "n1")}}.server()
			require.NoError(t, err)
			reapers := readProcesses(dirs[0], reapersFile)
			require.Len(t, reapers, 1)

			require.NoError(t, harness.Process.Kill())
			_ = harness.Wait()
			if killReaper {
				require.NoError(t, reapers[0].Signal(processes.Kill))
			}
			require.True(t, daemon.Lives())
			healRuns(t, run)
			require.False(t, daemon.Lives())
			require.NoError(t, awaitEnd(t.Context(), reapers))
			require.Empty(t, leftovers(t, run))
		})
	}
}

func TestAMissingProgramIsAnErrorOfItsStart(t *testing.T) {
	_, err := spawn(exec.Command(filepath.Join(t.TempDir(), "missing")), nil, recordNothing)
	require.ErrorIs(t, err, os.ErrNotExist)
}
