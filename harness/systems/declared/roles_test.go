package declared

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
)

func TestRolesHaveTheirOwnNodesPortsAndProcesses(t *testing.T) {
	d := read(t, declaredtest.TieredDescription)
	sys := New(d, Options{Processes: true})
	roles := cluster.DeclaredRoles(sys)
	require.Equal(t, cluster.Roles{
		{Name: "meta", Nodes: []history.NodeID{"meta1", "meta2", "meta3"}, Quorum: true,
			Ports: []cluster.Port{{Name: "client", Number: 4001}, {Name: "peer", Number: 2380}}},
		{Name: "s3", Nodes: []history.NodeID{"s3-1", "s3-2"}, Clients: true, Leader: true,
			Ports: []cluster.Port{{Name: "api", Number: 80}}},
	}, roles)
	require.Equal(t, []string{"etcd", "gateway"}, d.Programs())

	peers := map[history.NodeID]cluster.Ports{}
	for _, n := range roles.Nodes() {
		peers[n] = cluster.Ports{}
		for _, p := range cluster.PortsOf(sys, n) {
			peers[n][p.Name] = fmt.Sprint(n, ":", p.Number)
		}
	}
	args := func(n history.NodeID) []string {
		e := cluster.Endpoint{ID: n, Nodes: roles.Nodes(), Listen: peers[n], Peers: peers}
		return sys.Launch(e).Processes[0].Args
	}
	require.Equal(t, []string{"meta1:4001,meta2:4001,meta3:4001", "2 of [s3-1 s3-2]", "[meta1 meta2 meta3]"},
		args("s3-2"))
	require.Contains(t, args("meta2"),
		"--initial-cluster=meta1=http://meta1:2380,meta2=http://meta2:2380,meta3=http://meta3:2380")
}

func TestStoreWithoutQuorumSaysSo(t *testing.T) {
	require.Nil(t, cluster.DeclaredRoles(New(read(t, declaredtest.TinyDescription), Options{})))
	require.Equal(t, cluster.Roles{{Clients: true}},
		cluster.DeclaredRoles(New(read(t, declaredtest.TinyDescription+"quorum: false\n"), Options{})))
}

// primaryBackup is the role s3 of TieredDescription. Only its primary accepts requests.
type primaryBackup struct {
	nodes []cluster.Node

	mu      sync.Mutex
	primary map[history.NodeID]bool
	served  []string
}

func newPrimaryBackup(t *testing.T, primary history.NodeID) *primaryBackup {
	s := &primaryBackup{primary: map[history.NodeID]bool{primary: true}}
	for _, id := range []history.NodeID{"s3-1", "s3-2"} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			s.mu.Lock()
			defer s.mu.Unlock()
			if !s.primary[id] {
				http.Error(w, "read-only", http.StatusServiceUnavailable)
			} else if r.Method == http.MethodPut {
				s.served = append(s.served, fmt.Sprint(id, " ", r.URL))
			}
		}))
		t.Cleanup(server.Close)
		s.nodes = append(s.nodes, cluster.Node{ID: id, Ports: cluster.Ports{"api": server.Listener.Addr().String()}})
	}
	return s
}

func (b *primaryBackup) setPrimary(n history.NodeID, is bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.primary[n] = is
}

func TestFormAndClientsFindTheLeaderByClaims(t *testing.T) {
	store := newPrimaryBackup(t, "s3-2")
	sys := New(read(t, declaredtest.TieredDescription), Options{}).(leaderSystem)
	require.NoError(t, sys.Form(t.Context(), store.nodes))
	client := sys.Open(store.nodes[0], history.OnRegister)
	defer client.Close()
	var asked history.NodeID
	ctx := cluster.WatchRedirect(t.Context(), &asked)
	_, err := client.Invoke(ctx, history.Input{F: history.Write, Key: "k", Value: "1"})
	require.NoError(t, err)
	require.Equal(t, history.NodeID("s3-2"), asked)
	require.Equal(t, []string{"s3-2 /bucket", "s3-2 /k?copies=2"}, store.served)
}

