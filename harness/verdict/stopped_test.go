package verdict

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record"
)

func TestAReportShowsNoStoppedCheckAsValid(t *testing.T) {
	parts := []checker.Verdict{
		{Property: "diverged", Status: checker.Invalid},
		{Property: "finished", Status: checker.Valid, Kind: checker.Measurement},
		{Property: "stopped", Status: checker.Valid},
	}
	for i, part := range parts {
		parts[i] = dropWarning(part)
	}

	r := record.Result{Checks: checker.Merge("run", parts...)}
	shown := withoutStoppedChecks(r.Checks)
	require.Equal(t, parts[:2], shown.Parts)
	require.Equal(t, parts, r.Checks.Parts, "result.json keeps all")
}
