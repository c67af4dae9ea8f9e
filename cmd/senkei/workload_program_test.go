//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness"
)

const (
	programAlone  = "testdata/workload/alone.yaml"
	programBeside = "testdata/workload/beside.yaml"
)

func TestAWorkloadProgramDecidesTheVerdict(t *testing.T) {
	const (
		kill  = "- {at: 1s, for: 100ms, fault: kill, targets: all}"
		power = "- {at: 1s, for: 100ms, fault: power, targets: all}" // gostore does not sync
	)
	for _, c := range []struct {
		name, description, runtime, mode, faults string

		code int
		says string
	}{
		{"alone", programAlone, "sim", "good", kill, 0, "VALID: 3 assertions of the workload program held"},
		{"alone on real nodes", programAlone, "local", "good", kill, 0, "No history was checked"},
		{"beside clients", programBeside, "sim", "good", kill, 0, "linearizable, and 3 assertions"},
		{"failed assertion", programAlone, "sim", "crash", power, 1, "Signature: workload: failed assertion: a write is kept"},
		{"client program", programBeside, "sim", "good", "- {at: 1s, fault: ask-client}", 1, "of a client program failed"},
		{"crash", programBeside, "sim", "crash", kill, 2, "exit status 2, and said: panic: oops"},
		{"crash on real nodes", programAlone, "local", "crash", kill, 2, "exit status 2, and said: panic: oops"},
		{"hang", programAlone, "sim", "hang", kill, 2, "did not exit within 1m30s"},
		{"no check", programBeside, "sim", "mute", kill, 2, "reported no check"},
		{"early exit beside clients", programBeside, "sim", "brief", kill, 0, "checked nothing after"},
		{"early exit alone", programAlone, "sim", "brief", kill, 2, "before the workload program exited"},
		{"blind expectation", programAlone, "sim", "good", "- {at: 1s, for: 1s, expect: {available: true}}", 254, "only Senkei's clients"},
	} {
		t.Run(c.name, func(t *testing.T) {
			out := newSimulator(t).run(c.code, "run", c.description, "--runtime", c.runtime, "--set=mode="+c.mode,
				"--seed=1", "--time=3s", "--schedule", writeTempFile(t, c.faults))

			require.Contains(t, out, c.says)
			if c.description == programAlone {
				require.NotContains(t, out, "linearizable")
				require.NotContains(t, out, "no operations")
			}
		})
	}
}

func TestAWorkloadProgramsFailureRepeatsAndShrinks(t *testing.T) {
	s := newSimulator(t)
	s.run(1, "run", programAlone, "--runtime=sim", "--seed=77", "--time=5s", "--schedule", writeTempFile(t, `
- {at: 1s, for: 100ms, fault: pause, targets: all}
- {at: 3s, for: 100ms, fault: power, targets: all}
- {at: 4s, for: 100ms, fault: kill, targets: all}`))
	found := s.latest()

	result, err := harness.Dir(found).ReadResult()
	require.NoError(t, err)
	require.Len(t, result.Failures, 1, "only the first assertion counts")

	require.Contains(t, s.run(1, "replay", found), "The run repeated exactly")
	require.Contains(t, s.run(1, "shrink", found), "Shrunk to 1 fault")

	// A scenario plays other seeds, but the program keeps its own.
	scenario := filepath.Join(t.TempDir(), "scenario.yaml")
	s.run(1, "replay", found, "--seeds=3", "--save", scenario)
	s.run(1, "replay", scenario)
	require.Contains(t, s.read(s.latest(), "workload.log"), "seed 77\n")
}
