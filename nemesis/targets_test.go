package nemesis

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/history"
	"senkei/internal/dev/golden"
)

func TestSpecsBindToSortedFreeNodes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v := view(rapid.IntRange(1, 9).Draw(t, "nodes"), rapid.Uint64().Draw(t, "seed"))
		held := rapid.SliceOfDistinct(rapid.SampledFrom(v.Nodes), rapid.ID[history.NodeID]).Draw(t, "held")
		v.Held = []Damage{{Nodes: held}}
		spec := rapid.SampledFrom([]Spec{One, Some, MinorityThird, Minority, Majority, All}).Draw(t, "spec")

		names, err := Targets{Spec: spec}.choose(v)

		n, up := len(v.Nodes), len(v.Nodes)-len(held)
		possible := map[Spec]bool{
			One: up > 0, Some: up > 0, MinorityThird: up > 0 && n > 3, Minority: up > 0 && n > 2, Majority: 2*up > n,
			All: up > 0,
		}[spec]
		require.Equal(t, possible, err == nil, "%v", err)
		if err != nil {
			return
		}
		require.True(t, slices.IsSorted(names))
		require.Len(t, slices.Compact(slices.Clone(names)), len(names))
		for _, name := range names {
			require.Contains(t, v.Nodes, name)
			require.NotContains(t, held, name)
		}
		size := len(names)
		right := map[Spec]bool{
			One: size == 1, Some: size >= 1, MinorityThird: size >= 1 && 3*size < n, Minority: size >= 1 && 2*size < n,
			Majority: 2*size > n, All: size == up,
		}[spec]
		require.True(t, right, "%s of %d nodes, %d held: %v", spec, n, len(held), names)
	})
}

func TestSpecsReachEveryNodeAndSize(t *testing.T) {
	hit, sizes := map[history.NodeID]bool{}, map[Spec]map[int]bool{Minority: {}, Majority: {}, MajorityOrMore: {}}
	for seed := range uint64(200) {
		for spec := range sizes {
			names, err := Targets{Spec: spec}.choose(view(5, seed))
			require.NoError(t, err)
			sizes[spec][len(names)] = true
		}
		one, err := Targets{Spec: One}.choose(view(5, seed))
		require.NoError(t, err)
		hit[one[0]] = true
	}
	require.Len(t, hit, 5)
	require.Equal(t, map[int]bool{1: true, 2: true}, sizes[Minority])
	require.Equal(t, map[int]bool{3: true, 4: true, 5: true}, sizes[MajorityOrMore])
	require.Equal(t, map[int]bool{3: true}, sizes[Majority])
}

func TestImpossibleTargetsAreRejected(t *testing.T) {
	held := []Damage{{Nodes: []history.NodeID{"n1", "n2"}}, {Nodes: []history.NodeID{"n4"}}}
	for _, c := range []struct {
		targets Targets
		nodes   int
		reason  string
	}{
		{Targets{Names: []history.NodeID{"n9"}}, 5, `unknown node "n9"; the nodes are n1, n2, n3, n4, n5`},
		{Targets{Names: []history.NodeID{"n3", "n4"}}, 5, "n4 is still under another fault"},
		{Targets{Names: []history.NodeID{"n3", "n3"}}, 5, "n3 is named twice"},
		{Targets{Names: []history.NodeID{""}}, 5, `"" is not a node's name`},
		{Targets{Spec: Leader}, 5, "n2 is still under another fault"},
		{Targets{Spec: Majority}, 5, "only 2 of 5 nodes are not under another fault, too few for majority"},
		{Targets{Spec: One}, 2, "every node is still under another fault"},
		{Targets{Spec: Minority}, 2, "every node is still under another fault"},
		{Targets{Spec: "few"}, 5, `targets "few" are unknown; choose one of one, some,`},
		{Targets{Spec: "step-0"}, 5, `targets "step-0" are unknown`},
		{Targets{Spec: SameAs(1)}, 5, "step 1 has not hit any node yet"},
		{Targets{Spec: One, Names: []history.NodeID{"n3"}}, 5, `targets are both "one" and names`},
		{Targets{}, 5, "targets are missing"},
	} {
		v := view(c.nodes, 1)
		v.Held = held
		_, err := c.targets.choose(v)
		require.ErrorContains(t, err, c.reason)
	}
	_, err := Targets{Spec: Minority}.choose(view(2, 1))
	golden.Says(t, err)
}

func TestTheLeaderIsWhoeverLeadsWhenTheFaultIsBound(t *testing.T) {
	v := view(5, 1)
	f, err := Kill{Targets{Spec: Leader}}.Bind(v)
	require.NoError(t, err)
	require.Equal(t, Kill{Targets{Names: []history.NodeID{"n2"}}}, f)

	v.Leader = ""
	_, err = Kill{Targets{Spec: Leader}}.Bind(v)
	require.ErrorIs(t, err, ErrNoLeader)
	golden.Says(t, err)
}

func TestTargetsByRoleFollowTheLeader(t *testing.T) {
	v := view(5, 1) // n2 leads
	v.Held = []Damage{{Nodes: []history.NodeID{"n5"}}}
	v.Hit = func(step int) []history.NodeID { return map[int][]history.NodeID{2: {"n3", "n1"}}[step] }
	for spec, right := range map[Spec]func([]history.NodeID) bool{
		Follower:          func(n []history.NodeID) bool { return len(n) == 1 && n[0] != "n2" },
		Followers:         func(n []history.NodeID) bool { return slices.Equal(n, []history.NodeID{"n1", "n3", "n4"}) },
		LeaderAndFollower: func(n []history.NodeID) bool { return len(n) == 2 && slices.Contains(n, "n2") },
		FollowerBut(2):    func(n []history.NodeID) bool { return slices.Equal(n, []history.NodeID{"n4"}) },
		SameAs(2):         func(n []history.NodeID) bool { return slices.Equal(n, []history.NodeID{"n1", "n3"}) },
	} {
		bound, err := Targets{Spec: spec}.Bind(v)
		require.NoError(t, err)
		require.True(t, right(bound.Names), "%s: %v", spec, bound)
	}
	v.Leader = ""
	for _, spec := range []Spec{Follower, Followers, LeaderAndFollower} {
		_, err := Targets{Spec: spec}.Bind(v)
		require.ErrorIs(t, err, ErrNoLeader)
	}
}
