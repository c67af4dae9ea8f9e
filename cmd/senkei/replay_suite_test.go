package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness/record"
	"senkei/harness/report/junit"
	"senkei/internal/replay/recording"
)

// saveScenario writes a scenario of the reference store's state machines, which passes in milliseconds. It claims to have
// failed in so many of ten tries.
func saveScenario(t *testing.T, path string, found int) {
	text := fmt.Sprintf(`%s
failure: "linearizability: stale read"
before: {tries: 10, found: %d}
version: v1
rules_version: %d
settings: {name: node-register, system: node, runtime: %s, workload: register, nodes: [n1], clients: 2, keys: 1,
  ops_per_key: 100, rate: 20, time: 2s, op_timeout: 1s}
`, recording.ScenarioMark, found, record.RulesVersion, record.MachineSim)
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
}

// junitStatuses returns the status of each case in a JUnit file, by name.
func junitStatuses(t *testing.T, path string) map[string]junit.Status {
	file, err := os.Open(path)
	require.NoError(t, err)
	defer file.Close()
	suite, err := junit.Read(file)
	require.NoError(t, err)

	statuses := map[string]junit.Status{}
	for _, c := range suite.Cases {
		statuses[c.Name] = c.Status
	}
	return statuses
}

func TestEachSavedScenarioIsATestCase(t *testing.T) {
	t.Chdir(t.TempDir())
	saveScenario(t, "saved/a.yaml", 10)
	saveScenario(t, "saved/b.yaml", 10)

	for _, operands := range [][]string{{"saved"}, {"saved/a.yaml", "saved/b.yaml"}} {
		out := requireExit(t, 0, append([]string{"replay", "--junit=junit.xml", "--seeds", "10"}, operands...)...)
		require.Contains(t, out, "VALID: 2 scenarios, none failed")
		require.Equal(t, map[string]junit.Status{"saved/a.yaml": junit.Passed, "saved/b.yaml": junit.Passed}, junitStatuses(t, "junit.xml"))
	}

	requireExit(t, 0, "replay", "saved/a.yaml", "--junit=junit.xml", "--seeds=10")
	require.Equal(t, map[string]junit.Status{"saved/a.yaml": junit.Passed}, junitStatuses(t, "junit.xml"))
}

func TestABrokenOrUndecidedScenarioIsNoPassAndHidesNoOther(t *testing.T) {
	t.Chdir(t.TempDir())
	saveScenario(t, "saved/fixed.yaml", 10)
	saveScenario(t, "saved/rare.yaml", 1) // ten passes may be luck
	require.NoError(t, os.WriteFile("saved/broken.yaml", []byte("failure: ["), 0o644))

	out := requireExit(t, cli.ExitUnknown, "replay", "saved", "--seeds=10", "--junit=junit.xml", "--json")
	want := map[string]junit.Status{"saved/broken.yaml": junit.Errored, "saved/fixed.yaml": junit.Passed, "saved/rare.yaml": junit.Errored}
	require.Equal(t, want, junitStatuses(t, "junit.xml"))

	var printed struct {
		Verdict   string
		Scenarios []struct{ Verdict string }
	}
	require.NoError(t, json.Unmarshal([]byte(out), &printed))
	require.Equal(t, "{unknown [{unknown} {valid} {unknown}]}", fmt.Sprint(printed))
}

func TestAFolderWithoutScenariosIsNoPass(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.Mkdir("saved", 0o755))
	requireExit(t, cli.ExitUsage, "replay", "saved", "--junit=junit.xml")
	require.Equal(t, map[string]junit.Status{"replay": junit.Errored}, junitStatuses(t, "junit.xml"))
}

func TestASavedScenarioHasNoCredentialOfTheCommandLine(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("kv.yaml", []byte("system: kv\nlike: etcd\nvars: {password: \"\"}\n"), 0o644))
	saveScenario(t, "old.yaml", 10)
	text, err := os.ReadFile("old.yaml")
	require.NoError(t, err)
	onRealNodes := strings.Replace(string(text), "node-register, system: node, runtime: sim", "kv-register, system: kv.yaml, runtime: local", 1)
	require.NoError(t, os.WriteFile("old.yaml", []byte(onRealNodes), 0o644))

	out := requireExit(t, 0, "replay", "old.yaml", "--save=new.yaml", "--set=password=opensesame")
	require.Contains(t, out, "--set of password")
	text, err = os.ReadFile("new.yaml")
	require.NoError(t, err)
	require.Contains(t, string(text), "password=env:")
	require.NotContains(t, string(text), "opensesame")
}
