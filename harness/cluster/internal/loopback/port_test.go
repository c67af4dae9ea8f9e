package loopback

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNoTwoReservedPortsAreTheSame(t *testing.T) {
	seen := map[string]bool{}
	for range 200 {
		p, err := Reserve()
		require.NoError(t, err)
		defer p.Release()
		require.False(t, seen[p.String()])
		seen[p.String()] = true
	}
}

func TestAReservedPortCanBeListenedOnAgainAndAgain(t *testing.T) {
	p, err := Reserve()
	require.NoError(t, err)
	defer p.Release()
	_, err = net.Dial("tcp", p.String())
	require.Error(t, err)
	for range 3 {
		l, err := net.Listen("tcp", p.String())
		require.NoError(t, err)
		client, err := net.Dial("tcp", p.String())
		require.NoError(t, err)
		server, err := l.Accept()
		require.NoError(t, err)
		require.NoError(t, l.Close())
		require.NoError(t, server.Close())
		require.NoError(t, client.Close())
	}
}

// Docker publishes ports from the ephemeral range, and takes one even if it is reserved, unless somebody listens on it.
func TestAReservedPortIsNotEphemeral(t *testing.T) {
	p, err := Reserve()
	require.NoError(t, err)
	defer p.Release()
	require.Less(t, p.number, 32768)
}
