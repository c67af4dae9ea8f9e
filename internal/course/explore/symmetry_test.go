package explore

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/node/raft"
)

// Every state reached without symmetry reduction must be a renaming of one reached with it.
// Conversely, every renaming of a state reached with it must be reached without.
func TestSymmetryLosesNoState(t *testing.T) {
	for _, o := range []Options{
		{Depth: 6, Nodes: 3, Terms: 2, Entries: 2},
		{Depth: 8, Nodes: 3, Terms: 1, Entries: 1, PreVotes: true},
		{Depth: 9, Nodes: 2, Terms: 2, Entries: 2},
	} {
		orbits := map[uint64]int{} // by canonical fingerprint: how many states it stands for
		x := newExplorer(o, faultHooks{})
		sums := make([]uint64, len(x.renamings))
		x.key = func(w *clusterState) uint64 {
			x.fingerprints(w, sums)
			plain := sums[0]
			slices.Sort(sums)
			orbits[sums[0]] = len(slices.Compact(sums))
			return plain
		}
		plain := x.run(context.Background())
		reduced := runExplorer(t, o, faultHooks{})
		require.Equal(t, reduced.States, len(orbits))
		total := 0
		for _, n := range orbits {
			total += n
		}
		require.Equal(t, plain.States, total)
		require.Greater(t, plain.States, reduced.States*len(x.renamings)*3/4, "the reduction is worth little")
	}
}

// walk takes random actions that change the state, and calls each for every transition. Crashes and
// timeouts are rare.
func walk(x *explorer, seed uint64, actions int, each func(from clusterState, m move, to clusterState)) {
	random := rand.New(rand.NewPCG(seed, 1))
	w := x.initialState()
	for range actions {
		var moves []move
		var states []clusterState
		quiet := random.IntN(20) > 0
		x.successors(&w, func(m move, to clusterState, _ string) {
			if to != w && !(quiet && len(moves) > 0 && (m.kind == crash || m.kind == timeOut)) {
				moves, states = append(moves, m), append(states, to)
			}
		})
		if len(moves) == 0 {
			return
		}
		i := random.IntN(len(moves))
		each(w, moves[i], states[i])
		w = states[i]
	}
}

func TestLeaderTimeoutDoesNotStartCampaign(t *testing.T) {
	x := newExplorer(Options{Depth: 1, Nodes: 3, Terms: 6, Entries: 2, PreVotes: true}, faultHooks{})
	late := 0
	for seed := range uint64(40) {
		walk(x, seed, 100, func(from clusterState, m move, to clusterState) {
			if m.leaderTimedOut {
				late++
				before, after := x.servers.items[from.server[m.server]], x.servers.items[to.server[m.server]]
				require.True(t, before.raft.HeardLeaderRecently())
				require.Equal(t, raft.Follower, after.raft.Role())
				require.False(t, after.raft.HeardLeaderRecently())
			}
		})
	}
	require.Greater(t, late, 20)
}

func TestInvariantsHoldOnLongRandomWalks(t *testing.T) {
	x := newExplorer(Options{Depth: 1, Nodes: 3, Terms: 6, Entries: 9}, faultHooks{})
	commits := 0
	for seed := range uint64(20) {
		walk(x, seed, 200, func(_ clusterState, m move, to clusterState) {
			name, text := x.check(&to)
			require.Empty(t, text, "%s, seed %d", name, seed)
			commits = max(commits, len(x.histories.items[to.history].committed))
		})
	}
	require.Greater(t, commits, 4)
}