func TestALeaderKeepsItsOwnClientsWhileItIsSilent(t *testing.T) {
	store := newPrimaryBackup(t, "s3-1")
	sys := New(read(t, declaredtest.TieredDescription), Options{}).(leaderSystem)
	require.NoError(t, sys.Form(t.Context(), store.nodes))
	// write returns the node that a new client of s3-1 asks.
	write := func(ctx context.Context) history.NodeID {
		client, asked := sys.Open(store.nodes[0], history.OnRegister), store.nodes[0].ID
		defer client.Close()
		_, _ = client.Invoke(cluster.WatchRedirect(ctx, &asked), history.Input{F: history.Write, Key: "k", Value: "1"})
		return asked
	}
	write(t.Context())

	// The node hangs, so that its poll and its client time out, and the other one takes over.
	expired, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	_, err := sys.Status(expired, store.nodes[0])
	require.Error(t, err)
	store.setPrimary("s3-1", false)
	store.setPrimary("s3-2", true)
	_, err = sys.Status(t.Context(), store.nodes[1])
	require.NoError(t, err)
	require.Equal(t, history.NodeID("s3-1"), write(expired))

	require.Equal(t, history.NodeID("s3-1"), write(t.Context()), "it wakes up, and refuses")
	require.Equal(t, history.NodeID("s3-2"), write(t.Context()))
}

func TestStatusByClaimsFollowsAFailover(t *testing.T) {
	store := newPrimaryBackup(t, "s3-2")
	sys := New(read(t, declaredtest.TieredDescription), Options{}).(leaderSystem)
	leaders := func() (named []history.NodeID) {
		for range 2 { // a follower knows the leader's claim from the round before
			named = nil
			for _, n := range store.nodes {
				status, err := sys.Status(t.Context(), n)
				require.NoError(t, err)
				require.Equal(t, status.Leader == n.ID, status.IsLeader)
				named = append(named, status.Leader)
			}
		}
		return named
	}
	require.Equal(t, []history.NodeID{"s3-2", "s3-2"}, leaders())
	store.setPrimary("s3-1", true)
	require.Equal(t, []history.NodeID{"s3-1", "s3-2"}, leaders())
	store.setPrimary("s3-2", false)
	require.Equal(t, []history.NodeID{"s3-1", "s3-1"}, leaders())
	store.setPrimary("s3-1", false)
	require.Equal(t, []history.NodeID{"", ""}, leaders())
}

func TestFailingFormIsReportedWithLineAndCause(t *testing.T) {
	store := newPrimaryBackup(t, "s3-2")
	var told []string
	d := read(t, strings.Replace(declaredtest.TieredDescription, "PUT /bucket", "PUT /bucket, on: first", 1))
	sys := New(d, Options{Waits: func(text string) { told = append(told, text) }}).(leaderSystem)
	sys.readiness.delay = 0
	for range 2 {
		require.Error(t, sys.Form(t.Context(), store.nodes))
	}
	require.Len(t, told, 1)
	require.Contains(t, told[0], "form in line 13 of the description of tiered: s3-1: it answered 503 read-only")
}

func TestASecondLeaderIsAskedWhileTheFirstStillServes(t *testing.T) {
	store := newPrimaryBackup(t, "s3-1")
	sys := New(read(t, declaredtest.TieredDescription), Options{}).(leaderSystem)
	require.NoError(t, sys.Form(t.Context(), store.nodes))
	client := sys.Open(store.nodes[1], history.OnRegister)
	defer client.Close()
	pollAndWrite := func() history.NodeID {
		_, err := sys.Status(t.Context(), store.nodes[1])
		require.NoError(t, err)
		asked := store.nodes[1].ID
		_, err = client.Invoke(cluster.WatchRedirect(t.Context(), &asked), history.Input{F: history.Write, Key: "k", Value: "1"})
		require.NoError(t, err)
		return asked
	}
	require.Equal(t, history.NodeID("s3-1"), pollAndWrite())
	store.setPrimary("s3-2", true)
	require.Equal(t, history.NodeID("s3-2"), pollAndWrite())
}
