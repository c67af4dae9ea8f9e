package main

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/harness/systems/node"
	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testprogram"
	"senkei/internal/hunt"
	"senkei/internal/run/runsetup"
	"senkei/internal/run/systems"
	"senkei/nemesis/scenes"
)

const quarryDescription = "../../internal/hunt/testdata/quarry/quarry.yaml"

// quarry builds the small store with switchable bugs, and returns the flags that name it.
func quarry(t *testing.T, bug string) []string {
	testlevel.Slow(t, testlevel.Build)
	dir := t.TempDir()
	testprogram.BuildIn(t, dir, "senkei/internal/hunt/testdata/quarry")
	return []string{
		"--system", quarryDescription, "--binary", "quarry=" + filepath.Join(dir, "quarry"), "--set", "bug=" + bug,
		"--runtime", "local", "--seed", "1", "--results", filepath.Join(dir, "store"),
	}
}

// The bug shows whichever node a fault hits. One that needs a fault on the leader would make the test depend on the
// machine's load, because quarry reports no leader, and the hunt guesses it from latencies.
func TestAHuntOnRealNodesReportsAViolation(t *testing.T) {
	junit := filepath.Join(t.TempDir(), "junit.xml")

	// The first run shows the bug, and goes on past the budget on a slow machine. A larger budget would be spent on
	// shrinking it.
	code, stdout, stderr := senkei(append(quarry(t, "follower-answers"), "hunt", "--budget=45s", "--json", "--junit", junit)...)
	require.Equal(t, cli.ExitInvalid, code, stderr)

	var outcome hunt.Outcome
	require.NoError(t, json.Unmarshal([]byte(stdout), &outcome))
	report, err := os.ReadFile(filepath.Join(string(outcome.Run), "bug-report.md"))
	require.NoError(t, err)
	require.Contains(t, string(report), "bug=follower-answers")
	xml, err := os.ReadFile(junit)
	require.NoError(t, err)
	require.Contains(t, string(xml), "<failure")
}

func TestARunNamesItsCrashPoint(t *testing.T) {
	if err := live.Offers(node.System{}, true)[cluster.CanCrashAtCalls]; err != nil {
		t.Skip(err)
	}
	flags := quarry(t, "")
	schedule := filepath.Join(t.TempDir(), "crash.yaml")
	step := "- {at: 500ms, for: 200ms, fault: crash, targets: [n2], when: after, call: rename, files: CURRENT, down: 100ms}"
	require.NoError(t, os.WriteFile(schedule, []byte(step), 0o644))
	code, stdout, stderr := senkei(append(flags, "run", "--schedule", schedule, "--time", "4s", "--rate", "50", "--verbose")...)
	require.Zero(t, code, stdout+stderr)
	require.Contains(t, stdout, "Not tested: ")
	applied, err := os.ReadFile(filepath.Join(flags[len(flags)-1], "latest", "schedule.yaml"))
	require.NoError(t, err)
	require.Contains(t, string(applied), "n2 crashed after renaming CURRENT.new and before syncing data")
}

func TestAHuntsBankIsDecidedAfterAnOutage(t *testing.T) {
	schedule := writeTempFile(t, `
- {at: 1s, for: 1.2s, fault: pause, targets: all}
- {at: 3s, for: 0.7s, fault: pause, targets: all}
- {at: 4.5s, for: 0.3s, fault: kill, targets: all}
`)
	opsPerKey := runsetup.DecidableOpsPerKey("bank", runsetup.DefaultOpsPerKey)
	code, stdout, stderr := senkei("run", "--runtime=sim", "--workload=bank", "--nodes=3", "--rate=400", "--time=7s",
		"--seed=1", "--ops-per-key", strconv.Itoa(opsPerKey), "--schedule", schedule, "--results", t.TempDir())
	require.Zero(t, code, stdout+stderr)
}

// attackNames returns each name that Senkei can print for an attack on a store with the given kinds of fault.
func attackNames(t *testing.T, sys systems.System) []string {
	kinds := systems.FaultKinds(sys)
	names := map[string]bool{}

	// A sweep's reports name the scenes that its seeds draw.
	for seed := range uint64(300) {
		test := harness.Test{Seed: seed, Nodes: sys.Nodes(3), Time: harness.Duration(time.Minute), Profile: scenes.MixedProfile}
		schedule, err := harness.Plan(test, kinds, nil)
		require.NoError(t, err)
		for _, step := range schedule {
			names[step.Scene] = true
		}
	}
	delete(names, "")

	// A hunt also names the description's own faults, and its crash points.
	for _, d := range slices.Concat(sys.Description.FaultDefinitions(), sys.Description.MaintenanceDefinitions()) {
		names[d.Name] = true
	}
	for _, call := range []cluster.DiskCall{cluster.CallSync, cluster.CallRename} {
		for _, side := range []string{"kill after", "power cut before"} {
			point := side + " " + string(call) + " of snap-*.db"
			names[point] = true
			names[point+", without a restart"] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

func TestEveryAttackNameWorksWithSkipProfileAndFaultsShow(t *testing.T) {
	const path = "testdata/named_attacks.yaml"
	sys, err := systems.Find(path)
	require.NoError(t, err)

	names := attackNames(t, sys)
	require.Subset(t, names, []string{"kill-all-twice", "stall and a kill", "compact and a kill", "evict during an absence"})
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			code, stdout, stderr := senkei("faults", "show", name, "--system", path)
			require.Zero(t, code, stderr)
			require.Contains(t, stdout, name)

			plan := []string{"run", "--dry-run", "--system", path, "--runtime=sim", "--seed=1"}
			code, _, stderr = senkei(append(plan, "--skip", name)...)
			require.Zero(t, code, stderr)

			// A runtime may lack a fault, but the name must be known.
			code, stdout, stderr = senkei(append(plan, "--profile", name)...)
			if code != 0 {
				require.Regexp(t, "is not possible here|none of the faults of profile", stderr)
				return
			}
			require.Contains(t, strings.Join(strings.Fields(stdout), " "), name)

			code, _, stderr = senkei(append(plan, "--profile", name, "--skip", name)...)
			require.Equal(t, cli.ExitUsage, code)
			require.Contains(t, stderr, "left out by --skip")
		})
	}
}
