package main

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/harness/cluster/docker"
	"senkei/harness/cluster/owner"
	"senkei/harness/record"
	"senkei/internal/base/testscope"
	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testprogram"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/runtimes"
)

func TestHealRemovesForeignRunsOnlyByName(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	t.Setenv("DOCKER_HOST", "unix:///no/docker.sock")
	testscope.Enter(t)
	mine, err := owner.TempDir("mine")
	require.NoError(t, err)
	far, err := owner.TempDir("far away")
	require.NoError(t, err)
	farOwner := "12@" + testscope.Current() + "+another-boot.1:77"
	require.NoError(t, os.WriteFile(filepath.Join(far.Path, ".owner"), []byte(farOwner+" far away"), 0o600))

	s := newTranscript(t)
	s.senkei(0, "heal", "mine", "far")
	require.DirExists(t, far.Path, "it has another name")

	s.senkei(0, "heal")
	require.DirExists(t, far.Path, "nobody named it")

	s.senkei(0, "heal", "far away")
	require.NoDirExists(t, far.Path)
	require.DirExists(t, mine.Path)
	s.senkei(0, "heal", "store/latest")
}

func TestHealTakesARunsFolder(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	t.Setenv("DOCKER_HOST", "unix:///no/docker.sock")
	testscope.Enter(t)

	// Two runs start in the same second. Their owners have ended, because no process has so high an ID.
	started := time.Now()
	_, machine, _ := strings.Cut(owner.Self(), "@")
	leave := func(pid string) (harness.Dir, owner.Dir) {
		left, err := owner.TempDir(runtimes.RunNamePrefix(started) + pid)
		require.NoError(t, err)
		ended := pid + "@" + machine
		require.NoError(t, os.WriteFile(filepath.Join(left.Path, ".owner"), []byte(ended+" "+left.Run), 0o600))
		folder := harness.Dir(t.TempDir())
		require.NoError(t, folder.WriteTest(record.Record{Test: harness.Test{Started: started, Provenance: record.Provenance{Owner: ended}}}))
		return folder, left
	}
	folder, left := leave("99999998")
	_, other := leave("99999999")

	requireExit(t, 0, "heal", string(folder))
	require.NoDirExists(t, left.Path)
	require.DirExists(t, other.Path)
}

func TestAKeptClusterSurvivesAHealInAnotherScope(t *testing.T) {
	binary := builtSenkei(t)
	for _, runtime := range []string{"local", "docker"} {
		t.Run(runtime, func(t *testing.T) {
			containers := runtime == "docker"
			if containers && docker.Available(t.Context()) != nil {
				t.Skip("needs Docker")
			}
			testscope.Enter(t)
			t.Cleanup(func() { senkei("heal") })
			// The two nodes do not replicate, so the run soon stops at a violation.
			run := exec.Command(binary, "run", "--system=testdata/gostore/gostore.yaml", "--nodes=2", "--keys=1",
				"--ops-per-key=50", "--nemesis=none", "--rate=100", "--seed=1", "--fail-fast", "--runtime", runtime,
				"--results", t.TempDir())
			out, _ := run.CombinedOutput()
			require.Contains(t, string(out), "Its nodes are still there")
			kept := leftovers(t, run.Process.Pid, containers)
			require.Greater(t, len(kept), 2)

			t.Run("another scope", func(t *testing.T) {
				testscope.Enter(t)
				healTwice(t, binary)
			})
			require.ElementsMatch(t, kept, leftovers(t, run.Process.Pid, containers))

			requireExit(t, 0, "heal")
			require.Empty(t, leftovers(t, run.Process.Pid, containers))
		})
	}
}

// crashCount returns how often a test crashes a run: SENKEI_CRASHES, or a few times.
func crashCount(t *testing.T) int {
	n, err := strconv.Atoi(os.Getenv("SENKEI_CRASHES"))
	if err != nil {
		return 2
	}
	t.Logf("%d crashes", n)
	return n
}

// seededRand returns the source of a test's random choices. SENKEI_SEED changes them.
func seededRand(t *testing.T) *rand.Rand {
	seed, err := runsetup.DefaultSeed()
	require.NoError(t, err)
	t.Logf("%s=%d", runsetup.SeedVariable, seed)
	return rand.New(rand.NewPCG(seed, 0))
}

// builtSenkei returns the path of a real senkei binary, which a test can kill and measure.
func builtSenkei(t *testing.T) string {
	testlevel.Slow(t, testlevel.Process)
	return testprogram.Build(t, "senkei/cmd/senkei")
}

// liveRun returns a command that runs local processes for a few seconds, and keeps its files under store.
func liveRun(binary, store string) *exec.Cmd {
	return exec.Command(binary, "run", "--runtime", "local", "--nodes", "3", "--clients", "4", "--time", "2s",
		"--nemesis", "none", "--results", store)
}

// requireJudged requires that the files of a killed run can be checked, if it had started.
func requireJudged(t *testing.T, binary, store string, when any) {
	latest := filepath.Join(store, "latest")
	if _, err := os.Stat(filepath.Join(latest, "test.json")); err != nil {
		return // no run had begun
	}
	healTwice(t, binary)
	check := exec.Command(binary, "check", "--check-time", "5s", latest)
	out, _ := check.CombinedOutput()
	require.Contains(t, []int{0, cli.ExitInvalid, cli.ExitUnknown}, check.ProcessState.ExitCode(), "after %v: %s", when, out)
}

// healTwice runs two "senkei heal" commands at once, and requires that both succeed.
func healTwice(t *testing.T, binary string) {
	var healing sync.WaitGroup
	for range 2 {
		healing.Go(func() {
			if out, err := exec.Command(binary, "heal").CombinedOutput(); err != nil {
				t.Errorf("heal: %v: %s", err, out)
			}
		})
	}
	healing.Wait()
}

func TestKilledRunCanBeCheckedAndHealed(t *testing.T) {
	binary := builtSenkei(t)
	testscope.Enter(t)
	rng := seededRand(t)
	for i := range crashCount(t) {
		store := filepath.Join(t.TempDir(), fmt.Sprint(i))
		run := liveRun(binary, store)
		require.NoError(t, run.Start())
		after := time.Duration(rng.Int64N(int64(4 * time.Second)))
		<-time.After(after)
		_ = run.Process.Signal(syscall.SIGKILL) // it may have ended
		_ = run.Wait()
		requireJudged(t, binary, store, after)
	}
}
