package liveness

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTheLastGapCountsWhereverItEnds(t *testing.T) {
	for _, end := range []time.Duration{9 * time.Second, 9003 * time.Millisecond} {
		h := newTimeHistogram(0, end)
		h.add(time.Second)
		longest, _ := h.gap(0, end)
		require.Equal(t, end-time.Second, longest)
	}
}
