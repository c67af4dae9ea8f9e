package docker

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/clustertest"
	"senkei/harness/cluster/internal/vdso"
	"senkei/harness/cluster/owner"
	"senkei/history"
	"senkei/internal/base/dockerapi"
	"senkei/internal/base/testscope"
	"senkei/internal/dev/golden"
	"senkei/internal/dev/testlevel"
)

// sharedDaemon is a fake daemon with another user's container, network and volume. It records removals.
type sharedDaemon struct {
	labels  map[string]string
	pid     int // the container's process
	removed atomic.Int64
}

// sharedContainer is the ID of every container of a sharedDaemon.
var sharedContainer = strings.Repeat("5e", idBytes/2)

func (d *sharedDaemon) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Api-Version", "1.41")
	w.Header().Set("Ostype", "linux")
	answer := func(a any) { _ = json.NewEncoder(w).Encode(a) }
	path := r.URL.Path[strings.LastIndex(r.URL.Path, "v1.41/")+1:]
	switch {
	case r.Method == http.MethodDelete:
		d.removed.Add(1)
	case strings.HasSuffix(path, "/containers/json"):
		answer([]any{map[string]any{"Id": sharedContainer, "Names": []string{"/c"}, "Labels": d.labels}})
	case strings.HasSuffix(path, "/info"):
		answer(map[string]any{"KernelVersion": "6.6.87.2-linuxkit", "MemTotal": 8 << 30})
	case strings.HasSuffix(path, "/images/json"):
		answer([]any{})
	case strings.HasSuffix(path, "/networks"):
		answer([]any{map[string]any{"Id": "n", "Name": "n", "Labels": d.labels}})
	case strings.HasSuffix(path, "/volumes"):
		answer(map[string]any{"Volumes": []any{map[string]any{"Name": "v", "Labels": d.labels}}})
	case strings.Contains(path, "/containers/"):
		answer(map[string]any{"Id": sharedContainer, "State": map[string]any{"Running": true, "Pid": d.pid}})
	}
}

func TestHealLeavesTheRunsOfOtherMachinesThatShareTheDaemon(t *testing.T) {
	t.Setenv(testscope.Variable, "") // the daemon is a mock
	folder := home(t)
	daemon := &sharedDaemon{}
	t.Setenv("DOCKER_HOST", listen(t, folder, "daemon", daemon))
	t.Setenv("TMPDIR", t.TempDir())
	for i, far := range []string{
		fmt.Sprintf("%d:1", os.Getpid()), // as version 0ade458 wrote it
		"12@0b5e8ba2-0000-4000-8000-000000000000.4026531836:77",
	} {
		daemon.labels = map[string]string{dockerapi.RunLabel: "theirs", dockerapi.OwnerLabel: far}
		judge := &owner.Reaper{Scope: func(string) bool { return true }}
		removed, err := Heal(t.Context(), judge, func(line string) { t.Error(line) })
		require.NoError(t, err)
		require.Zero(t, removed)
		require.Zero(t, daemon.removed.Load())
		require.Len(t, judge.Spared(), 1)
		golden.Says(t, fmt.Sprint("case ", i, ": ", judge.Spared()[0].Why))
	}
	daemon.labels[dockerapi.OwnerLabel] = deadOwner()
	removed, err := Heal(t.Context(), &owner.Reaper{Scope: func(string) bool { return true }}, func(string) {})
	require.NoError(t, err)
	require.Equal(t, 3, removed)
	require.EqualValues(t, 3, daemon.removed.Load())
}

// With Docker Desktop, a container's process id belongs to an unrelated process here, or to none.
func TestRemoteContainerHasNoLocalProcesses(t *testing.T) {
	testlevel.Slow(t, testlevel.Containers)
	sys := clustertest.System(t) // before the home changes, and Go's build cache with it
	folder := home(t)
	t.Setenv("DOCKER_HOST", listen(t, folder, "daemon", &sharedDaemon{pid: os.Getpid()}))
	cli, err := dockerapi.Connect()
	require.NoError(t, err)
	t.Cleanup(func() { _ = cli.Close() })
	c := newCluster(cli, sys, history.OnRegister, Options{Run: "far"}, []history.NodeID{"n1"})
	c.nodes["n1"].programs = []*program{{name: "n1", container: "n1"}}
	found, err := c.processes(t.Context(), "n1")
	require.Empty(t, found)
	golden.Says(t, err)
	_, err = cgroupLimits(sharedContainer, os.Getpid())
	require.ErrorContains(t, err, "stranger")
}

func TestTheClocksOfADaemonInAVirtualMachineAreNotOffered(t *testing.T) {
	if err := vdso.Available(); err != nil {
		t.Skip(err)
	}
	sys := clustertest.System(t) // before the home changes, and Go's build cache with it
	t.Setenv("DOCKER_HOST", listen(t, home(t), "daemon", &sharedDaemon{}))
	lacks := New(Options{}).Offers(sys).Lacks(cluster.CanSetClocks)
	require.ErrorIs(t, lacks, errors.ErrUnsupported)
	golden.Says(t, lacks)
}

func TestCgroupsIdentifyContainer(t *testing.T) {
	id := strings.Repeat("0f", idBytes/2)
	for _, groups := range []string{
		"12:pids:/docker/" + id + "\n1:name=systemd:/docker/" + id + "\n0::/\n", // version 1, driver cgroupfs
		"4:memory:/system.slice/docker-" + id + ".scope\n",                      // version 1, driver systemd
		"0::/docker/" + id + "\n",
		"0::/system.slice/docker-" + id + ".scope\n",
		// As seen from a container with its own cgroup namespace.
		"0::/../docker-" + id + ".scope\n",
		"0::/user.slice/user-1000.slice/user@1000.service/user.slice/libpod-" + id + ".scope/container\n", // Podman
		// With systemd running inside the container.
		"0::/system.slice/docker-" + id + ".scope/init.scope\n",
	} {
		require.True(t, cgroupsMention(groups, id), groups)
		require.False(t, cgroupsMention(groups, strings.Repeat("f0", idBytes/2)), groups)
	}
	require.False(t, cgroupsMention("0::/user.slice/user-1000.slice/session-2.scope\n", id))
	require.False(t, cgroupsMention("0::/\n", ""))
	own, err := os.ReadFile(filepath.Join("/proc", "self", "cgroup"))
	if err == nil {
		require.False(t, cgroupsMention(string(own), id))
	}
}
