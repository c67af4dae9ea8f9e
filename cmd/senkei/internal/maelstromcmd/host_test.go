package maelstromcmd

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHostTakesItsPeersUnderEitherName(t *testing.T) {
	for _, flag := range []string{"--peers", "--nodes"} {
		cmd := Host()
		require.NoError(t, cmd.ParseFlags([]string{flag + "=a=127.0.0.1:1,b=127.0.0.1:2"}))

		peers, err := cmd.Flags().GetStringSlice("peers")
		require.NoError(t, err)
		require.Equal(t, []string{"a=127.0.0.1:1", "b=127.0.0.1:2"}, peers, flag)
	}
}
