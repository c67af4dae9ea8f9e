//go:build linux && (amd64 || arm64) && !portable

package storetest_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
	"senkei/senkeitest/storetest"
)

func TestAScenarioFailsUntilItsBugIsFixed(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	t.Setenv("TMPDIR", t.TempDir()) // for the failed run
	f := &failureLog{TB: t}
	storetest.Replay(f, "testdata/unsynced.yaml")
	require.Contains(t, f.text, "the failure is not fixed")
	storetest.Replay(t, "testdata/unsynced.yaml", "defect=none")
}

func TestAnOutdatedScenarioConfirmsNoFix(t *testing.T) {
	testlevel.Slow(t, testlevel.Build)
	t.Setenv("TMPDIR", t.TempDir()) // for the failed run

	saved, err := os.ReadFile("testdata/unsynced.yaml")
	require.NoError(t, err)
	testdata, err := filepath.Abs("testdata")
	require.NoError(t, err)

	for _, missingLine := range []string{"version: fe179104\n", "rules_version: 2\n"} {
		text := strings.NewReplacer(missingLine, "", "system: ", "system: "+testdata+"/").Replace(string(saved))
		file := filepath.Join(t.TempDir(), "old.yaml")
		require.NoError(t, os.WriteFile(file, []byte(text), 0o644))

		broken := &failureLog{TB: t}
		storetest.Replay(broken, file)
		require.Contains(t, broken.text, "INVALID", missingLine)

		fixed := &failureLog{TB: t}
		storetest.Replay(fixed, file, "defect=none")
		require.Contains(t, fixed.text, "UNKNOWN: no fix is confirmed", missingLine)
		require.Contains(t, fixed.text, "--save", missingLine)
	}
}
