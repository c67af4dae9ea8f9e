package live_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/history"
)

// joiningStore is a system of three nodes and their runtime. n1 leads, and removed nodes return with empty disks. Each node
// has its own list of the members, which the leader's changes reach unless that node lags.
type joiningStore struct {
	fake
	cluster.Cluster
	order cluster.JoinOrder

	mu           sync.Mutex
	lists        map[history.NodeID]map[history.NodeID]bool
	lagging      history.NodeID
	isLeaderless bool
	answer       error // of a removal, which takes effect unless this wraps cluster.ErrNoEffect
	exits        int   // how many starts of a new server fail
	isDown       bool
	stopped      []history.NodeID
	events       []string
}

// newJoiningStore returns the store, and the cluster that changes its members.
func newJoiningStore(t *testing.T, order cluster.JoinOrder) (*joiningStore, cluster.Members) {
	store := &joiningStore{order: order, lists: map[history.NodeID]map[history.NodeID]bool{}}
	addrs := map[history.NodeID]live.Address{}
	for _, n := range cluster.NodeNames(3) {
		addrs[n] = address(string(n), string(n))
		store.lists[n] = map[history.NodeID]bool{"n1": true, "n2": true, "n3": true}
	}

	shell := live.New(store, history.OnRegister, addrs, minute)
	t.Cleanup(shell.Close)
	members, err := cluster.As[cluster.Members](shell.Equip(store))
	require.NoError(t, err)
	return store, members
}

func (s *joiningStore) Ready(context.Context, cluster.Node) error { return nil }
func (s *joiningStore) JoinOrder() cluster.JoinOrder              { return s.order }
func (s *joiningStore) VotersMin() int                            { return 0 }
func (s *joiningStore) BeginJoin(history.NodeID)                  {}
func (s *joiningStore) Excuse(history.NodeID, bool)               {}

func (s *joiningStore) Kill(context.Context, ...history.NodeID) error    { panic("no fault kills") }
func (s *joiningStore) Begin(context.Context, history.NodeID) error      { panic("no disk is damaged") }
func (s *joiningStore) Said(context.Context, history.NodeID, int) string { return "" }

func (s *joiningStore) Status(_ context.Context, at cluster.Node) (cluster.Status, error) {
	if s.isLeaderless {
		return cluster.Status{Node: at.ID}, nil
	}
	return cluster.Status{Node: at.ID, Leader: "n1", IsLeader: at.ID == "n1"}, nil
}

func (s *joiningStore) ListMembers(_ context.Context, at cluster.Node) (all []cluster.Member, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if at.ID != s.lagging {
		s.lists[at.ID] = maps.Clone(s.lists["n1"])
	}
	for _, n := range slices.Sorted(maps.Keys(s.lists[at.ID])) {
		all = append(all, cluster.Member{Node: n, Voter: true})
	}
	return all, nil
}

func (s *joiningStore) RemoveMember(_ context.Context, _ cluster.Node, n history.NodeID) error {
	if !errors.Is(s.answer, cluster.ErrNoEffect) {
		delete(s.lists["n1"], n)
	}
	return s.answer
}

func (s *joiningStore) AddMember(_ context.Context, _ cluster.Node, n history.NodeID, _ cluster.Ports) error {
	s.lists["n1"][n], s.events = true, append(s.events, "add")
	return nil
}

func (s *joiningStore) Stop(_ context.Context, n history.NodeID) error {
	s.isDown, s.stopped = true, append(s.stopped, n)
	return nil
}

func (s *joiningStore) Reinstall(_ context.Context, _ history.NodeID, members []history.NodeID, wipe bool) error {
	s.events = append(s.events, fmt.Sprintf("install among %v, wipe %t", members, wipe))
	return nil
}

func (s *joiningStore) Restart(ctx context.Context, nodes ...history.NodeID) error {
	s.isDown, s.exits = s.exits > 0, s.exits-1
	return s.Exited(ctx, nodes[0])
}

func (s *joiningStore) Exited(context.Context, history.NodeID) error {
	if s.isDown {
		return cluster.ErrExited
	}
	return nil
}

const wiped = "install among [n1 n2 n3], wipe true"

