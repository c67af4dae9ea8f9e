//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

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
