package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/internal/base/textfmt"
	"senkei/internal/extras/sweep"
)

func TestTimeLeftFollowsThePace(t *testing.T) {
	require.Empty(t, textfmt.TimeLeftClause(textfmt.EstimateTimeLeft(time.Minute, 0, 100)))
	require.Equal(t, ", about 1h39m left", textfmt.TimeLeftClause(textfmt.EstimateTimeLeft(time.Minute, 1, 100)))
	require.Equal(t, ", about 3m00s left", textfmt.TimeLeftClause(textfmt.EstimateTimeLeft(time.Minute, 25, 100)))
	require.Empty(t, textfmt.TimeLeftClause(textfmt.EstimateTimeLeft(time.Minute, 100, 100)))
}

func TestASlowRateIsNeverZero(t *testing.T) {
	require.Empty(t, describeRate(0, time.Minute))
	require.Equal(t, ", 30.0 s a run", describeRate(2, time.Minute))
	require.Equal(t, ", 2 runs/s", describeRate(120, time.Minute))
}

func TestProgressDoesNotCountAStarvedSeedAsFailed(t *testing.T) {
	totals := &sweep.Totals{Began: time.Now().Add(-time.Hour), Planned: 100}
	totals.Add(sweep.SeedResult{Class: sweep.ClassStarved})
	require.Regexp(t, `1 of 100, 0 failed, about \w+ left`, sweepProgressText(totals, 0, false))
}
