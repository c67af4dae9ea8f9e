package sim

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/raft"
	"senkei/node/replica"
)

func TestChunksAfterANeedlessRestartAreNoProgress(t *testing.T) {
	f := start(t)
	f.advance(2 * time.Second)
	s := f.byID[raft.ID(f.followers()[0])]
	isProgress := func(number uint64) bool {
		f.advance(time.Millisecond)
		s.progressedAt = 0
		f.recordChunk(s, &replica.Stage{Number: number})
		return s.progressedAt > 0
	}
	require.True(t, isProgress(0))
	require.True(t, isProgress(1))

	require.False(t, isProgress(0))
	require.False(t, isProgress(1))
	require.True(t, isProgress(2))

	s.slot.touchedAt = f.now // a fault
	require.True(t, isProgress(0))
	require.True(t, isProgress(1))
}
