package sweep

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnIncompleteSweepLeavesItsCorpusAlone(t *testing.T) {
	c := Config{Corpus: filepath.Join(t.TempDir(), "corpus")}
	totals := c.NewTotals(Range{First: 1, Last: 2})
	totals.Add(SeedResult{Seed: 1})

	growth, err := c.ExtendCorpus(totals)
	require.NoError(t, err)
	require.Nil(t, growth)
	require.NoDirExists(t, c.Corpus)
}

func TestASeedFromACorpusIsReplayedFromItsSavedPlan(t *testing.T) {
	var c Config
	require.Contains(t, c.replayInstructions(7, "kept"), "senkei replay 7")

	c.Corpus = "plans"
	require.Contains(t, c.replayInstructions(7, "kept"), "failure.json")
	require.Contains(t, c.replayInstructions(7, ""), "a larger --keep")
}
