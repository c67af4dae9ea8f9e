package loopback

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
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

func TestPortsAndTheirProxiesKeepTheirDistances(t *testing.T) {
	ports := []cluster.Port{
		{Name: "next", Base: "base", Offset: 1}, {Name: "alone"}, {Name: "base"},
		{Name: "below", Base: "base", Offset: -2}, {Name: "far", Base: "base", Offset: 9000},
	}
	targets, proxies, err := ReservePairs(ports)
	require.NoError(t, err)
	defer Release(append(targets, proxies...))

	for _, set := range [][]Port{targets, proxies} {
		for i, p := range ports {
			if p.Base != "" {
				require.Equal(t, set[2].number+p.Offset, set[i].number, p.Name)
			}

			l, err := net.Listen("tcp", set[i].String())
			require.NoError(t, err)
			defer l.Close()
		}
	}
	require.Equal(t, targets[1].number-2, proxies[1].number, "no other node's port sorts between them")
}
