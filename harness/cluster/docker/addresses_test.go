package docker

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/clustertest"
	"senkei/harness/cluster/compose/services"
	"senkei/history"
)

// composedEchoNodes returns a compose project of three echo nodes, which know each other by name.
func composedEchoNodes(t *testing.T) services.System {
	echo := clustertest.System(t)
	folder := filepath.Dir(echo.Launch(cluster.Endpoint{}).Processes[0].Binary)

	var project services.Project
	for _, name := range []string{"n1", "n2", "n3"} {
		project.Services = append(project.Services, &services.Service{
			Name: name, Hostname: name, Aliases: []string{name}, Ports: []int{7000},
			Build: &services.Build{Context: folder, Inline: "FROM scratch\nCOPY echonode /"},
			Command: strings.Fields("/echonode -data / -client-listen :7000 -peer-listen " + name + ":7001 " +
				"-peers n1=n1:7001,n2=n2:7001,n3=n3:7001 -id " + name),
		})
	}
	layout, err := services.NewLayout(&project, echo, services.Choice{})
	require.NoError(t, err)
	return services.System{System: echo, Layout: layout}
}

func TestNamesClientsAndCutsFollowSwappedAddresses(t *testing.T) {
	ctx, options, sys := t.Context(), newRuns(t).options(), composedEchoNodes(t)
	started, err := New(options).Start(ctx, sys, history.OnRegister, sys.Roles().Nodes())
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, started.Close()) })
	c := started.(*Cluster)

	ask := func(id history.NodeID, in history.Input) history.Value {
		client := sys.Open(cluster.Node{ID: id, Ports: c.nodes[id].ports}, history.OnRegister)
		defer client.Close()
		out, err := client.Invoke(ctx, in)
		require.NoError(t, err)
		return out.Value
	}
	place := func() string {
		condition, err := c.Inspect(ctx, "n1")
		require.NoError(t, err)
		return condition.Place
	}

	ask("n1", history.Input{F: history.Write, Value: "1"})
	cut := []cluster.Link{{From: "n1", To: "n3"}, {From: "n3", To: "n1"}}
	require.NoError(t, c.Cut(ctx, cut))
	first, second, oldPlace := c.nodes["n1"].ip, c.nodes["n2"].ip, place()

	require.NoError(t, c.Kill(ctx, "n1", "n2"))
	require.NoError(t, c.SwapAddresses(ctx, "n1", "n2"))
	require.NoError(t, c.Restart(ctx, "n1", "n2"))

	require.Equal(t, second, c.nodes["n1"].ip)
	require.Equal(t, first, c.nodes["n2"].ip)
	require.Equal(t, oldPlace, place(), "the swap must not pass for interference")
	require.EqualValues(t, "1", ask("n1", history.Input{F: history.Read}))

	// The node that stayed finds n2 by its name, at the address that used to be cut off.
	hearsN3 := func() bool { return ask("n2", history.Input{F: clustertest.Heard, Key: "n3"}) != "0" }
	require.Eventually(t, hearsN3, time.Minute, statePollInterval)

	results, err := c.TestLinks(ctx, cut, cluster.LinkTest{Packets: 3, Bytes: 64, Wait: 200 * time.Millisecond})
	require.NoError(t, err)
	for _, r := range results {
		require.Zero(t, r.Received, r.Link)
	}
}
