//go:build linux && !portable

package processes

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func connect(t testing.TB) (dialled net.Conn, from, to netip.AddrPort) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { l.Close() })
	dialled, err = net.Dial("tcp", l.Addr().String())
	require.NoError(t, err)
	t.Cleanup(func() { dialled.Close() })
	return dialled, dialled.LocalAddr().(*net.TCPAddr).AddrPort(), dialled.RemoteAddr().(*net.TCPAddr).AddrPort()
}

func TestDialledFindsTheSocket(t *testing.T) {
	for range 3 {
		_, from, to := connect(t)
		inode, err := inodeFromTables(from, to)
		require.NoError(t, err)
		// Dialled falls back to the tables, which would hide a broken sock_diag query.
		direct, err := inodeFromSockDiag(from, to)
		if !errors.Is(err, unix.EPROTONOSUPPORT) && !errors.Is(err, unix.ENOENT) {
			require.NoError(t, err)
			require.Equal(t, inode, direct)
		} else {
			t.Log("this kernel has no sock_diag:", err)
		}
		socket, err := Dialled(from, to)
		require.NoError(t, err)
		require.Equal(t, Socket{inode}, socket)
		require.True(t, socket.HeldBy(os.Getpid()))
	}
}

func BenchmarkDialled(b *testing.B) {
	_, from, to := connect(b)
	b.Run("by sock_diag", func(b *testing.B) {
		for b.Loop() {
			_, _ = inodeFromSockDiag(from, to)
		}
	})
	b.Run("in the tables", func(b *testing.B) {
		for b.Loop() {
			_, _ = inodeFromTables(from, to)
		}
	})
}
