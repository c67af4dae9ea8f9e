package addrcheck

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/golden"
)

// hostsAfter returns the clients' host and two nodes after the given events. An event has the form "HOST PROGRAM VERB
// ADDRESS". Its verb is listens, reaches, misses, looks-up or exits, and the program "-" is Senkei.
func hostsAfter(events ...string) []Host {
	ports := []Port{{"client", 7001}, {"peer", 7002}}
	hosts := []Host{
		{Name: "n1", IP: netip.MustParseAddr("10.0.0.2"), Ports: ports, Usage: &Usage{}},
		{Name: "n2", IP: netip.MustParseAddr("10.0.0.3"), Ports: ports, Usage: &Usage{}},
		{Name: "client", IP: netip.MustParseAddr("10.0.0.1"), IsClient: true, Usage: &Usage{}},
	}
	for _, event := range events {
		words := strings.Fields(event)
		h := &hosts[map[string]int{"n1": 0, "n2": 1, "client": 2}[words[0]]]
		switch program, verb := strings.Trim(words[1], "-"), words[2]; verb {
		case "listens":
			h.Usage.NoteListener(program, netip.MustParseAddrPort(words[3]))
		case "looks-up":
			h.Usage.NoteLookup(program, words[3])
		case "exits":
			h.HasExited = true
		default:
			h.Usage.NoteDial(program, netip.MustParseAddrPort(words[3]), verb == "reaches")
		}
	}
	return hosts
}

const (
	n1Listens, n2Listens = "n1 db listens 0.0.0.0:7002", "n2 db listens 10.0.0.3:7002"
	peersMeet            = "n1 db reaches 10.0.0.3:7002"
)

func TestAWrongAddressIsNamedOnceWithItsRemedy(t *testing.T) {
	for _, c := range []struct {
		name   string
		events []string
	}{
		{"a loopback listener", []string{
			"n1 db listens 127.0.0.1:7001", "n2 db listens 127.0.0.1:7001",
			"client - misses 10.0.0.2:7001", "client - misses 10.0.0.3:7001",
		}},
		{"a fixed listener", []string{n1Listens, "n1 db listens 0.0.0.0:8080", "client - misses 10.0.0.2:7001"}},
		{"a default that nobody dials", []string{"n1 db listens 10.0.0.2:7001", "n1 db listens 127.0.0.1:12000"}},
		{"a peer at localhost", []string{n2Listens, "n2 db misses 127.0.0.1:7002"}},
		{"a peer at a fixed port", []string{n2Listens, "n1 db misses 10.0.0.3:9000"}},
		{"a peer outside", []string{n2Listens, "n1 db misses 192.0.2.1:7002"}},
		{"a peer by a fixed name", []string{n2Listens, "n1 db looks-up kv2", "n2 db looks-up kv1"}},
		{"a node that is its own peer", []string{n1Listens, "n1 db reaches 127.0.0.1:7002"}},
		{"a gateway", []string{n2Listens, "n2 gateway misses 127.0.0.1:7002"}},
		{"a client program", []string{n2Listens, "client program misses 127.0.0.1:7002"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			findings := Check(hostsAfter(c.events...))
			require.Len(t, findings, 1)
			require.True(t, findings[0].MissesNode)
			require.Equal(t, c.name == "a node that is its own peer", findings[0].SplitsCluster)
			golden.Says(t, findings[0].Text)
		})
	}
}

func TestRightAddressesGiveNoFinding(t *testing.T) {
	for name, events := range map[string][]string{
		"a peer that was down":           {"n1 db misses 10.0.0.3:7002", n2Listens},
		"a peer that has yet to listen":  {"n1 db misses 10.0.0.3:7002"},
		"a gateway on the same host":     {"n1 db listens 127.0.0.1:7002", "n1 gateway reaches 127.0.0.1:7002"},
		"a gateway in the same process":  {n1Listens, n2Listens, peersMeet, "n1 db reaches 127.0.0.1:7002"},
		"a datagram to an unnamed port":  {"n1 db reaches 10.0.0.3:32769"},
		"a profiler":                     {"n1 db listens 10.0.0.2:7001", n2Listens, "n1 db listens 127.0.0.1:6060"},
		"a start that was given up soon": {"n1 db listens 127.0.0.1:6060", "client - misses 10.0.0.2:7001", "n2 db exits"},
	} {
		require.Empty(t, Check(hostsAfter(events...)), name)
	}
}

func TestOtherServicesAreNotTakenForNodes(t *testing.T) {
	for _, event := range []string{"n1 db misses 127.0.0.1:4317", "n1 db misses 192.0.2.1:80", "n1 db looks-up metrics"} {
		findings := Check(hostsAfter(n2Listens, peersMeet, event))
		require.Len(t, findings, 1, event)
		require.False(t, findings[0].MissesNode, event)
	}
}

func TestAListenerOutsideAHostsPortsIsFound(t *testing.T) {
	hosts := hostsAfter("n1 kv listens 0.0.0.0:7001", "n2 kv listens 10.0.0.3:7002", "n2 kv listens 127.0.0.1:6060")
	require.Zero(t, hosts[0].UnlistedPort())
	require.EqualValues(t, 6060, hosts[1].UnlistedPort())
}
