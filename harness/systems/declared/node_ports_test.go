package declared

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
)

func TestEachNodeHasItsNumberFromAListOfPorts(t *testing.T) {
	sys := New(read(t, declaredtest.OneMachine+"ports: {client: peer+1000, peer: [8001, 8002]}"+declaredtest.OneServer), Options{})
	require.True(t, cluster.SharesLocalhost(sys))
	require.Equal(t, []history.NodeID{"n1", "n2"}, cluster.DeclaredRoles(sys).Nodes())
	require.Equal(t, []cluster.Port{
		{Name: "client", Number: 9002, Base: "peer", Offset: 1000}, {Name: "peer", Number: 8002},
	}, cluster.PortsOf(sys, "n2"))

	require.False(t, cluster.SharesLocalhost(New(read(t, declaredtest.OneMachine+"ports: {client: 8001}"+declaredtest.OneServer), Options{})))
}

func TestListsOfPortsCountTheNodesOfRoles(t *testing.T) {
	sys := New(read(t, declaredtest.OneMachine+`clients: {role: node}
roles:
  boss: {ports: {admin: [7000]}, processes: {boss: {package: .}}}
  node: {ports: {client: [8001, 8002]}, processes: {server: {package: .}}}`), Options{})
	require.Equal(t, []history.NodeID{"boss1", "node1", "node2"}, cluster.DeclaredRoles(sys).Nodes())
	require.Equal(t, 7000, cluster.PortsOf(sys, "boss1")[0].Number)
	require.Equal(t, 8002, cluster.PortsOf(sys, "node2")[0].Number)
}
