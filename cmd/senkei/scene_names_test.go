package main

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/harness/cluster"
	"senkei/internal/run/systems"
	"senkei/nemesis"
)

// attackNames returns each name that Senkei can print for an attack on a store with the given kinds of fault.
func attackNames(t *testing.T, sys systems.System) []string {
	kinds := systems.FaultKinds(sys)
	names := map[string]bool{}

	// A sweep's reports name the scenes that its seeds draw.
	for seed := range uint64(300) {
		test := harness.Test{Seed: seed, Nodes: sys.Nodes(3), Time: harness.Duration(time.Minute), Profile: nemesis.MixedProfile}
		schedule, err := harness.Plan(test, kinds, nil)
		require.NoError(t, err)
		for _, step := range schedule {
			names[nemesis.SceneName(step.Scene)] = true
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
