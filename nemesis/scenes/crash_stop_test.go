package scenes

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/nemesis"
)

var tieredRoles = cluster.Roles{
	{Name: "boss", Nodes: []history.NodeID{"n1"}},
	{Name: "log", Nodes: []history.NodeID{"n2", "n3", "n4"}, Leader: true, Quorum: true},
	{Name: "gate", Nodes: []history.NodeID{"n5", "n6", "n7"}, Clients: true},
}

// playCrashes binds the steps of s one after the other, and returns the nodes that crash, and whether one of them led.
func playCrashes(t *testing.T, p nemesis.Profile, s nemesis.Schedule, rng *rand.Rand) (crashed []history.NodeID, hitLeader bool) {
	v := p.View()
	v.Rand = rng
	for _, step := range s {
		if step.Fault == nil {
			continue
		}
		v.Leader = nemesis.OtherNodes(v.LeaderNodes(), v.Crashed)[0]
		bound, err := nemesis.BindCrashStop(step.Fault, v)
		require.NotErrorIs(t, err, nemesis.ErrBeyondCrashStop)
		if err != nil {
			require.NotContains(t, err.Error(), "has crashed for good", "the plan names a node that may be gone")
		} else if nemesis.StopsForGood(bound) {
			v.Crashed = append(v.Crashed, nemesis.HitBy(bound)...)
			hitLeader = hitLeader || slices.Contains(nemesis.HitBy(bound), v.Leader)
		}
	}
	return v.Crashed, hitLeader
}

func TestDrawnSchedulesStayWithinCrashStop(t *testing.T) {
	for _, c := range []struct {
		nodes, crashesMax int
		roles             cluster.Roles
	}{{2, 0, nil}, {3, 1, nil}, {5, 2, nil}, {7, 2, tieredRoles}} {
		p := nemesis.Profile{
			Nodes: nodes(c.nodes), Roles: c.roles, Kinds: nemesis.Kinds(), Duration: 40 * time.Second, CrashStop: true,
			Recover: 10 * time.Second, MajorityServes: true,
		}
		most, leaderKills := 0, 0
		for _, name := range []string{MixedProfile, nemesis.DefaultMix, "adaptive", "crashes", "storm"} {
			mix, err := FindMix(nil, name)
			require.NoError(t, err)

			for seed := range uint64(20) {
				rng := rand.New(rand.NewPCG(seed, 0))
				s, err := mix.Plan(rng, p)
				require.NoError(t, err)
				s, err = p.FitCrashStop(rng, s)
				require.NoError(t, err)

				// Only these name a node whatever happens, and the run skips them if it is gone.
				s = slices.DeleteFunc(s, func(s nemesis.Step) bool {
					return s.Scene == "transfer-to-lagging-node" || s.Fault != nil && s.Fault.Kind() == "transfer"
				})
				crashed, hitLeader := playCrashes(t, p, s, rng)
				most = max(most, len(crashed))
				if hitLeader {
					leaderKills++
				}
			}
		}
		require.Equal(t, c.crashesMax, most, "%d nodes", c.nodes)
		require.Equal(t, c.crashesMax > 0, leaderKills > 30, "%d nodes, %d kills of a leader", c.nodes, leaderKills)
	}
}

func TestScenesWithoutRestartsKillOnlyTheLeaderOnce(t *testing.T) {
	p := nemesis.Profile{Nodes: nodes(5), Kinds: nemesis.Kinds(), CrashStop: true}
	for _, s := range builtIn {
		if s.lacks(p) != nil {
			continue
		}
		steps := s.steps(newDraws(p, rand.New(rand.NewPCG(1, 0))), "1s", 1)
		kills := slices.DeleteFunc(steps, func(step nemesis.Step) bool { return !nemesis.StopsForGood(step.Fault) })
		if len(kills) > 0 {
			require.Len(t, kills, 1, s.name)
			require.Equal(t, nemesis.Kill{Targets: leader}, kills[0].Fault, s.name)
		}
	}
}
