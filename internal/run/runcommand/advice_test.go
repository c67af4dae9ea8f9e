package runcommand

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness"
)

func TestThinEvidenceIsBlamedOnErrorsBeforeTheLoad(t *testing.T) {
	r := harness.Result{Checks: checker.Verdict{Kind: checker.InsufficientCoverage}}
	r.Counts.OK = 2
	require.Regexp(t, "^Run longer", RunRemedy(r))

	r.Counts.Unknown = 182
	require.Regexp(t, "^Look up the errors", RunRemedy(r))
}
