package declared

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

const oneMachine = `system: tiny
promise: {consistency: linearizable}
program: {run: [client], objects: {register: [read]}}
`

const oneServer = "\nprocesses: {server: {package: .}}"

func TestEachNodeHasItsNumberFromAListOfPorts(t *testing.T) {
	sys := New(read(t, oneMachine+"ports: {client: peer+1000, peer: [8001, 8002]}"+oneServer), Options{})
	require.True(t, cluster.SharesLocalhost(sys))
	require.Equal(t, []history.NodeID{"n1", "n2"}, cluster.DeclaredRoles(sys).Nodes())
	require.Equal(t, []cluster.Port{
		{Name: "client", Number: 9002, Base: "peer", Offset: 1000}, {Name: "peer", Number: 8002},
	}, cluster.PortsOf(sys, "n2"))

	require.False(t, cluster.SharesLocalhost(New(read(t, oneMachine+"ports: {client: 8001}"+oneServer), Options{})))
}

func TestListsOfPortsCountTheNodesOfRoles(t *testing.T) {
	sys := New(read(t, oneMachine+`clients: {role: node}
roles:
  boss: {ports: {admin: [7000]}, processes: {boss: {package: .}}}
  node: {ports: {client: [8001, 8002]}, processes: {server: {package: .}}}`), Options{})
	require.Equal(t, []history.NodeID{"boss1", "node1", "node2"}, cluster.DeclaredRoles(sys).Nodes())
	require.Equal(t, 7000, cluster.PortsOf(sys, "boss1")[0].Number)
	require.Equal(t, 8002, cluster.PortsOf(sys, "node2")[0].Number)
}

func TestNodesThatShareLocalhostNeedDistinctPorts(t *testing.T) {
	for fields, want := range map[string]string{
		"ports: {a: [8001, 8002], b: 0}":                "list a number for each of the 2",
		"ports: {a: [8001, 8002], b: [9001]}":           "list a number for each of the 2",
		"ports: {a: [8001, 8002]}\nnodes: 3":            "list a number for each of the 3",
		"ports: {a: [8001, 8002], b: a+1}":              "8002 occurs twice",
		"ports: {a: [65535], b: a+1}":                   "65536 is not a port number",
		"ports: {a: []}":                                "list a port number for each",
		"ports: {a: [0, 1]}":                            "list a port number for each",
		"ports: {a: [x]}":                               "list a port number for each",
		"ports: {a: [8001]}\nendpoints: [127.0.0.1:80]": "only to nodes that start from processes",
	} {
		_, err := Read([]byte(oneMachine+fields+oneServer), "tiny.yaml", ".", nil)
		require.ErrorContains(t, err, want, fields)
	}
}
