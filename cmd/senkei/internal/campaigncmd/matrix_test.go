package campaigncmd

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/campaign/matrix"
)

func TestAMatrixIsValidOnlyIfItsOfferedRunsWereCarriedOut(t *testing.T) {
	valid, absent := matrix.Outcome{Status: matrix.Valid}, matrix.Outcome{Status: matrix.NotOffered}
	unknown, violation := matrix.Outcome{Status: matrix.Unknown}, matrix.Outcome{Status: matrix.Violation}
	failed, full := matrix.Outcome{Status: matrix.Failed}, matrix.Outcome{Status: matrix.Failed, DiskFull: true}
	for _, c := range []struct {
		all     []matrix.Outcome
		status  checker.Status
		failure error
	}{
		{[]matrix.Outcome{valid, absent}, checker.Valid, nil},
		{[]matrix.Outcome{valid, unknown}, checker.Unknown, nil},
		{[]matrix.Outcome{unknown, violation}, checker.Invalid, nil},
		{[]matrix.Outcome{absent}, checker.Unknown, cli.ExitStatus(cli.ExitUsage)},
		{[]matrix.Outcome{valid, failed}, checker.Unknown, cli.ExitStatus(cli.ExitFailed)},
		{[]matrix.Outcome{violation, full}, checker.Invalid, cli.ExitStatus(cli.ExitDiskFull)},
	} {
		whole, err := matrix.Conclude(t.Context(), c.all, nil)
		require.NoError(t, err)
		require.Equal(t, c.status, whole.Verdict().Status, c.all)
		require.Equal(t, c.failure, matrixFailure(c.all, whole), c.all)
	}
}
