package live_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/history"
	"senkei/internal/dev/golden"
)

// membershipSystem is a system of three nodes whose membership changes. Each poll of the cluster
// promotes the learners and commits any pending changes.
type membershipSystem struct {
	fake
	mu      sync.Mutex
	leader  history.NodeID
	members map[history.NodeID]bool // whether it votes
	commit  uint64
	index   uint64
	refuse  []error // answers to the next requests
	asked   []string
	lost    bool // no node answers
}

func newMembershipSystem() *membershipSystem {
	return &membershipSystem{leader: "n1", members: map[history.NodeID]bool{"n1": true, "n2": true, "n3": true}}
}

// operator combines the interfaces that change a cluster.
type operator interface {
	cluster.Members
	Transfer(ctx context.Context, to history.NodeID) error
}

func (system *membershipSystem) operator(t *testing.T) operator {
	addrs := map[history.NodeID]live.Address{}
	for _, n := range []history.NodeID{"n1", "n2", "n3"} {
		addrs[n] = address(string(n), "peer-"+string(n))
	}
	s := live.New(system, history.OnRegister, addrs, minute)
	t.Cleanup(s.Close)
	m, err := cluster.As[cluster.Members](equip(s))
	require.NoError(t, err)
	l, err := cluster.As[cluster.Leadership](equip(s))
	require.NoError(t, err)
	return struct {
		cluster.Members
		cluster.Leadership
	}{m, l}
}

func (system *membershipSystem) Status(_ context.Context, at cluster.Node) (cluster.Status, error) {
	system.mu.Lock()
	defer system.mu.Unlock()
	n := at.ID
	if n != system.leader || system.lost {
		return cluster.Status{Node: n}, errors.New("no answer")
	}
	s := cluster.Status{Node: n, Leader: n, IsLeader: true, Term: 1, Commit: system.commit, Configuration: system.index}
	for id, votes := range system.members {
		s.Members = append(s.Members, cluster.Member{Node: id, Voter: votes})
		if system.commit == system.index && !votes {
			system.members[id] = true
			system.index++
		}
	}
	system.commit = system.index
	return s, nil
}

func (system *membershipSystem) request(at cluster.Node, what string, do func()) error {
	system.mu.Lock()
	defer system.mu.Unlock()
	system.asked = append(system.asked, at.Ports["client"]+": "+what)
	if len(system.refuse) > 0 {
		err := system.refuse[0]
		system.refuse = system.refuse[1:]
		return err
	}
	system.index++
	do()
	return nil
}

func (system *membershipSystem) AddMember(_ context.Context, at cluster.Node, n history.NodeID, peer cluster.Ports) error {
	return system.request(at, fmt.Sprintf("add %s at %s", n, peer["peer"]), func() { system.members[n] = false })
}

func (system *membershipSystem) RemoveMember(_ context.Context, at cluster.Node, n history.NodeID) error {
	return system.request(at, fmt.Sprintf("remove %s", n), func() {
		delete(system.members, n)
		if n == system.leader {
			system.leader = "n3"
		}
	})
}

func (system *membershipSystem) Transfer(_ context.Context, at cluster.Node, to history.NodeID) error {
	return system.request(at, fmt.Sprintf("transfer to %s", to), func() { system.leader = to })
}

func (system *membershipSystem) voters() []history.NodeID {
	system.mu.Lock()
	defer system.mu.Unlock()
	var all []history.NodeID
	for n, votes := range system.members {
		if votes {
			all = append(all, n)
		}
	}
	slices.Sort(all)
	return all
}

func TestMembersLeaveOneAfterTheOtherAndVoteAgainAfterwards(t *testing.T) {
	c := newMembershipSystem()
	c.refuse = []error{errors.New("another change is under way")}
	s := c.operator(t)
	require.NoError(t, s.Remove(t.Context(), "n1", "n2"))
	require.Equal(t, []history.NodeID{"n3"}, c.voters())
	require.Equal(t, []string{
		"n1: remove n1", "n1: remove n1", "n3: remove n2",
	}, c.asked, "the leader is asked, and again if it refuses")
	require.NoError(t, s.Remove(t.Context(), "n1"))
	require.Len(t, c.asked, 3, "who is no member is not removed again")

	require.NoError(t, s.Add(t.Context(), "n1", "n2"))
	require.Equal(t, []history.NodeID{"n1", "n2", "n3"}, c.voters(), "Add waits until they vote")
	require.Equal(t, []string{"n3: add n1 at peer-n1", "n3: add n2 at peer-n2"}, c.asked[3:])
	require.NoError(t, s.Add(t.Context(), "n1", "n2"))
	require.Len(t, c.asked, 5)
}

func TestTheLeadershipIsHandedOver(t *testing.T) {
	c := newMembershipSystem()
	s := c.operator(t)
	require.NoError(t, s.Transfer(t.Context(), "n2"))
	require.NoError(t, s.Transfer(t.Context(), "n2"), "it leads already")
	require.Equal(t, []string{"n1: transfer to n2"}, c.asked)
}

func TestFailedChangeReportsCause(t *testing.T) {
	c := newMembershipSystem()
	s := c.operator(t)
	golden.Says(t, s.Remove(t.Context(), "n9"))

	c.refuse = []error{errors.New("it is the only voter")}
	ctx, cancel := context.WithCancel(t.Context())
	c.lost = true
	cancel()
	err := s.Add(ctx, "n1")
	golden.Says(t, err)
	require.ErrorIs(t, err, context.Canceled)
}
