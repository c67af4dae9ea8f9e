package replaycmd

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/replay/recording"
)

func TestAReplayThatMissesItsBugNeverAdvisesItself(t *testing.T) {
	const bug = "longer-log-wins"
	own, err := readPlan(&recording.Recording{Plan: bug})
	require.NoError(t, err)
	require.Contains(t, adviseOnMissedBug(bug, &own.Plan), "`senkei sim --bug "+bug+"`")

	require.Contains(t, adviseOnMissedBug(bug, nil), "`senkei replay "+bug+"`")
	own.Plan.Seed++
	require.Contains(t, adviseOnMissedBug(bug, &own.Plan), "`senkei replay "+bug+"`")
}
