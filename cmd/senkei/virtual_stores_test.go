//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/harness/record/rundir"
	"senkei/internal/gosim/launch"
)

// writeAssertingStore writes gostore with a stand-in for a version of the Antithesis SDK, which reports one failure.
func writeAssertingStore(s simulator, version string) (description string) {
	const sdk = "github.com/antithesishq/antithesis-sdk-go"
	const failure = `{"antithesis_assert":{"assert_type":"always","hit":true,"condition":false,"message":"boom"}}`
	dir := s.TempDir()
	require.NoError(s, os.CopyFS(dir, os.DirFS(filepath.Dir(goStore))))
	tagged := strings.Replace(s.read(".", goStore), "package: .", "package: .\n    tags: [enable_antithesis_sdk]", 1)
	require.NoError(s, os.CopyFS(dir, fstest.MapFS{
		"tagged.yaml": {Data: []byte(tagged)},
		"go.mod":      {Data: []byte("module store\ngo 1.26\nrequire " + sdk + " " + version + "\nreplace " + sdk + " => ./sdk\n")},
		"import.go":   {Data: []byte(`package main; import _ "` + sdk + `"`)},
		"sdk/go.mod":  {Data: []byte("module " + sdk + "\n")},
		"sdk/sdk.go": {Data: []byte(`package sdk; import "os"
			func init() { os.WriteFile(os.Getenv("ANTITHESIS_SDK_LOCAL_OUTPUT"), []byte(` + "`" + failure + "\n`), 0644) }")},
	}))
	return filepath.Join(dir, "tagged.yaml")
}

func TestTheSDKsTagTurnsOnAssertionsInASimulation(t *testing.T) {
	s := newSimulator(t)
	run := func(code int, description, faults string) string {
		schedule := filepath.Join(t.TempDir(), "faults.yaml")
		require.NoError(t, os.WriteFile(schedule, []byte(faults), 0o644))
		return s.run(code, "run", description, "--runtime=sim", "--time=10s", "--schedule", schedule)
	}
	const pause = "- {at: 1s, for: 1s, fault: pause, targets: all}"
	store := writeAssertingStore(s, "v0.5.0")
	require.Contains(t, run(1, store, "- {at: 1s, for: 1s, fault: power, targets: all}"), `"boom"`)
	require.NotContains(t, s.read(s.latest(), "power-cuts.jsonl"), "assertions")
	const fullDisk = "- {at: 1s, for: 1ms, fault: disk, trouble: full, targets: all}" // too short to prove anything
	require.NotContains(t, run(2, store, fullDisk), "boom")
	run(0, writeAssertingStore(s, "v0.4.3"), pause) // this version would need cgo
}

// longSeed sweeps one seed that draws long values.
var longSeed = []string{"sim", goStore, "--seeds=4", "--time=6s", "--rate=20"}

const longValuesLeftOut = "Long values were not tested"

func TestAFailureWithLongValuesCounts(t *testing.T) {
	s := newSimulator(t)
	for defect, signature := range map[string]string{
		"forget-long": "durability: missing writes",
		"cut-long":    "a value that nobody wrote",
		"panic-long":  "node: panic",
	} {
		out := s.run(1, append(longSeed, "--set=defect="+defect)...)
		require.Contains(t, out, signature, defect)
		require.NotContains(t, out, longValuesLeftOut, defect)
		require.Contains(t, s.run(1, "replay", s.latest()), "The run repeated exactly", defect)
	}
}

func TestALongValueThatComesBackUnreadableIsNoPass(t *testing.T) {
	out := newSimulator(t).run(2, append(longSeed, "--set=defect=tear-long")...)
	require.Contains(t, out, "no readable value")
	require.Contains(t, out, "`as: text-or-any`")
	require.NotContains(t, out, longValuesLeftOut)
}

func TestTheProbeOfLongValuesKillsNoNodeUnasked(t *testing.T) {
	s := newSimulator(t)
	s.run(0, append(longSeed, "--set=defect=forget-long", "--skip=kill,terminate,power")...)
}

func TestValuesThatDoNotFitAreAWarning(t *testing.T) {
	s := newSimulator(t)
	require.NotContains(t, s.run(0, longSeed...), longValuesLeftOut)

	for _, defect := range []string{"refuse-long", "numbers-only"} {
		folder := t.TempDir()
		out := s.run(0, append(longSeed, "--set=defect="+defect, "--json", "--junit", filepath.Join(folder, "junit.xml"))...)
		require.Regexp(t, `(?s)"warnings": .*"Warning: `+longValuesLeftOut+`.*\nWarning: `+longValuesLeftOut, out, defect)
		require.Contains(t, s.read(folder, "junit.xml"), longValuesLeftOut, defect)
	}
}

func TestARunOfAnotherArchitectureSaysSo(t *testing.T) {
	s := newSimulator(t)
	s.run(1, "run", goStore, "--runtime=sim", "--seed=1", "--time=10s", "--nemesis=kill", "--set=defect=forget")
	dir := harness.Dir(s.latest())
	record, err := launch.ReadRecord(dir)
	require.NoError(t, err)
	require.Equal(t, launch.ThisMachine(), record.Machine)

	record.Machine.Arch = map[string]string{"amd64": "arm64", "arm64": "amd64"}[record.Machine.Arch]
	record.Build = "another"
	require.NoError(t, rundir.WriteJSON(dir.Simulation(), record))
	machines := fmt.Sprintf("the run was recorded on %v, and this machine is %v.", record.Machine, launch.ThisMachine())
	warning, cause := "may run differently here: "+machines, "The machine may be the cause: "+machines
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
	require.NoError(t, rundir.WriteJSON(dir.Simulation(), record))
	require.Contains(t, run(1, "replay"), cause)
	require.Contains(t, run(0, "why", "--budget=1h"), "ran differently, but failed in the same way")
	run(1, "shrink", "--runs=1")

	run(1, "replay", "--seeds")
	require.Contains(t, run(0, "replay", "--seeds", "--set=defect=none"), "The failure may depend on the machine: "+machines)
}
