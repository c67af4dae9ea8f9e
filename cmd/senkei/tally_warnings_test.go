package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/internal/check/tally"
)

func TestAVerdictOnManyRunsGivesEachWarningOnce(t *testing.T) {
	var all tally.Tally
	all.Add("", tally.Starved, "Only 3 of 90 writes succeeded.")
	all.Add("", tally.Passed, "Warning: n2 may be stuck.", "The disk was slow.")

	v := newVerdictText(checker.Unknown, "UNKNOWN", "the runs starved: only 5 of 80 writes succeeded")
	v.warn("n1 may be stuck.")
	v.warn("Warning: n1 may be stuck.")
	v.addWarnings(&all)
	for _, words := range []string{"writes succeeded", "may be stuck", "disk was slow"} {
		require.Equal(t, 1, strings.Count(v.String(), words), v.String())
	}
}
