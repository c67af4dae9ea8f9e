//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

const memberStore = "testdata/memberstore/memberstore.yaml"

// removeAndKill removes n2, and restarts n3 meanwhile. Both must be unsealed again.
const removeAndKill = `
- {at: 300ms, for: 1s, fault: member, targets: [n2]}
- {at: 500ms, for: 200ms, fault: kill, targets: [n3]}`

func TestADescribedStoreIsInitializedAndChangesItsMembers(t *testing.T) {
	for runtime, join := range map[string]string{"local": "add-then-start", "docker": "start-then-add", "sim": "start-then-add"} {
		t.Run(runtime, func(t *testing.T) {
			s := newSimulator(t)
			output := runListStore(s, 0, memberStore, runtime, removeAndKill, "--time=3s", "--set=join="+join)
			require.Contains(t, output, "2 membership changes")

			logs, err := filepath.Glob(filepath.Join(s.latest(), "nodes", "n2*.log"))
			require.NoError(t, err)
			require.Regexp(t, `(?s)server 1 starts.*server 2 starts among n1,n2,n3`, s.read(logs[0], ""))

			logs, err = filepath.Glob(filepath.Join(s.latest(), "nodes", "n1*.log"))
			require.NoError(t, err)
			require.Contains(t, s.read(logs[0], ""), "issued $TOKEN")
			requireNoFileHolds(t, s.latest(), "root-5be2a941", "unseal-8d1f0c77")
		})
	}
}

func requireNoFileHolds(t *testing.T, dir string, secrets ...string) {
	require.NoError(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		text, err := os.ReadFile(path)
		for _, secret := range secrets {
			require.NotContains(t, string(text), secret, path)
		}
		return err
	}))
}

func TestANodeJoinsWithAnEmptyDiskThatCanLosePower(t *testing.T) {
	s := newSimulator(t)
	schedule := removeAndKill + "\n- {at: 3s, for: 200ms, fault: power, targets: [n2]}"
	require.Contains(t, runListStore(s, 0, memberStore, "sim", schedule, "--time=5s"), "1 power")
	require.Contains(t, s.run(0, "replay", s.latest()), "The run repeated exactly")
}

func TestARemovalThatArrivesLateIsNotBlamedOnTheStore(t *testing.T) {
	s := newSimulator(t)
	output := runListStore(s, 2, memberStore, "sim", removeAndKill, "--time=8s", "--set=repeat=4s")
	require.Contains(t, output, "took effect after the addition")

	// The same unanswered request is harmless if it arrives before the addition.
	runListStore(s, 0, memberStore, "sim", removeAndKill, "--time=8s", "--set=repeat=100ms")
}

func TestEtcdChangesItsMembersAndItsLeader(t *testing.T) {
	s := newSimulator(t)
	etcd, err := exec.LookPath("etcd")
	if err != nil {
		t.Skip(err)
	}

	const schedule = `
- {at: 500ms, fault: transfer, to: n1}
- {at: 1s, for: 1s, fault: member, targets: [n2]}`
	output := runListStore(s, 0, "etcd", "local", schedule, "--time=3s", "--binary=etcd="+etcd)
	require.Contains(t, output, "2 membership changes")
}
