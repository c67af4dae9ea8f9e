//go:build linux && (amd64 || arm64) && !portable

package storetest_test

import (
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
