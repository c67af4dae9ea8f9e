//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/harness/cluster/docker"
)

const listStore = "testdata/liststore/"

// runListStore runs a description of liststore under the given schedule, and returns the output.
func runListStore(s simulator, code int, description, runtime, schedule string, flags ...string) string {
	s.Helper()
	if runtime == "docker" {
		if err := docker.Available(s.Context()); err != nil {
			s.Skipf("needs Docker: %v", err)
		}
	}
	path := filepath.Join(s.TempDir(), "faults.yaml")
	require.NoError(s, os.WriteFile(path, []byte(schedule), 0o644))
	return s.run(code, append([]string{"run", description, "--runtime", runtime, "--schedule", path, "--rate=100"}, flags...)...)
}

const cutOffSecondNode = "- {at: 500ms, for: 1s, fault: partition, targets: [n2]}"

func TestAPartitionCutsNodesThatListenOnTheirOwnEntries(t *testing.T) {
	for _, runtime := range []string{"local", "docker", "sim"} {
		t.Run(runtime, func(t *testing.T) {
			s := newSimulator(t)
			output := runListStore(s, 0, listStore+"liststore.yaml", runtime, cutOffSecondNode, "--time=3s")
			require.Contains(t, output, "1 partition")
			require.Contains(t, s.read(s.latest(), "history.jsonl"), `"error":"502 `, "n2 could not forward its requests")
		})
	}
}

func TestLocalNodesGetTheSameListOfPeersWithoutNetworkFaults(t *testing.T) {
	s := newSimulator(t)
	runListStore(s, 0, listStore+"liststore.yaml", "local", "- {at: 500ms, for: 200ms, fault: pause, targets: [n2]}", "--time=2s")

	lists := map[string]bool{}
	for _, n := range []string{"n1", "n2", "n3"} {
		lists[regexp.MustCompile(`peers: .*`).FindString(s.read(s.latest(), "nodes/"+n+".log"))] = true
	}
	require.Len(t, lists, 1)
	require.NotContains(t, lists, "")
}

func TestAStoreThatFailsOnlyWithDifferentListsOfPeersIsUnknown(t *testing.T) {
	const cutOffAtOnce = "- {at: 0s, for: 500ms, fault: partition, targets: [n2]}"
	const cutOffLate = "- {at: 2s, for: 500ms, fault: partition, targets: [n2]}"

	for name, schedule := range map[string]string{"before the faults": cutOffLate, "after a fault": cutOffAtOnce} {
		t.Run(name, func(t *testing.T) {
			s := newSimulator(t)
			output := runListStore(s, 2, listStore+"liststore.yaml", "local", schedule, "--time=3s", "--set=strict=1ms")
			require.Contains(t, output, "`--nemesis kill,pause`")

			code, stdout, _ := senkei("check", s.latest())
			require.Equal(t, 2, code)
			require.Contains(t, stdout, "passed with one list")
		})
	}

	t.Run("the advice settles it", func(t *testing.T) {
		newSimulator(t).run(0, "run", listStore+"liststore.yaml", "--runtime=local", "--rate=100", "--time=6s",
			"--set=strict=1ms", "--nemesis", "kill,pause")
	})
}

func TestABugStaysInvalidAmongNodesWithDifferentListsOfPeers(t *testing.T) {
	const cutOffLate = "- {at: 2s, for: 500ms, fault: partition, targets: [n2]}"

	for name, lossy := range map[string]string{"it shows with one list too": "1s", "it does not show in a control": "6s"} {
		t.Run(name, func(t *testing.T) {
			s := newSimulator(t)
			output := runListStore(s, 1, listStore+"liststore.yaml", "local", cutOffLate, "--time=7s", "--set=lossy="+lossy)
			require.NotContains(t, output, "confirm this with")
		})
	}
}

func TestAPartitionCutsNodesThatFindEachOtherAtLocalhost(t *testing.T) {
	s := newSimulator(t)
	for _, runtime := range []string{"local", "sim"} {
		flags := []string{"--time=3s"}
		if runtime == "local" {
			// On a busy machine, requests would time out on every link. Those that cross the partition need no timeout,
			// because its healing resets them.
			flags = append(flags, "--rate=20", "--set=timeout=30s", "--op-timeout=30s")
		}

		output := runListStore(s, 0, listStore+"localhost.yaml", runtime, cutOffSecondNode, flags...)
		require.Contains(t, output, "1 partition")

		// Only the requests that n2 forwards to n1 cross the partition.
		events := s.read(s.latest(), "history.jsonl")
		require.Regexp(t, `"node":"n2","error":"502 `, events)
		require.NotRegexp(t, `"node":"n3","error"`, events)
	}
	require.Contains(t, s.run(0, "replay", s.latest()), "The run repeated exactly")
}

func TestALocalPartitionIsNotConfirmedIfANodeHasToldItsRealAddress(t *testing.T) {
	// The step waits for the first requests that n2 forwards.
	const schedule = "- {after: [write, 500ms], for: 1s, fault: partition, targets: [n2]}"
	output := runListStore(newSimulator(t), 2, listStore+"liststore.yaml", "local", schedule, "--time=2s", "--set=gossip=true")
	require.Contains(t, output, "has told its peers")
}

// The node front1 panics if it starts without back1. It is due to start while back1 is down, and while it is cut off.
// The third time, back1 goes down during its start.
func TestANodeIsNotBlamedForStartingWithoutTheRoleThatItNeeds(t *testing.T) {
	s := newSimulator(t)
	runListStore(s, 0, listStore+"roles.yaml", "sim", `
- {at: 1s, for: 2s, fault: kill, targets: [back1]}
- {at: 2s, for: 100ms, fault: kill, targets: [front1]}
- {at: 6s, for: 2s, fault: partition, targets: [back1]}
- {at: 7s, for: 100ms, fault: kill, targets: [front1]}
- {at: 11s, for: 100ms, fault: kill, targets: [front1]}
- {at: 11500ms, for: 2s, fault: kill, targets: [back1]}`, "--time=25s", "--set=delay=1s")

	test, err := harness.Dir(s.latest()).ReadTest()
	require.NoError(t, err)
	var exits []int
	for _, held := range test.HeldStarts {
		exits = append(exits, held.Exits)
	}
	require.Equal(t, []int{0, 0, 1}, exits)
}

func TestAFailedStartNamesItsRemedy(t *testing.T) {
	for _, runtime := range []string{"local", "sim"} {
		s := newSimulator(t)
		fail := func(name, old, replacement string) string {
			folder, err := filepath.Abs(listStore)
			require.NoError(t, err)
			text := strings.NewReplacer("package: .", "package: "+folder, old, replacement).Replace(s.read(listStore, name))
			path := filepath.Join(t.TempDir(), name)
			require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
			return s.run(cli.ExitFailed, "run", path, "--runtime", runtime)
		}
		require.Contains(t, fail("roles.yaml", "after: [back]", ""), "after: [back]")
		require.Contains(t, fail("liststore.yaml", "{{.NumberOf .ID}}", "1"), "the address of n1")
	}
}
