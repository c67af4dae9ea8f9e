package declared

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
)

// endpointOf returns the endpoint of node id. Behind proxies, port j of node i listens on 2000+10i+j, and is reached at
// 3000+10i+j. Otherwise it is port 7000+j of the host 10.0.0.i. Both i and j count from 1.
func endpointOf(sys cluster.System, id history.NodeID, hasProxies bool) cluster.Endpoint {
	nodes := cluster.DeclaredRoles(sys).For([]history.NodeID{"n1", "n2"}).Nodes()
	listen, peers := map[history.NodeID]cluster.Ports{}, map[history.NodeID]cluster.Ports{}
	for i, n := range nodes {
		listen[n], peers[n] = cluster.Ports{}, cluster.Ports{}
		for j, p := range cluster.PortsOf(sys, n) {
			listen[n][p.Name], peers[n][p.Name] = fmt.Sprint("0.0.0.0:", 7001+j), fmt.Sprintf("10.0.0.%d:%d", i+1, 7001+j)
			if hasProxies {
				listen[n][p.Name], peers[n][p.Name] = fmt.Sprint("lo:", 2011+10*i+j), fmt.Sprint("lo:", 3011+10*i+j)
			}
		}
	}

	e := cluster.Endpoint{ID: id, Nodes: nodes, Listen: listen[id], Peers: peers}
	if hasProxies {
		e.Direct = listen
	}
	return e
}

func TestANodeThatIsNotToldWhereToListenGetsItsRealAddressAsItsOwnEntry(t *testing.T) {
	const list = `{{.Addrs "peer"}}`
	for _, c := range []struct {
		ports, args, want string
		own               []string
	}{
		{"{peer: 0}", list, "[lo:3011 lo:2021]", []string{"lo:2021"}},
		{"{peer: 0}", `{{.Bind "peer"}} {{.AnnouncedPort "peer" .ID}}`, "lo 2021", []string{"lo:2021"}},
		{"{peer: 0}", list + ` {{.Direct "peer" "n1"}}`, "[lo:3011 lo:2021] lo:2011", []string{"lo:2021"}},
		{"{peer: 0, web: 0}", list + ` {{.Listen "web"}}`, "[lo:3011 lo:2021] lo:2022", []string{"lo:2021"}},
		{"{peer: 0, web: peer+1}", list, "[lo:3011 lo:2021]", []string{"lo:2021", "lo:2022"}},

		{"{peer: 0}", list + ` {{.Listen "peer"}}`, "[lo:3011 lo:3021] lo:2021", nil},
		{"{peer: 0}", list + ` {{.Port "peer"}}`, "[lo:3011 lo:3021] 2021", nil},
		{"{peer: 0}", list + ` {{.Direct "peer"}}`, "[lo:3011 lo:3021] lo:2021", nil},
		{"{peer: 0, web: peer+1}", list + ` {{.Listen "web"}}`, "[lo:3011 lo:3021] lo:2022", nil},
		{"{peer: 0}", `{{.Addr "peer" "n1"}}`, "lo:3011", nil},
	} {
		s := New(read(t, declaredtest.DescribeNodes(c.ports, c.args)), Options{}).(*System)
		e := endpointOf(s, "n2", true)
		l := s.Launch(e)
		require.Equal(t, []string{c.want}, l.Processes[0].Args, c.args)
		require.Equal(t, c.own, l.OwnEntries, c.args)
		require.Equal(t, "lo:3021", e.Peers["n2"]["peer"], "the other nodes share this map")
		for _, address := range c.own {
			require.EqualValues(t, "n2", s.resolveName(address), "a leader may name itself by it")
		}
	}
}

func TestWithoutProxiesANodesOwnEntryStays(t *testing.T) {
	sys := New(read(t, declaredtest.DescribeNodes("{peer: 0}", `{{.Addrs "peer"}}`)), Options{})
	l := sys.Launch(endpointOf(sys, "n2", false))
	require.Equal(t, []string{"[10.0.0.1:7001 10.0.0.2:7001]"}, l.Processes[0].Args)
	require.Empty(t, l.OwnEntries)
}

func TestAPortCanFollowFromAnother(t *testing.T) {
	for ports, want := range map[string][]cluster.Port{
		"{web: raft-2 + 1000, raft-2: 0}": {{Name: "web", Base: "raft-2", Offset: 1000}, {Name: "raft-2"}},
		"{a: 80, b: a-1, c: b+10}": {
			{Name: "a", Number: 80}, {Name: "b", Number: 79, Base: "a", Offset: -1}, {Name: "c", Number: 89, Base: "a", Offset: 9},
		},
	} {
		require.Equal(t, want, New(read(t, declaredtest.DescribeNodes(ports, "")), Options{}).Ports())
	}
}

