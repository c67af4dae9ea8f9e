package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/docker"
	"senkei/internal/base/testscope"
)

// leftovers lists the resources that remain of the runs of the senkei process pid. Each resource
// is labelled with its owner, or lies in a directory that is, so concurrent runs do not interfere.
func leftovers(t *testing.T, pid int, containers bool) []string {
	var all []string
	owner := fmt.Sprintf("%d@%s+", pid, testscope.Current())
	find := func(kind, pattern, text string) {
		paths, err := filepath.Glob(pattern)
		require.NoError(t, err)
		for _, path := range paths {
			if content, err := os.ReadFile(path); err == nil && strings.Contains(string(content), text) {
				all = append(all, kind+" "+filepath.Dir(path))
			}
		}
	}
	find("process", "/proc/[0-9]*/environ", "SENKEI_OWNER="+owner)
	find("directory", filepath.Join(os.TempDir(), "senkei-*", ".owner"), owner)
	for _, kind := range []string{"container", "network", "volume"} {
		if !containers {
			break
		}
		list := []string{kind, "ls", "--format", `{{.Label "senkei.owner"}} {{.Name}}`}
		if kind == "container" {
			list = []string{"ps", "-a", "--format", `{{.Label "senkei.owner"}} {{.Names}}`}
		}
		out, err := exec.Command("docker", list...).Output()
		require.NoError(t, err, kind)
		for line := range strings.Lines(string(out)) {
			if strings.HasPrefix(line, owner) {
				all = append(all, kind+" "+strings.TrimSpace(line))
			}
		}
	}
	return all
}

// mountsIn returns the mounts inside the directories that are listed in found.
func mountsIn(t *testing.T, found []string) []string {
	mounts, err := os.ReadFile("/proc/self/mounts")
	require.NoError(t, err)
	var all []string
	for line := range strings.Lines(string(mounts)) {
		in := func(mark string) bool {
			dir, ok := strings.CutPrefix(mark, "directory ")
			return ok && strings.Contains(line, dir+"/")
		}
		if slices.ContainsFunc(found, in) {
			all = append(all, line)
		}
	}
	return all
}

// orphanedBridges returns the bridges whose Docker networks no longer exist. The firewall rules
// of a network name its bridge, and go with it.
func orphanedBridges(t *testing.T) []string {
	bridges, err := filepath.Glob("/sys/class/net/br-*")
	require.NoError(t, err)
	networks, err := exec.Command("docker", "network", "ls", "-q").Output()
	require.NoError(t, err)
	return slices.DeleteFunc(bridges, func(path string) bool {
		return strings.Contains(string(networks), strings.TrimPrefix(filepath.Base(path), "br-"))
	})
}

// awaitKilled waits for a killed senkei. If it was killed while it probed a disk, it ends only once it is healed.
func awaitKilled(run *exec.Cmd, binary string) {
	healed := make(chan struct{})
	heal := time.AfterFunc(5*time.Second, func() {
		defer close(healed)
		_ = exec.Command(binary, "heal").Run() // the caller heals again, and checks the result
	})
	_ = run.Wait()
	if !heal.Stop() {
		<-healed
	}
}

func TestAStormThatIsKilledHealsCompletely(t *testing.T) {
	binary, runtimes := builtSenkei(t), []string{"local"}
	testscope.Enter(t)
	rng := seededRand(t)
	if docker.Available(t.Context()) == nil {
		runtimes = append(runtimes, "docker")
	}
	for i := range crashCount(t) {
		runtime := runtimes[i%len(runtimes)]
		containers := runtime == "docker"
		run := exec.Command(binary, "run", "--runtime", runtime, "--nodes", "3", "--clients", "4", "--time", "20s",
			"--profile", "storm", "--seed", fmt.Sprint(rng.Uint32()), "--results", t.TempDir())
		require.NoError(t, run.Start())
		after := time.Duration(rng.Int64N(int64(12 * time.Second)))
		<-time.After(after)
		_ = run.Process.Signal(syscall.SIGKILL) // it may have ended
		awaitKilled(run, binary)
		found := leftovers(t, run.Process.Pid, containers)
		mounted := mountsIn(t, found)
		out, err := exec.Command(binary, "heal").CombinedOutput()
		require.NoError(t, err, "%s", out)
		require.Empty(t, leftovers(t, run.Process.Pid, containers), "%s, killed after %v: %s", runtime, after, out)
		require.Empty(t, mountsIn(t, found))
		if containers {
			require.Eventually(t, func() bool { return len(orphanedBridges(t)) == 0 }, time.Minute, time.Second,
				"others may be making or removing networks")
		}
		t.Logf("%s, killed after %v: %d traces and %d mounts removed",
			runtime, after.Round(time.Millisecond), len(found), len(mounted))
	}
}
