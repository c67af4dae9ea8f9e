package testscope

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestATestHasAScopeWithoutAsking(t *testing.T) {
	require.NotEmpty(t, Current())
	require.Contains(t, os.Getenv("XDG_STATE_HOME"), Current())
	require.NotEmpty(t, os.Getenv("SENKEI_SEED"))
}

func TestOnlyTheDeveloperSeesEndedScopes(t *testing.T) {
	const ended = "2000000000-1" // no system has such a PID
	running := Current()
	Enter(t)
	require.True(t, Sees(Current()))
	for _, scope := range []string{"", running, ended} {
		require.False(t, Sees(scope), scope)
	}

	t.Setenv(Variable, "")
	require.True(t, Sees(""))
	require.True(t, Sees(ended))
	require.False(t, Sees(running))
}
