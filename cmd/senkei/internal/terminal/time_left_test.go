package terminal

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/internal/base/textfmt"
)

func TestTimeLeftFollowsThePace(t *testing.T) {
	require.Empty(t, textfmt.TimeLeftClause(textfmt.EstimateTimeLeft(time.Minute, 0, 100)))
	require.Equal(t, ", about 1h39m left", textfmt.TimeLeftClause(textfmt.EstimateTimeLeft(time.Minute, 1, 100)))
	require.Equal(t, ", about 3m00s left", textfmt.TimeLeftClause(textfmt.EstimateTimeLeft(time.Minute, 25, 100)))
	require.Empty(t, textfmt.TimeLeftClause(textfmt.EstimateTimeLeft(time.Minute, 100, 100)))
}

func TestASlowRateIsNeverZero(t *testing.T) {
	require.Empty(t, DescribeRate(0, time.Minute))
	require.Equal(t, ", 30.0 s a run", DescribeRate(2, time.Minute))
	require.Equal(t, ", 2 runs/s", DescribeRate(120, time.Minute))
}
