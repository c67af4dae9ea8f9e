package nemesis

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

func TestOtherPromisesDrawNothingForCrashStop(t *testing.T) {
	s := Schedule{{For: time.Second, Fault: Kill{everyNode}}}
	fitted, err := Profile{Nodes: nodes(3)}.FitCrashStop(nil, s)
	require.NoError(t, err)
	require.Equal(t, s, fitted)
}

func TestSurplusKillsBecomePausesUnlessThoseAreSkipped(t *testing.T) {
	kills := Schedule{{For: time.Second, Fault: Kill{leader}}, {At: time.Hour, For: time.Second, Fault: Kill{everyNode}}}
	p := Profile{Nodes: nodes(3), Kinds: Kinds(), CrashStop: true}
	rng := rand.New(rand.NewPCG(1, 0))

	s, err := p.FitCrashStop(rng, kills)
	require.NoError(t, err)
	require.Equal(t, []Fault{Kill{leader}, Pause{everyNode}}, []Fault{s[0].Fault, s[1].Fault})

	p.Skip = Skip{"pause"}
	s, err = p.FitCrashStop(rng, kills)
	require.NoError(t, err)
	require.Equal(t, kills[:1], s)

	p.Nodes = nodes(2)
	_, err = p.FitCrashStop(rng, kills)
	require.ErrorIs(t, err, ErrBeyondCrashStop)
}

func TestEachRoleKeepsItsMajority(t *testing.T) {
	roles := cluster.Roles{
		{Name: "boss", Nodes: []history.NodeID{"n1"}},
		{Name: "log", Nodes: []history.NodeID{"n2", "n3", "n4"}, Leader: true, Quorum: true},
		{Name: "gate", Nodes: []history.NodeID{"n5", "n6", "n7"}, Clients: true},
	}
	v := View{Nodes: nodes(7), Roles: roles, Crashed: []history.NodeID{"n2"}}
	for victim, isAllowed := range map[history.NodeID]bool{"n1": false, "n3": false, "n5": true} {
		_, err := BindCrashStop(Kill{Targets{Names: []history.NodeID{victim}}}, v)
		require.Equal(t, isAllowed, err == nil, "%s: %v", victim, err)
	}
}

func TestCrashesAndRemovalsExcludeEachOther(t *testing.T) {
	v := view(5, 1)
	v.Crashed = []history.NodeID{"n1"}
	_, err := BindCrashStop(Member{Targets{Spec: One}}, v)
	require.ErrorContains(t, err, "no member may be removed")

	v = view(5, 1)
	v.Held = []Damage{Member{Targets{Names: []history.NodeID{"n1"}}}.Damage()}
	_, err = BindCrashStop(Kill{leader}, v)
	require.ErrorContains(t, err, "n1 is not a member")
}
