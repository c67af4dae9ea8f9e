package verdicttext

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/internal/run/tally"
)

func TestAVerdictOnManyRunsGivesEachWarningOnce(t *testing.T) {
	var all tally.Tally
	all.Add("", tally.Inconclusive, "Only 3 of 90 writes succeeded.")
	all.Add("", tally.Passed, "Warning: n2 may be stuck.", "The disk was slow.")

	v := New(checker.Unknown, "UNKNOWN", "the runs starved: only 5 of 80 writes succeeded")
	v.Warn("n1 may be stuck.")
	v.Warn("Warning: n1 may be stuck.")
	v.AddWarnings(&all)
	for _, words := range []string{"writes succeeded", "may be stuck", "disk was slow"} {
		require.Equal(t, 1, strings.Count(v.String(), words), v.String())
	}
}

func TestAVerboseVerdictDoesNotSuggestVerbose(t *testing.T) {
	v := New(checker.Invalid, "INVALID", "2 runs failed")
	v.AddExamples(ExampleRun{Title: "first"}, ExampleRun{Title: "second"})
	require.Contains(t, v.String(), "second")
	require.NotContains(t, v.String(), "--verbose")
}
