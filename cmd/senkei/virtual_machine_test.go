//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/internal/virtual/launch"
)

func TestARunOfAnotherArchitectureSaysSo(t *testing.T) {
	s := newSimulator(t)
	s.run(1, "run", goStore, "--runtime=sim", "--seed=1", "--time=10s", "--nemesis=kill", "--set=defect=forget")
	dir := harness.Dir(s.latest())
	record, err := launch.ReadRecord(dir)
	require.NoError(t, err)
	require.Equal(t, launch.ThisMachine(), record.Machine)

	record.Machine.Arch = map[string]string{"amd64": "arm64", "arm64": "amd64"}[record.Machine.Arch]
	record.Build = "another"
	require.NoError(t, harness.WriteJSON(dir.Simulation(), record))
	machines := fmt.Sprintf("the run was recorded on %v, and this machine is %v.", record.Machine, launch.ThisMachine())
	warning, cause := "may take another course here: "+machines, "The machine may be the cause: "+machines
	run := func(code int, command string, flags ...string) string {
		out := s.run(code, append([]string{command, string(dir)}, flags...)...)
		out = strings.Join(strings.Fields(out), " ")
		require.Contains(t, out, warning)
		require.NotContains(t, out, "has changed since")
		require.NotContains(t, out, "The store depends on something")
		return out
	}

	out := run(1, "replay")
	require.Contains(t, out, "The run repeated exactly")
	require.NotContains(t, out, cause)

	record.Digest = "another"
	require.NoError(t, harness.WriteJSON(dir.Simulation(), record))
	require.Contains(t, run(1, "replay"), cause)
	require.Contains(t, run(0, "why", "--budget=1h"), "took another course, but failed alike")
	run(1, "shrink", "--runs=1")

	run(1, "replay", "--seeds")
	require.Contains(t, run(0, "replay", "--seeds", "--set=defect=none"), "The failure may depend on the machine: "+machines)
}
