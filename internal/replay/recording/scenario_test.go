package recording

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/run/runsetup"
)

const savedScenario = "../../../senkeitest/storetest/testdata/unsynced.yaml"

func TestAScenarioIsWrittenAsItWasRead(t *testing.T) {
	want, err := os.ReadFile(savedScenario)
	require.NoError(t, err)
	s, err := readScenario(savedScenario)
	require.NoError(t, err)
	require.FileExists(t, s.Test.System)
	var got strings.Builder
	require.NoError(t, s.Write(&got, filepath.Dir(savedScenario)))
	require.Equal(t, string(want), got.String())

	windows, err := parseScenario(strings.NewReader("\ufeff" + strings.ReplaceAll(string(want), "\n", "\r\n")))
	require.NoError(t, err)
	require.Equal(t, s.Faults, windows.Faults)
	_, err = parseScenario(strings.NewReader(strings.Replace(string(want), "- {after: [2s,", "  # why\n  - { after: ['2s',", 1)))
	require.NoError(t, err, "a new layout is no edit")
}

func TestAMistakeInAScenarioIsNamed(t *testing.T) {
	text, err := os.ReadFile(savedScenario)
	require.NoError(t, err)
	for says, edit := range map[string][2]string{
		"before.found": {"found: 10", "found: 11"},
		`"klients"`:    {"clients:", "klients:"},
		"--clients":    {"clients: 10", "clients: 0"},
		"no step 2":    {"steps: [1]", "steps: [2]"},
		"line 37":      {"targets: all", "targets: [n7]"},
		"were edited":  {"power: true", "power: false"},
		"no longer":    {"rate: 20", "rate: 1"},
		"plain name":   {"name: gostore", "name: ../gostore"},
	} {
		_, err := parseScenario(strings.NewReader(strings.Replace(string(text), edit[0], edit[1], 1)))
		require.ErrorContains(t, err, says)
	}
}

func TestOnlyAScenarioOfTheSameFailureMayBeReplaced(t *testing.T) {
	open := func() *Recording {
		r, err := Open(savedScenario, runsetup.Options{})
		require.NoError(t, err)
		return r
	}
	require.NoError(t, open().MayReplace(savedScenario))
	require.NoError(t, open().MayReplace(filepath.Join(t.TempDir(), "new.yaml")))
	require.ErrorContains(t, open().MayReplace("scenario_test.go"), "no scenario")

	r := open()
	r.Scenario.Failure = "linearizability: stale read"
	require.ErrorContains(t, r.MayReplace(savedScenario), "another failure")

	r = open()
	r.Setup.System = "etcd"
	require.ErrorContains(t, r.MayReplace(savedScenario), "another store")
}
