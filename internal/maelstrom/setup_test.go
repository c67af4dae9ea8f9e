package maelstrom

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/isolation"
)

func TestEllesReadCommittedIsAdyas(t *testing.T) {
	level, err := StrongestLevel([]string{"read-uncommitted", "read-committed"})
	require.NoError(t, err)
	require.Equal(t, isolation.PL2, level)
	_, err = StrongestLevel([]string{"serializable", "strong-snapshot-isolation"})
	require.Error(t, err)
}

func TestASingleNodeGetsNoPartitions(t *testing.T) {
	kept, dropped, err := FitFaults([]string{"partition", "kill"}, 1)
	require.NoError(t, err)
	require.Equal(t, []string{"kill"}, kept)
	require.Equal(t, []string{"partition"}, dropped)

	_, dropped, err = FitFaults([]string{"partition"}, 2)
	require.NoError(t, err)
	require.Empty(t, dropped)
}
