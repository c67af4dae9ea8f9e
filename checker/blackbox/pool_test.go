package blackbox

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestIdleBuffersStayWithinTheirLimit(t *testing.T) {
	for range 20 {
		p := new(partitionCheck)
		p.search.orderTree = make([]orderNode, idleBytesMax/64)
		p.recycle()
	}
	held := 0
	for len(idle.checks) > 0 {
		held += takeIdle().bufferBytes()
	}
	require.Positive(t, held)
	require.LessOrEqual(t, held, idleBytesMax)
	require.Zero(t, idle.bytes)
}
