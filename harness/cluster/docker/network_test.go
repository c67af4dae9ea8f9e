package docker

import (
	"context"
	"net"
	"net/http/httptest"
	"net/netip"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/agent"
	"senkei/harness/cluster/clustertest"
	"senkei/harness/cluster/live"
	"senkei/harness/cluster/loopback"
	"senkei/history"
)

// fakeKernel holds the rules that an agent was last given.
type fakeKernel struct{ agent.Rules }

func (k *fakeKernel) Check() error { return nil }

func (k *fakeKernel) Apply(r agent.Rules) error {
	k.Rules = r
	return nil
}

// serveAgent gives the node an address, and an agent in this process.
func serveAgent(t *testing.T, n *node, ip string) *fakeKernel {
	kernel := &fakeKernel{}
	server := httptest.NewServer(agent.Handler("token", kernel, nil))
	t.Cleanup(server.Close)

	n.ip, n.clients = netip.MustParseAddr(ip), netip.MustParseAddr("192.0.2.100")
	n.agent = agent.Client{Addr: server.Listener.Addr().String(), Token: "token", HTTP: server.Client()}
	return kernel
}

func TestAgentsKnowWhichLinksAreCutBothWays(t *testing.T) {
	ctx := t.Context()
	c := newCluster(nil, clustertest.System(t), history.OnRegister, Options{}, two)
	n1, n2 := serveAgent(t, c.nodes["n1"], "192.0.2.1"), serveAgent(t, c.nodes["n2"], "192.0.2.2")
	forward, backward := []cluster.Link{{From: "n1", To: "n2"}}, []cluster.Link{{From: "n2", To: "n1"}}

	require.NoError(t, c.Cut(ctx, forward))
	require.Empty(t, n2.BothWays)

	require.NoError(t, c.Cut(ctx, backward))
	require.Equal(t, []netip.Addr{c.nodes["n2"].ip}, n1.BothWays)
	require.Equal(t, []netip.Addr{c.nodes["n1"].ip}, n2.BothWays)

	require.NoError(t, c.Mend(ctx, forward))
	require.Equal(t, agent.Rules{Cut: []netip.Addr{c.nodes["n2"].ip}}, n1.Rules)
	require.Zero(t, n2.Rules)

	require.NoError(t, c.LoseClients(ctx, cluster.ClientLoss{Requests: true, Answers: true}, "n2"))
	require.Equal(t, []netip.Addr{c.nodes["n2"].clients}, n2.BothWays)
}

// alwaysReady is a system without a readiness check.
type alwaysReady struct{ cluster.System }

func (alwaysReady) Ready(context.Context, cluster.Node) error { return nil }

func TestANodeWithoutACheckAnswersOnlyIfClientsReachIt(t *testing.T) {
	testPort, err := loopback.Reserve()
	require.NoError(t, err)
	defer testPort.Release()
	address := netip.MustParseAddrPort(testPort.String())

	c := newCluster(nil, alwaysReady{clustertest.System(t)}, history.OnRegister, Options{}, two)
	c.hasBridge, c.nodes["n1"].ip, c.agentPort = true, address.Addr(), int(address.Port())-1
	c.Shell = live.New(c.sys, c.object, map[history.NodeID]live.Address{"n1": {}}, time.Minute)
	defer c.Shell.Close()
	require.Error(t, c.Answers(t.Context(), "n1"))

	listener, err := net.Listen("tcp", testPort.String())
	require.NoError(t, err)
	defer listener.Close()
	require.Error(t, c.Answers(t.Context(), "n1"), "a handshake is no answer")

	go func() { // ends with the listener
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			_ = conn.Close()
		}
	}()
	require.Eventually(t, func() bool { return c.Answers(t.Context(), "n1") == nil }, time.Minute, time.Millisecond)
}
