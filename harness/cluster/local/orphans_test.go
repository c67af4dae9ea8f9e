package local

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/owner"
	"senkei/history"
	"senkei/internal/base/processes"
)

// envDoomed names a run. If it is set, the test binary acts as a harness: it starts a cluster, reports that
// on stdout, and exits without Close when stdin ends. If the name ends with keptSuffix, it first pauses n1
// and detaches the cluster.
const (
	envDoomed  = "SENKEI_TEST_DOOMED"
	keptSuffix = "-kept"
	// envDoomedScript replaces that cluster with one node that runs the given script.
	envDoomedScript = "SENKEI_TEST_DOOMED_SCRIPT"
)

func runUntilKilled(run string) {
	ctx := context.Background()
	sys, nodes := cluster.System(sleepers{}), []history.NodeID{"n1", "n2"}
	if text := os.Getenv(envDoomedScript); text != "" {
		sys, nodes = newScript(text), nodes[:1]
	}
	c, err := New(Options{Dir: os.TempDir(), Run: run}).Start(ctx, sys, history.OnRegister, nodes)
	if err == nil && strings.HasSuffix(run, keptSuffix) {
		err = c.(*Cluster).Pause(ctx, "n1")
		_, e := c.(*Cluster).Detach()
		err = errors.Join(err, e, c.Close())
	}
	fmt.Println("started", err)
	_, _ = io.Copy(io.Discard, os.Stdin)
	os.Exit(0)
}

// sleepers is a system whose nodes do nothing.
type sleepers struct{}

func (sleepers) Name() string          { return "sleepers" }
func (sleepers) Ports() []cluster.Port { return []cluster.Port{{Name: "client"}} }
func (sleepers) Launch(cluster.Endpoint) cluster.Launch {
	path, err := exec.LookPath("sleep")
	if err != nil {
		panic(err)
	}
	return cluster.Launch{Processes: []cluster.Process{{Binary: path, Args: []string{"1000"}}}}
}
func (sleepers) Open(cluster.Node, history.Object) cluster.Client {
	panic("nobody speaks to a sleeper")
}
func (sleepers) Functions(history.Object) []history.Func   { return nil }
func (sleepers) Ready(context.Context, cluster.Node) error { return nil }

// startDoomedHarness starts a harness and its cluster in another process.
func startDoomedHarness(t *testing.T, run string) (harness *exec.Cmd) {
	t.Helper()
	harness = exec.Command(os.Args[0])
	harness.Env = append(os.Environ(), envDoomed+"="+run)
	stdin, err := harness.StdinPipe()
	require.NoError(t, err)
	stdout, err := harness.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, harness.Start())
	t.Cleanup(func() {
		_ = stdin.Close()
		_ = harness.Wait()
		_, _ = healRuns(t, run)
	})
	line, err := bufio.NewReader(stdout).ReadString('\n')
	require.NoError(t, err)
	require.Equal(t, "started <nil>\n", line)
	return harness
}

// reaper returns a Reaper that considers only runs with the given prefix.
func reaper(prefix string) *owner.Reaper {
	return &owner.Reaper{Scope: func(run string) bool { return strings.HasPrefix(run, prefix) }}
}

// healRuns heals only the runs with the given prefix.
func healRuns(t *testing.T, prefix string) (int, []string) {
	t.Helper()
	var told []string
	healed, err := Heal(context.Background(), reaper(prefix), func(line string) { told = append(told, line) })
	require.NoError(t, err)
	return healed, told
}

func TestHealRemovesOnlyDeadRuns(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	prefix := fmt.Sprintf("doomed%d-", os.Getpid())
	dead, living := prefix+"dead", prefix+"living"
	harness := startDoomedHarness(t, dead)
	startDoomedHarness(t, living)
	everything := leftovers(t, living)
	require.Len(t, everything, 3, "two nodes and their directory")

	healed, told := healRuns(t, prefix)
	require.Zero(t, healed, told)
	require.NoError(t, harness.Process.Kill())
	_ = harness.Wait()
	require.Len(t, leftovers(t, dead), 3)
	orphans, err := Orphans(reaper(prefix))
	require.NoError(t, err)
	var runs []string
	for _, o := range orphans {
		runs = append(runs, o.Run)
	}
	require.Equal(t, []string{dead, dead}, runs)

	healed, told = healRuns(t, prefix)
	require.Equal(t, 3, healed)
	require.Len(t, told, 3)
	require.Contains(t, told[0], dead)
	require.Empty(t, leftovers(t, dead))
	require.Equal(t, everything, leftovers(t, living))
	healed, _ = healRuns(t, prefix)
	require.Zero(t, healed)
}

func TestHealKillsAPausedOrphan(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	run := fmt.Sprintf("doomed%d-paused", os.Getpid())
	harness := startDoomedHarness(t, run)
	require.NoError(t, harness.Process.Kill())
	_ = harness.Wait()
	orphans, err := Orphans(reaper(run))
	require.NoError(t, err)
	for _, o := range orphans {
		if o.Run == run {
			p := &process{pid: o.PID, done: make(chan struct{})}
			require.NoError(t, p.pause(t.Context()))
		}
	}
	healed, _ := healRuns(t, run)
	require.Equal(t, 3, healed)
	require.Empty(t, leftovers(t, run))
}

func TestDetachedClusterStaysUntilHealed(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	run := fmt.Sprintf("doomed%d%s", os.Getpid(), keptSuffix)
	harness := startDoomedHarness(t, run)
	healed, told := healRuns(t, run)
	require.Zero(t, healed, told)
	require.NoError(t, harness.Process.Kill())
	_ = harness.Wait()

	require.Len(t, leftovers(t, run), 3, "two nodes and their directory")
	orphans, err := Orphans(reaper(run))
	require.NoError(t, err)
	stopped := 0
	for _, o := range orphans {
		if o.Run == run {
			p, _ := processes.Find(o.PID)
			n, _, err := p.Threads()
			require.NoError(t, err)
			stopped += n
		}
	}
	require.Equal(t, 1, stopped, "the paused node went on, or ended")
	healed, _ = healRuns(t, run)
	require.Equal(t, 3, healed)
	require.Empty(t, leftovers(t, run))
}

func TestHealKillsAnOrphanThatHasNoEnvironmentAnyMore(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	run := fmt.Sprintf("doomed%d-bare", os.Getpid())
	dir, err := owner.TempDir(run)
	require.NoError(t, err)
	bare := exec.Command("sleep", "1000")
	bare.Env = []string{}
	require.NoError(t, bare.Start())
	stop := make(chan error)
	go func() { stop <- bare.Wait() }()
	require.NoError(t, recordProcess(dir.Path, bare.Process.Pid))
	healed, told := healRuns(t, run)
	require.Zero(t, healed, told)

	ended := dir.Owner[:strings.LastIndex(dir.Owner, ":")] + ":1"
	require.NoError(t, os.WriteFile(filepath.Join(dir.Path, ".owner"), []byte(ended+" "+run), 0o644),
		"as if the harness were dead")
	healed, told = healRuns(t, run)
	require.Equal(t, 2, healed, told)
	require.Error(t, <-stop)
	require.Empty(t, leftovers(t, run))
}
