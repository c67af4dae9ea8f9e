package docker

import (
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/docker/docker/client"
	"github.com/docker/docker/pkg/stdcopy"
	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/agent"
)

// connect returns a client of a fake daemon.
func connect(t *testing.T, daemon http.HandlerFunc) *client.Client {
	cli, err := client.NewClientWithOpts(client.WithHost(listen(t, home(t), "d", daemon)))
	require.NoError(t, err)
	t.Cleanup(func() { _ = cli.Close() })
	return cli
}

// clusterWithRelay returns a cluster without nodes, whose relay runs in this process.
func clusterWithRelay(t *testing.T, daemon http.HandlerFunc) (_ *Cluster, farEnd net.Conn) {
	near, far := net.Pipe()
	served := make(chan error)
	go func() { served <- agent.ServeRelay(far) }()
	relay, err := agent.NewRelay(near)
	require.NoError(t, err)
	t.Cleanup(func() {
		_ = relay.Close()
		<-served
	})
	return &Cluster{cli: connect(t, daemon), http: &http.Client{}, relay: relay}, far
}

func TestABrokenRelayIsARuntimeFailure(t *testing.T) {
	c, farEnd := clusterWithRelay(t, http.NotFound)
	require.NoError(t, c.checkOwnContainers(t.Context()))

	require.NoError(t, farEnd.Close())
	require.Eventually(t, c.relay.HasEnded, stateTimeout, statePollInterval)
	require.ErrorContains(t, c.RuntimeFailure(), "the relay to the nodes has stopped")
}

func TestClosingTheRelayIsNoRuntimeFailure(t *testing.T) {
	c, _ := clusterWithRelay(t, http.NotFound)
	require.NoError(t, c.closeConnections())
	require.NoError(t, c.RuntimeFailure())
}

func TestALostAgentIsARuntimeFailure(t *testing.T) {
	for state, want := range map[string]string{
		`{"ExitCode":255}`:                     "stopped with exit code 255; its last line: no nftables",
		`{"Running":true,"StartedAt":"later"}`: "was restarted",
		"":                                     "was removed",
	} {
		c, _ := clusterWithRelay(t, func(w http.ResponseWriter, r *http.Request) {
			switch {
			case state == "":
				http.NotFound(w, r)
			case strings.HasSuffix(r.URL.Path, "/logs"):
				fmt.Fprintln(stdcopy.NewStdWriter(w, stdcopy.Stderr), "no nftables")
			default:
				fmt.Fprintf(w, `{"State":%s}`, state)
			}
		})

		_, err := c.networkIdentity(t.Context(), &node{id: "n1", net: "net", netStarted: "first"})
		require.ErrorContains(t, err, want)
		require.EqualError(t, c.RuntimeFailure(), "the net container of n1 "+want)
	}
}
