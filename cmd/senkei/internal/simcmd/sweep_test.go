package simcmd

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/internal/sweep"
)

func TestProgressDoesNotCountAStarvedSeedAsFailed(t *testing.T) {
	totals := &sweep.Totals{Began: time.Now().Add(-time.Hour), Planned: 100}
	totals.Add(sweep.SeedResult{Class: sweep.ClassInconclusive})
	require.Regexp(t, `1 of 100, 0 failed, about \w+ left`, sweepProgressText(totals, 0, false))
}
