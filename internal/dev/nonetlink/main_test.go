//go:build linux

package main

import (
	"errors"
	"net"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func TestTheFilterHidesInterfacesAndAllowsOtherSockets(t *testing.T) {
	_, err := net.Interfaces()
	require.NoError(t, err)

	runtime.LockOSThread() // never unlocked, so that the filtered thread ends with the test
	err = denyRouteSockets()
	if errors.Is(err, unix.EACCES) {
		t.Skip("needs root")
	}
	require.NoError(t, err)

	_, err = net.Interfaces()
	require.ErrorIs(t, err, unix.EAFNOSUPPORT)

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, listener.Close())
}
