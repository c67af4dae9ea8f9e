package node

import (
	"context"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/dev/testport"
	"senkei/node/api"
	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// store applies commands to a kv.Store, unless told to fail.
type store struct {
	mu      sync.Mutex
	kv      *kv.Store
	failure *replica.Error
	asked   []replica.Request
}

func (s *store) Do(ctx context.Context, r replica.Request) replica.Reply {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.Watch != nil {
		found := s.kv.Changes(*r.Watch)
		if len(found.Events) == 0 {
			s.mu.Unlock()
			<-ctx.Done()
			s.mu.Lock()
		}
		return replica.Reply{Result: found}
	}
	s.asked = append(s.asked, r)
	if s.failure != nil {
		return replica.Reply{Err: s.failure}
	}
	switch {
	case r.Change != nil || r.Transfer != nil:
		return replica.Reply{Leader: "n3"}
	case r.Read != nil:
		return replica.Reply{Result: s.kv.Read(r.Read.Query)}
	}
	result, _ := s.kv.Apply(s.kv.Applied()+1, &r.Command)
	return replica.Reply{Result: result}
}

func (s *store) Status() (replica.Status, bool) {
	return replica.Status{
		ID: "n2", Role: raft.Leader, Term: 7, Leader: "n2", Commit: 9, Applied: 8, LastIndex: 10, StateHash: 255,
		Configuration:      raft.NewConfiguration(raft.Server{ID: "n2"}, raft.Server{ID: "n3", Learner: true}),
		ConfigurationIndex: 4, SnapshotsInstalled: 2,
	}, true
}

func (s *store) ClientAddr(raft.ID) string { return "" }
func (s *store) Refusal(raft.ID) string    { return "" }

func serve(t *testing.T) (*store, string) {
	s := &store{kv: kv.New(10)}
	server := httptest.NewServer(api.NewHandler(s, api.HandlerOptions{Metrics: http.NotFoundHandler()}))
	t.Cleanup(server.Close)
	return s, server.Listener.Addr().String()
}

func TestAllOperationsWorkOverHTTP(t *testing.T) {
	s, addr := serve(t)
	read, more := history.Micro{F: history.Read, Key: "l"}, history.Micro{F: history.Append, Key: "l", Value: "2"}
	pay := history.Movement{From: "1", To: "2", Amount: 3}.Value()
	for _, step := range []struct {
		object history.Object
		in     history.Input
		want   history.Output
	}{
		{history.OnRegister, history.Input{F: history.CAS, Key: "x", Value: "1"},
			history.Output{Swapped: true, Revision: 1}},
		{history.OnRegister, history.Input{F: history.CAS, Key: "x", Expect: "7", Value: "8"},
			history.Output{Value: "1", Revision: 1}},
		{history.OnRegister, history.Input{F: history.CAS, Key: "x", Expect: "1", Value: `"two é"`},
			history.Output{Swapped: true, Revision: 3}},
		{history.OnRegister, history.Input{F: history.Read, Key: "x"}, history.Output{Value: `"two é"`, Revision: 3}},
		{history.OnRegister, history.Input{F: history.Write, Key: "x", Value: "3"}, history.Output{Revision: 4}},
		{history.OnRegister, history.Input{F: history.Read, Key: "x"}, history.Output{Value: "3", Revision: 4}},
		{history.OnRegister, history.Input{F: history.Watch, Key: "x", Value: "1"},
			history.Output{Value: `[[3,"two é"],[4,3]]`}},
		{history.OnRegister, history.Input{F: history.Delete, Key: "x"}, history.Output{}},
		{history.OnRegister, history.Input{F: history.Read, Key: "x"}, history.Output{}},
		{history.OnCounter, history.Input{F: history.Add, Key: "n", Value: "5"}, history.Output{}},
		{history.OnCounter, history.Input{F: history.Read, Key: "n"}, history.Output{Value: "5", Revision: 6}},
		{history.OnList, history.Input{F: history.Append, Key: "l", Value: "1"}, history.Output{}},
		{history.OnStore, history.Input{F: history.Txn, Value: history.Transaction(more, read)},
			history.Output{Value: `[["append","l",2],["r","l",[1,2]]]`}},
		{history.OnQueue, history.Input{F: history.Enqueue, Key: "q", Value: "1"}, history.Output{}},
		{history.OnQueue, history.Input{F: history.Dequeue, Key: "q"}, history.Output{Value: "1"}},
		{history.OnLog, history.Input{F: history.Append, Key: "g", Value: "7"}, history.Output{Value: "0"}},
		{history.OnFencedLock, history.Input{F: history.Acquire, Key: "f"}, history.Output{Value: "12"}},
		{history.OnFencedLock, history.Input{F: history.Release, Key: "f", Value: "12"}, history.Output{}},
		{history.OnIDs, history.Input{F: history.Generate, Key: "i"}, history.Output{Value: "1"}},
		{history.OnBank, history.Input{F: history.Transfer, Key: "b", Value: pay}, history.Output{}},
		{history.OnBank, history.Input{F: history.Read, Key: "b"}, history.Output{Value: `{"#map":[[1,-3],[2,3]]}`}},
	} {
		c := System{}.Open(nodeAt(addr), step.object)
		out, err := c.Invoke(t.Context(), step.in)
		require.NoError(t, err, "%+v", step.in)
		require.Equal(t, step.want, out, "%+v", step.in)
		require.NoError(t, c.Close())
	}
	for _, r := range s.asked {
		require.True(t, r.Forward)
	}
}

func TestOnlyDefiniteErrorsMeanNoEffect(t *testing.T) {
	s, addr := serve(t)
	c := System{}.Open(nodeAt(addr), history.OnRegister)
	defer c.Close()
	write := history.Input{F: history.Write, Key: "x", Value: "1"}

	s.failure = &replica.Error{Code: replica.NoLeader, Definite: true}
	_, err := c.Invoke(t.Context(), write)
	require.ErrorIs(t, err, cluster.ErrNoEffect)

	s.failure = &replica.Error{Code: replica.Timeout}
	_, err = c.Invoke(t.Context(), write)
	require.Error(t, err)
	require.NotErrorIs(t, err, cluster.ErrNoEffect)
	require.Len(t, s.asked, 2, "nothing is sent twice")

	for _, in := range []history.Input{{F: history.Enqueue, Key: "x"}, {F: history.CAS, Key: "x", Expect: "1"}} {
		_, err = c.Invoke(t.Context(), in)
		require.ErrorIs(t, err, cluster.ErrNoEffect)
	}
	require.Len(t, s.asked, 2, "what the store does not offer is not sent")
}

func TestClientsReadByLeaseWhereNodesOfferIt(t *testing.T) {
	for want, system := range map[replica.Consistency]System{replica.Linearizable: {},
		replica.Lease: {Args: []string{"--lease-reads"}}} {
		store, addr := serve(t)
		c := system.Open(nodeAt(addr), history.OnRegister)
		_, err := c.Invoke(t.Context(), history.Input{F: history.Read, Key: "x"})
		require.NoError(t, err)
		require.NoError(t, c.Close())
		require.Equal(t, want, store.asked[0].Read.Consistency)
	}
}

func TestANodeThatIsDownHadNoEffect(t *testing.T) {
	addr := testport.Reserve(t)
	c := System{}.Open(nodeAt(addr), history.OnRegister)
	defer c.Close()
	_, err := c.Invoke(t.Context(), history.Input{F: history.Write, Key: "x", Value: "1"})
	require.ErrorIs(t, err, cluster.ErrNoEffect)
	_, err = System{}.Status(t.Context(), nodeAt(addr))
	require.Error(t, err)
}

func TestStatusSaysWhoLeads(t *testing.T) {
	_, addr := serve(t)
	status, err := System{}.Status(t.Context(), nodeAt(addr))
	require.NoError(t, err)
	require.Equal(t, cluster.Status{
		Node: "n2", Leader: "n2", Term: 7, IsLeader: true, Commit: 9, Applied: 8, Last: 10, State: "00000000000000ff",
		Configuration: 4, Members: []cluster.Member{{Node: "n2", Voter: true}, {Node: "n3"}}, Snapshots: 2,
	}, status)
}

func TestLaunchListsPeerAddresses(t *testing.T) {
	s := System{Path: "/bin/senkei-node", Args: []string{"--election-timeout", "1s"}}
	require.Equal(t, "node", s.Name())
	require.Equal(t, cluster.Launch{Reference: true,
		Processes: []cluster.Process{{Binary: "/bin/senkei-node", Args: []string{
			"--id", "n1", "--peers", "n1=10.0.0.1:7000,n2=10.0.0.2:7000", "--data", "/data",
			"--peer-listen", ":7000", "--client-listen", "0.0.0.0:8080", "--advertise", "10.0.0.1:8080",
			"--election-timeout", "1s",
		}}}}, s.Launch(cluster.Endpoint{
		ID: "n1", Nodes: []history.NodeID{"n1", "n2"}, DataDir: "/data",
		Listen: cluster.Ports{"peer": ":7000", "client": "0.0.0.0:8080"},
		Peers: map[history.NodeID]cluster.Ports{
			"n2": {"peer": "10.0.0.2:7000", "client": "10.0.0.2:8080"}, "n1": {"peer": "10.0.0.1:7000",
				"client": "10.0.0.1:8080"},
		},
	}))
}

func TestMembersAndLeadershipAreChangedThroughTheLeader(t *testing.T) {
	s, addr := serve(t)
	require.NoError(t, System{}.AddMember(t.Context(), nodeAt(addr), "n4", cluster.Ports{"peer": "host:7000"}))
	require.NoError(t, System{}.RemoveMember(t.Context(), nodeAt(addr), "n4"))
	require.NoError(t, System{}.Transfer(t.Context(), nodeAt(addr), "n3"))
	require.Equal(t, []replica.Request{
		{Change: &raft.Change{Kind: raft.AddServer, Server: raft.Server{ID: "n4", Addr: "host:7000"}}},
		{Change: &raft.Change{Kind: raft.RemoveServer, Server: raft.Server{ID: "n4"}}},
		{Transfer: &replica.Transfer{To: "n3"}},
	}, s.asked)
	s.failure = &replica.Error{Code: replica.ChangePending, Definite: true}
	require.Error(t, System{}.RemoveMember(t.Context(), nodeAt(addr), "n4"))
}

// nodeAt returns a node whose client port is at addr.
func nodeAt(addr string) cluster.Node {
	return cluster.Node{ID: "n2", Ports: cluster.Ports{"client": addr}}
}
