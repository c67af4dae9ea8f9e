package launch

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyAStrictPtraceScopeIsRefused(t *testing.T) {
	require.NoError(t, checkPtraceScope("1", false))
	require.NoError(t, checkPtraceScope("2", true))
	require.Error(t, checkPtraceScope("2", false))
	require.Error(t, checkPtraceScope("3", true))
}
