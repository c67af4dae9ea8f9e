package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/record/signature"
)

func TestThePatternsOfFixedBugsCompile(t *testing.T) {
	for _, bug := range fixedBugs {
		for _, pattern := range append([]string{bug.signature, bug.unless}, bug.evidence...) {
			_, err := regexp.Compile(pattern)
			require.NoError(t, err, bug.number)
		}
	}
}

func TestABugNeedsItsSignatureAndItsEvidence(t *testing.T) {
	bug := fixedBug{signature: "stale read", evidence: []string{"pause", "retry"}, unless: "power"}
	stale := signature.Failures{{Signature: signature.Signature{Symptom: signature.StaleRead}}}
	require.True(t, bug.explains(stale, []byte("retry pause")))
	require.False(t, bug.explains(stale, []byte("pause")))
	require.False(t, bug.explains(stale, []byte("retry pause power")))
	require.False(t, bug.explains(nil, []byte("retry pause")))
	require.False(t, fixedBug{}.explains(stale, nil))
}

func TestASearchGoesPastOtherFailuresAndIsSaved(t *testing.T) {
	b := bugBench{dir: t.TempDir(), budget: time.Hour}
	s := &bugSearch{
		Found: map[string]*sighting{}, Failures: map[string]*sighting{},
		project: badgerProject, dir: filepath.Join(b.dir, "Badger-4.1.0"),
	}
	var lines strings.Builder
	for i, fault := range []signature.Fault{signature.Kill, signature.Kill, signature.PowerCut} {
		dir := filepath.Join(s.dir, fmt.Sprint(i+1))
		require.NoError(t, os.CopyFS(dir, fstest.MapFS{"schedule.yaml": {}}))
		fmt.Fprintf(&lines, `{"seed": %d, "class": "durability", "dir": %q,
			"failures": [{"signature": {"symptom": "missing writes", "fault": %q}}]}`, i+1, dir, fault)
	}
	require.NoError(t, s.follow(strings.NewReader(lines.String()), os.Getpid(), func() bool { return len(s.Found) > 0 }))
	require.NoDirExists(t, filepath.Join(s.dir, "2"))

	bugs, err := selectBugs([]string{"badger"})
	require.NoError(t, err)
	outcome, err := b.search(t.Context(), bugs[0], "4.1.0", 1)
	require.NoError(t, err)
	require.EqualValues(t, 3, outcome.Found.Seed)
	require.DirExists(t, outcome.Found.Dir)
}

func TestABugScoresOnlyIfItsFixedVersionIsClean(t *testing.T) {
	found := bugOutcome{Version: "1", Found: &sighting{CPU: time.Second}}
	missed := bugOutcome{Version: "2", Searched: time.Minute}
	result := bugsResult{{"a", found, missed}, {"b", found, found}, {"c", missed, bugOutcome{Version: "3"}}}

	var table strings.Builder
	result.print(&table)
	require.Equal(t, `| bug | affected version | fixed version |
|---|---|---|
| a | 1: found after 1 s | 2: not in 60 s |
| b | 1: found after 1 s | 1: found after 1 s |
| c | 2: not in 60 s | 3: not tried |
| **found in the affected version only** | **1 of 3** | |
`, table.String())
}

func TestASearchThatFoundNothingMakesTheMeanALowerBound(t *testing.T) {
	foundAfter := func(d time.Duration) bugOutcome { return bugOutcome{Found: &sighting{CPU: d}, Searched: time.Hour} }
	result := rangesResult{FirstSeeds: []uint{1001, 2001}, Rows: []rangesRow{
		{"a", []bugOutcome{foundAfter(2 * time.Second), foundAfter(8 * time.Second)}},
		{"b", []bugOutcome{foundAfter(16 * time.Second), {Searched: 256 * time.Second}}},
	}}

	var table strings.Builder
	result.print(&table)
	require.Equal(t, `| bug | from seed 1001 | from seed 2001 | geometric mean |
|---|---|---|---|
| a | 2 s | 8 s | 4 s |
| b | 16 s | over 256 s | over 64 s |
| **all** | | | **over 16 s** |
`, table.String())
}
