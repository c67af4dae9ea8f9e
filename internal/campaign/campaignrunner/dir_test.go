package campaignrunner

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/campaign"
)

func TestACampaignSparesTheUsersFilesInItsFolder(t *testing.T) {
	const text = "# Every night.\nname: nightly\nsimulations: [{profile: swarm, seeds: 1-10}]\n"
	c, err := campaign.Read(strings.NewReader(text))
	require.NoError(t, err)
	dir := t.TempDir()
	original := filepath.Join(dir, "campaign.yaml")
	require.NoError(t, os.WriteFile(original, []byte(text), 0o644))

	require.NoError(t, Dir(dir).Create(c))
	kept, err := os.ReadFile(original)
	require.NoError(t, err)
	require.Equal(t, text, string(kept))

	require.NoError(t, os.WriteFile(filepath.Join(dir, ResultFile), []byte(`{"mine": true}`), 0o644))
	require.ErrorContains(t, Dir(dir).Create(c), "not written by Senkei")
}
