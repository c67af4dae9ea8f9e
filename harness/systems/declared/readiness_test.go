package declared

import (
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/internal/dev/golden"
	"senkei/internal/dev/testport"
)

func TestSlowStartIsReportedOnce(t *testing.T) {
	address := testport.Reserve(t)
	at := cluster.Node{ID: "n1", Ports: cluster.Ports{"client": address}}
	described := read(t, strings.Replace(declaredtest.FakeStoreDescription, "leader:", "ready: [{tcp: client}]\nleader:", 1))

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
	l, err := net.Listen("tcp", address)
	require.NoError(t, err)
	require.NoError(t, sys.Ready(t.Context(), at))
	require.NoError(t, l.Close())
	err = sys.Ready(t.Context(), at) // a fault may have stopped the node
	golden.Says(t, err)
	require.NotContains(t, err.Error(), ".Listen", "its arguments were right")
}

func TestADeadPortBehindAProxyIsNamedOnce(t *testing.T) {
	proxy, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	var serving sync.WaitGroup
	defer serving.Wait()
	defer proxy.Close()
	serving.Go(func() {
		for i := 0; ; i++ {
			conn, err := proxy.Accept()
			if err != nil {
				return
			}
			_, _ = conn.Read(make([]byte, 1024))
			_ = conn.(*net.TCPConn).SetLinger(i % 2) // a reset, or an orderly end
			_ = conn.Close()
		}
	})

	described, err := description.ReadKnown("redis-sentinel", nil)
	require.NoError(t, err)
	var told []string
	sys := New(described, Options{Waits: func(text string) { told = append(told, text) }}).(leaderSystem)
	sys.readiness.delay = 0
	sys.launched["n1"] = cluster.Endpoint{Listen: cluster.Ports{"redis": "0.0.0.0:6379"}}
	for range 4 {
		require.Error(t, sys.Ready(t.Context(), cluster.Node{ID: "n1", Ports: cluster.Ports{"redis": proxy.Addr().String()}}))
	}
	require.Len(t, told, 1)
	require.Regexp(t, `line \d+ of senkei system show redis-sentinel: nothing answers at 0.0.0.0:6379 \(port redis\)`, told[0])
}
