//go:build unix

package openfiles

import (
	"net"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyALackOfFilesIsAShortage(t *testing.T) {
	check := Watch()
	Note(nil)
	Note(syscall.ECONNREFUSED)
	require.NoError(t, check())

	Note(&net.OpError{Op: "dial", Err: syscall.EMFILE})
	require.ErrorContains(t, check(), "ulimit -n")
	require.NoError(t, Watch()(), "a later run is not concerned")
}

func TestProxiesLeaveTheReserve(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer listener.Close()
	check := Watch()

	conn, err := Admit(net.Dial("tcp", listener.Addr().String()))
	require.NoError(t, err)
	defer conn.Close()
	require.NoError(t, check())

	defer func(actual func() int) { limit = actual }(limit)
	limit = func() int { return reserve + 1 }
	_, err = Admit(listener.Accept())
	require.ErrorIs(t, err, syscall.EMFILE)
	require.Error(t, check())
}
