package live_test

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/clustertest"
	"senkei/harness/cluster/live"
	"senkei/history"
	"senkei/internal/dev/golden"
)

// host turns a Shell into a cluster.Cluster.
type host struct{ *live.Shell }

func (host) Nodes() []history.NodeID { return []history.NodeID{"n1", "n2", "n3"} }
func (h host) Close() error {
	h.Shell.Close()
	return nil
}

func equip(s *live.Shell) cluster.Cluster { return s.Equip(host{s}) }

// leaderViewSystem is a fake that implements cluster.LeaderView.
type leaderViewSystem struct{ fake }

func (*leaderViewSystem) Status(_ context.Context, at cluster.Node) (cluster.Status, error) {
	if at.Ports["client"] != "addr1" {
		return cluster.Status{}, errors.New("no answer")
	}
	return cluster.Status{Node: "n1", Term: 7}, nil
}

// wrapped hides a system behind Unwrap.
type wrapped struct{ cluster.System }

func (w wrapped) Unwrap() cluster.System { return w.System }

// noLeaderViewSystem supports membership changes, but cannot report its leader.
type noLeaderViewSystem struct{ fake }

func (*noLeaderViewSystem) AddMember(context.Context, cluster.Node, history.NodeID, cluster.Ports) error {
	return nil
}
func (*noLeaderViewSystem) RemoveMember(context.Context, cluster.Node, history.NodeID) error {
	return nil
}

func TestEquipMatchesOffers(t *testing.T) {
	for _, test := range []struct {
		says string
		sys  cluster.System
		want []cluster.Capability
	}{
		{"a store without leaders", &fake{}, nil},
		{"one that tells who leads", &leaderViewSystem{}, []cluster.Capability{cluster.CanTellStatus}},
		{"one within another", wrapped{&leaderViewSystem{}}, []cluster.Capability{cluster.CanTellStatus}},
		{"members without a leader to ask", &noLeaderViewSystem{}, nil},
		{
			"all of it", newMembershipSystem(),
			[]cluster.Capability{cluster.CanChangeMembers, cluster.CanTransfer, cluster.CanTellStatus},
		},
	} {
		c := equip(live.New(test.sys, history.OnRegister, nil, minute))
		offers := live.Offers(test.sys, false)
		for _, can := range []cluster.Capability{cluster.CanChangeMembers, cluster.CanTransfer, cluster.CanTellStatus} {
			require.Equal(t, slices.Contains(test.want, can), offers[can] == nil, "%s: %s", test.says, can)
			require.Equal(t, slices.Contains(test.want, can), clustertest.Has(c, can), "%s: %s", test.says, can)
		}
		_, err := cluster.As[host](c)
		require.NoError(t, err, "what is within shows")
		require.NoError(t, c.Close())
	}
	golden.Says(t, live.Offers(&fake{}, false).Lacks(cluster.CanTellStatus))
	require.ErrorIs(t, live.Offers(&fake{}, false).Lacks(cluster.CanKill, cluster.CanTransfer), errors.ErrUnsupported)
}

func TestStatusIsAskedOfTheNodesOwnAddress(t *testing.T) {
	s, err := cluster.As[cluster.Observer](equip(newShell(t, &leaderViewSystem{}, minute)))
	require.NoError(t, err)
	status, err := s.Status(t.Context(), "n1")
	require.NoError(t, err)
	require.Equal(t, cluster.Status{Node: "n1", Term: 7}, status)
	_, err = s.Status(t.Context(), "n2")
	golden.Says(t, err)
	_, err = s.Status(t.Context(), "n3")
	golden.Says(t, err)
}
