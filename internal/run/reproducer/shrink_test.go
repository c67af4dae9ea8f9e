package reproducer

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
	"senkei/harness/simulation"
	"senkei/internal/run/recording"
)

func TestShrinkingStartsNoRunThatItCannotConfirm(t *testing.T) {
	dir := t.TempDir()
	result := harness.Result{Verdict: "invalid", Checks: checker.Verdict{Property: "durability", Status: checker.Invalid}}
	require.NoError(t, harness.WriteJSON(filepath.Join(dir, "result.json"), result))
	r := Replayer{original: &recording.Run{Dir: harness.Dir(dir)}, options: Options{Progress: func(string) {}}}
	r.Recorded.Test.Time = harness.Duration(20 * time.Second)
	r.Recorded.Violation.At = 20 * time.Second
	r.Recorded.Operations = []simulation.Operation{{Client: 0}, {Client: 1}}
	s, err := r.Shrink(t.Context(), 45*time.Second, 0)
	require.NoError(t, err)
	require.Zero(t, s.Runs)
	require.Contains(t, s.ExplainNone(), "The time is too short")
}
