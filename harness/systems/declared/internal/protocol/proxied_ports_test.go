package protocol

import (
	"io"
	"net"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAResetDoesNotShowThatAPortReacts(t *testing.T) {
	address := oneConnectionServer(t, func(conn net.Conn) {
		_, _ = io.Copy(io.Discard, conn)
		_ = conn.(*net.TCPConn).SetLinger(0)
	}).Ports["client"]

	var ports ProxiedPorts
	_, err := ports.Probe(t.Context(), address)
	require.NoError(t, err)
	reacts, _ := ports.reacts.Load(address)
	require.Equal(t, false, reacts)
}

func TestAProxyAloneDoesNotMakeANodeReady(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	var reacts atomic.Bool
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			if reacts.Load() {
				_ = conn.Close()
			}
			defer conn.Close()
		}
	}()
	var ports ProxiedPorts
	address := l.Addr().String()
	ports.reacts.Store(address, false)
	_, err = ports.Probe(t.Context(), address)
	require.NoError(t, err, "a server that has never reacted")
	reacts.Store(true)
	for known, _ := ports.reacts.Load(address); known == false; known, _ = ports.reacts.Load(address) {
		_, err = ports.Probe(t.Context(), address)
		require.NoError(t, err)
	}
	reacts.Store(false)
	_, err = ports.Probe(t.Context(), address)
	require.ErrorIs(t, err, errNoReaction)
}
