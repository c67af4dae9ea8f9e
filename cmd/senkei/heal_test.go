package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/cluster/docker"
	"senkei/harness/cluster/owner"
	"senkei/internal/base/testscope"
	"senkei/internal/run/runtimes"
)

func TestHealRemovesForeignRunsOnlyByName(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(os.TempDir(), "none"))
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
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(os.TempDir(), "none"))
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
		require.NoError(t, folder.WriteTest(harness.Test{Started: started, Owner: ended}))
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
				"--store", t.TempDir())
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
