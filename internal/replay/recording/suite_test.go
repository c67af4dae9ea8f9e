package recording

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func writeFiles(t *testing.T, files map[string]string) {
	t.Chdir(t.TempDir())
	for path, text := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	}
}

func TestAYAMLFileIsAScenarioUnlessItIsPlainlySomethingElse(t *testing.T) {
	writeFiles(t, map[string]string{
		"a.yaml":            ScenarioMark + "\nfailure: x\n",
		"deep/b.yml":        "failure: x\n",
		"empty.yaml":        "",
		"merged.yaml":       "<<<<<<< HEAD\nfailure: [\n",
		"strange.yaml":      "what: ever\n",
		"kill.yaml":         "- {at: 1s, fault: kill}\n",
		"saved.json":        "{}",
		"store.yaml":        "system: kv\n",
		"run/test.json":     "{}",
		"run/scenario.yaml": ScenarioMark,
		".github/ci.yml":    "on: push\n",
		"README.md":         "",
	})

	suite, err := FindSuite([]string{".", "./a.yaml"})
	require.NoError(t, err)
	require.Equal(t, []string{"a.yaml", filepath.FromSlash("deep/b.yml"), "empty.yaml", "merged.yaml", "strange.yaml"}, suite.Files)
	require.Equal(t, []string{"kill.yaml", "run", "saved.json", "store.yaml"}, suite.Ignored)
}

func TestEachOperandOfASuiteMustGiveAScenario(t *testing.T) {
	writeFiles(t, map[string]string{"a.yaml": "", "none/store.yaml": "system: kv\n", "run/test.json": "{}"})
	for _, operand := range []string{"none", "run", "run/test.json", "missing.yaml"} {
		_, err := FindSuite([]string{"a.yaml", operand})
		require.ErrorContains(t, err, filepath.Clean(operand))
	}
}

func TestOnlyAFolderThatIsNoRunIsASuite(t *testing.T) {
	writeFiles(t, map[string]string{"saved/a.yaml": "", "damaged/history.jsonl": "", "plan/failure.json": "", "7/a.yaml": ""})
	require.True(t, IsSuite([]string{"saved"}))
	for _, operand := range []string{"saved/a.yaml", "damaged", "plan", "7", "missing"} {
		require.False(t, IsSuite([]string{operand}), operand)
	}
}
