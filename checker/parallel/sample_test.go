package parallel

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
	"senkei/history/spill"
)

func TestSampleIsEvenAndIncludesViolation(t *testing.T) {
	const n = 5*sampleSize + 3
	spillStore := spill.NewStore("")
	k := &History{index: spillStore, spillStore: spillStore}
	var drawn sampler
	for i := range n {
		op := history.Op{ID: i, Invoke: 2 * i, Complete: 2*i + 1, In: history.Input{Key: fmt.Sprint(i % 1000)}, Start: time.Duration(i) * time.Millisecond}
		op.End = op.Start
		drawn.put(&op)
		require.NoError(t, spillStore.Put(&op))
	}
	require.LessOrEqual(t, len(drawn.ops), 2*sampleSize)
	require.GreaterOrEqual(t, len(drawn.ops), sampleSize/2)
	for i, op := range drawn.ops {
		require.Equal(t, i*drawn.stride, op.ID)
	}
	k.History.Ops = drawn.ops
	culprit := history.Op{ID: 77_777, Start: 77_777 * time.Millisecond, End: 77_777 * time.Millisecond}
	k.SampleAround(&checker.Core{Key: "777", Culprit: culprit, Ops: []history.Op{{ID: 3}}})
	held := map[int]bool{}
	for i, op := range k.History.Ops {
		held[op.ID] = true
		require.True(t, i == 0 || op.ID > k.History.Ops[i-1].ID)
	}
	for id := range n {
		if id == 3 || id%1000 == 777 || id >= 76_777 && id <= 78_777 {
			require.True(t, held[id], id)
		}
	}
}
