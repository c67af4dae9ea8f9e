package campaignrunner

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/internal/campaign"
)

// newSession returns a session of a campaign with one shard, and a result of that shard with the given violations.
func newSession(t *testing.T, violations int) (Session, campaign.Result) {
	c, err := campaign.Read(strings.NewReader("name: nightly\nsimulations: [{profile: swarm, seeds: 1-10}]\n"))
	require.NoError(t, err)
	s, err := NewSession(c, "test", Dir(t.TempDir()), campaign.Share{Which: 1, Of: 1})
	require.NoError(t, err)
	require.Len(t, s.Shards, 1)

	r := campaign.NewResult(c, s.Version)
	r.Done = []campaign.Done{{Facts: campaign.Facts{Number: 1, Part: s.Shards[0].Part, Runs: 10, Failed: violations}}}
	return s, r
}

func TestAFinishedSessionSavesItsResult(t *testing.T) {
	s, shard := newSession(t, 0)
	c, err := s.Conclude(t.Context(), []campaign.Result{shard}, nil, nil)
	require.NoError(t, err)
	require.Equal(t, checker.Valid, c.Tally.Verdict().Status)
	require.FileExists(t, c.SavedAs)
}

func TestAnInterruptedSessionIsUnknownAndSavesNoResult(t *testing.T) {
	s, _ := newSession(t, 0)
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()

	c, err := s.Conclude(ctx, nil, ctx.Err(), nil)
	require.NoError(t, err)
	require.Equal(t, checker.Unknown, c.Tally.Verdict().Status)
	require.NoFileExists(t, filepath.Join(string(s.Dir), ResultFile))
}

func TestAViolationOutranksTheErrorThatEndedASession(t *testing.T) {
	s, shard := newSession(t, 1)
	failure := errors.New("a worker died")
	c, err := s.Conclude(t.Context(), nil, failure, nil)
	require.Nil(t, c)
	require.ErrorIs(t, err, failure)

	c, err = s.Conclude(t.Context(), []campaign.Result{shard}, failure, nil)
	require.NoError(t, err)
	require.Equal(t, checker.Invalid, c.Tally.Verdict().Status)
	require.Empty(t, c.SavedAs)
}

func TestACollectedShardCountsOnceAndIsNotRunAgain(t *testing.T) {
	s, shard := newSession(t, 0)
	collector, missing, err := s.Collect()
	require.NoError(t, err)
	require.Equal(t, campaign.Numbers{1}, missing)
	for _, want := range []bool{true, false} {
		isFirst, err := collector.Add(shard)
		require.NoError(t, err)
		require.Equal(t, want, isFirst)
	}

	collector, missing, err = s.Collect()
	require.NoError(t, err)
	require.Empty(t, missing)
	require.Len(t, collector.Results(), 1)
}

func TestACampaignWithAWrongNameIsRefusedBeforeItRuns(t *testing.T) {
	for want, s := range map[string]campaign.Simulation{
		"--profile":                 {Profile: "none such"},
		"--blind checks no rules":   {Profile: "swarm", Blind: true, Rules: "safety"},
		"simulations with a system": {Profile: "swarm", Disk: "journal"},
		"without a system":          {System: "node", Profile: "mixed", Blind: true},
	} {
		require.ErrorContains(t, checkNames(campaign.Campaign{Canary: &s}), want)
	}
	require.NoError(t, checkNames(campaign.Campaign{Simulations: []campaign.Simulation{{Profile: "swarm"}}}))
}