func TestARoleStartsAfterTheRolesThatItNeeds(t *testing.T) {
	roles := declaredtest.DescribeRoles("c: count: 1, after: [a, b],", "b: count: 2, after: [a],", "a: count: 3,", "d: count: 1,")
	for start, want := range map[string]string{
		"together": "[[a1 a2 a3 d1] [b1 b2] [c1]]",
		"first":    "[[a1 d1] [a2 a3] [b1] [b2] [c1]]",
		"in-turn":  "[[a1 d1] [a2] [a3] [b1] [b2] [c1]]",
	} {
		s := New(read(t, roles+"start: "+start), Options{}).(*System)
		require.Equal(t, want, fmt.Sprint(s.StartOrder(s.Roles().Nodes())))
		require.Equal(t, []string{"a", "b"}, s.Roles()[0].After)
	}
}

func TestNumberOfIsTheSameInArgumentsAndInForm(t *testing.T) {
	sys := New(read(t, declaredtest.DescribeRoles("a: count: 2,", "b: count: 2,")), Options{})
	e := endpointOf(sys, "b1", false)
	require.Equal(t, []string{"3"}, sys.Launch(e).Processes[0].Args)
	require.Equal(t, 3, description.NewRequestData(cluster.Node{}, history.Input{}, nil, e).NumberOf("b1"))
}

func TestAnExitAtTheFirstStartNamesItsRemedy(t *testing.T) {
	const inUse, foreign = ": bind: address already in use", ": bind: cannot assign requested address"
	text := strings.Replace(declaredtest.DescribeNodes("{peer: 0}", `{{.Listen "peer"}}`), "binary: /bin/true", "package: .", 1)
	for _, c := range []struct {
		hasProxies bool
		log, want  string
	}{
		{true, "listen tcp lo:3021" + inUse, `Write {{.Addr "peer" .ID}}`},
		{true, "starting\nlisten tcp :3021" + inUse + "\nbye", `Write {{.Addr "peer" .ID}}`},
		{true, "listen tcp lo:3011" + inUse, "the address of n1"},
		{false, "listen tcp 10.0.0.1:7001" + foreign, "the address of n1"},
		{true, "listen tcp lo:2021" + inUse, "twice on its port peer"},
		{false, "listen tcp 10.0.0.2:7001" + inUse, "twice on its port peer"},
		{true, "listen tcp lo:30211" + inUse, "peer+1"},
		{false, "Binary was compiled with 'CGO_ENABLED=0'. This is a stub", "without cgo"},
	} {
		s := New(read(t, text), Options{}).(*System)
		s.Launch(endpointOf(s, "n2", c.hasProxies))
		require.Contains(t, s.AdviseOnExit("n2", c.log), c.want)
		require.Empty(t, s.AdviseOnExit("n2", "listening on lo:3021\nunknown flag -x"))
	}
}

func TestAnExitBeforeAnotherRoleIsReadyNamesTheFieldAfter(t *testing.T) {
	advice := func(role string, isBossReady bool, log string) string {
		s := New(read(t, declaredtest.DescribeRoles("boss: count: 1,", role)), Options{}).(*System)
		s.Launch(endpointOf(s, "node1", false))
		if isBossReady {
			s.readiness.recordSuccess("boss1")
		}
		return s.AdviseOnExit("node1", log)
	}
	const refused = "dial tcp 10.0.0.1:7001: connection refused"
	require.Contains(t, advice("node:", false, "no boss"), "after: [boss]")
	require.Contains(t, advice("node:", true, refused), "after: [boss]", "it became ready just too late")
	require.Empty(t, advice("node:", true, "unknown flag -x"))
	require.Empty(t, advice("node: after: [boss],", true, refused))
}

func TestASilentPortOfWhichTheNodeIsNotToldMayFollowFromAnother(t *testing.T) {
	failure := func(ports string) string {
		sys := New(read(t, declaredtest.DescribeNodes(ports, `{{.Listen "peer"}}`)+"ready: [{tcp: client}]"), Options{})
		sys.Launch(endpointOf(sys, "n1", true))
		return sys.Ready(t.Context(), cluster.Node{ID: "n1", Ports: cluster.Ports{"client": "127.0.0.1:0"}}).Error()
	}
	require.Contains(t, failure("{client: 0, peer: 0}"), "ports: {peer: 0, client: peer+1}")
	require.NotContains(t, failure("{client: peer+1, peer: 0}"), "peer+1")
}