func TestANewServerStartsBeforeOrAfterItIsAdded(t *testing.T) {
	for order, want := range map[cluster.JoinOrder][]string{
		cluster.KeepsRunning: {"add"},
		cluster.StartThenAdd: {wiped, "add"},
		cluster.AddThenStart: {"add", wiped},
	} {
		synctest.Test(t, func(t *testing.T) {
			store, members := newJoiningStore(t, order)
			require.NoError(t, members.Remove(t.Context(), "n3"))
			require.NoError(t, members.Add(t.Context(), "n3"))
			require.NoError(t, members.Add(t.Context(), "n3"), "it votes already")
			require.Equal(t, want, store.events)
			require.Equal(t, 2, members.(cluster.MemberReporter).ChangeCount())
		})
	}
}

func TestADiskIsWipedOnlyOnceAllVotersKnowOfTheRemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store, members := newJoiningStore(t, cluster.StartThenAdd)
		store.lagging = "n2"
		require.NoError(t, members.Remove(t.Context(), "n3"))
		require.ErrorContains(t, members.Add(t.Context(), "n3"), "n2 has not learned of the change yet")
		require.Empty(t, store.events)

		store.lagging = ""
		require.NoError(t, members.Add(t.Context(), "n3"))
		require.Equal(t, []string{wiped, "add"}, store.events)
	})
}

func TestARemovedNodeIsStoppedBeforeAnotherGetsAnEmptyDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store, members := newJoiningStore(t, cluster.StartThenAdd)
		require.NoError(t, members.Remove(t.Context(), "n2", "n3"))
		require.Empty(t, store.stopped)

		// n2 may still count n3 as a member, and would get its vote.
		require.NoError(t, members.Add(t.Context(), "n3"))
		require.Contains(t, store.stopped, history.NodeID("n2"))
		require.NotContains(t, store.stopped, history.NodeID("n1"))
	})
}

func TestAnUnansweredRemovalIsSettledByAskingAllVoters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store, members := newJoiningStore(t, cluster.StartThenAdd)
		store.lagging, store.answer = "n2", errors.New("timed out")
		require.Error(t, members.Remove(t.Context(), "n3"), "only the leader lists the change")

		store.lagging = ""
		require.NoError(t, members.Remove(t.Context(), "n3"))
	})
}

func TestHealingCompletesARemovalThatMayStillBeCommitted(t *testing.T) {
	for answer, want := range map[error][]string{errors.New("timed out"): {wiped, "add"}, cluster.ErrNoEffect: nil} {
		synctest.Test(t, func(t *testing.T) {
			store, members := newJoiningStore(t, cluster.StartThenAdd)
			store.lagging, store.answer = "n2", answer
			require.Error(t, members.Remove(t.Context(), "n3"))

			// The leader lists the node again, as a successor would that lacks the entry.
			store.lists["n1"]["n3"], store.lagging, store.answer = true, "", nil
			require.NoError(t, members.Add(t.Context(), "n3"))
			require.Equal(t, want, store.events)
		})
	}
}

func TestANewServerThatExitsIsStartedAgainWithItsDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store, members := newJoiningStore(t, cluster.AddThenStart)
		require.NoError(t, members.Remove(t.Context(), "n3"))

		store.exits = 1
		err := members.Add(t.Context(), "n3")
		require.Error(t, err)
		require.NotErrorIs(t, err, cluster.ErrExited, "the store is not to blame")

		require.NoError(t, members.Add(t.Context(), "n3"))
		require.Equal(t, []string{"add", wiped, "install among [n1 n2 n3], wipe false"}, store.events)
	})
}

func TestALackOfALeaderIsTheStoresFailureOnlyWhileItHasAllNodes(t *testing.T) {
	for exits, isBlamed := range map[int]bool{0: true, 1: false} {
		synctest.Test(t, func(t *testing.T) {
			store, members := newJoiningStore(t, cluster.AddThenStart)
			require.NoError(t, members.Remove(t.Context(), "n3"))
			if store.exits = exits; exits > 0 {
				require.Error(t, members.Add(t.Context(), "n3"))
			}

			store.isLeaderless = true
			err := members.Add(t.Context(), "n3")
			require.Error(t, err)
			require.Equal(t, isBlamed, errors.Is(err, cluster.ErrSilent))
		})
	}
}
