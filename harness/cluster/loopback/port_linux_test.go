//go:build !portable

package loopback

import (
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func TestAReservedPortIsNotGivenToAnybodyElse(t *testing.T) {
	p, err := Reserve()
	require.NoError(t, err)
	defer p.Release()
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	require.NoError(t, err)
	defer unix.Close(fd)
	address := unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}, Port: p.number}
	require.ErrorIs(t, unix.Bind(fd, &address), unix.EADDRINUSE)
}
