package declared

import (
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/golden"
	"senkei/harness/cluster"
)

func TestSlowStartIsReportedOnce(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	address := l.Addr().String()
	require.NoError(t, l.Close())
	at := cluster.Node{ID: "n1", Ports: cluster.Ports{"client": address}}
	described := read(t, strings.Replace(fakeStoreDescription, "leader:", "ready: [{tcp: client}]\nleader:", 1))

	var told []string
	sys := New(described, Options{Waits: func(text string) { told = append(told, text) }}).(leaderSystem)
	golden.Says(t, sys.Ready(t.Context(), at))
	require.Empty(t, told, "many need a moment")
	sys.readiness.delay = 0
	for range 2 {
		golden.Says(t, sys.Ready(t.Context(), at))
	}
	require.Len(t, told, 1)
	golden.Says(t, told[0])

	sys = New(described, Options{Waits: func(text string) { t.Error(text) }}).(leaderSystem)
	sys.readiness.delay = 0
	l, err = net.Listen("tcp", address)
	require.NoError(t, err)
	require.NoError(t, sys.Ready(t.Context(), at))
	require.NoError(t, l.Close())
	err = sys.Ready(t.Context(), at) // a fault may have stopped the node
	golden.Says(t, err)
	require.NotContains(t, err.Error(), ".Listen", "its arguments were right")
}
