package main

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/base/testscope"
	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testprogram"
	"senkei/internal/run/runsetup"
)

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
		"--nemesis", "none", "--store", store)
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
