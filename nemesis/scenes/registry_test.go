package scenes

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/nemesis"
)

func TestNoTwoScenesShareAName(t *testing.T) {
	kinds := maintainedProfile().Kinds
	for _, s := range allScenes(kinds) {
		require.NotEmpty(t, s.summary, s.name)
		for _, name := range []string{s.name, ID(s.name)} {
			found, ok := findScene(kinds, name)
			require.True(t, ok, name)
			require.Equal(t, s.summary, found.summary, name)
		}
	}
}

func TestACrashPointIsPlayedFromItsName(t *testing.T) {
	p := nemesis.Profile{Nodes: nodes(3), Kinds: nemesis.Kinds(), Duration: time.Minute}
	for _, call := range nemesis.DiskCalls {
		running := nemesis.Crash{Targets: everyNode, When: "after", Call: call, Files: "list of *.log", Power: call == "sync"}
		for _, crash := range []nemesis.Crash{running, InRestart(running), InCatchUp(running)} {
			mix, err := FindMix(nil, CrashPoint{Crash: crash}.Name())
			require.NoError(t, err)
			s, err := mix.Plan(rand.New(rand.NewPCG(1, 3)), p)
			require.NoError(t, err)

			var faults []nemesis.Fault
			for _, step := range reread(t, s) {
				faults = append(faults, step.Fault)
			}
			require.Contains(t, faults, crash)
		}
	}
}

func TestOnlyAWholeNameIsACrashPoint(t *testing.T) {
	for _, name := range []string{"kill after rename of ", "kill after flush of log", "pause after rename of log", "kill after rename of log, power"} {
		_, ok := Find(nemesis.Kinds(), name)
		require.False(t, ok, name)
	}
}

func TestSkippingACrashPointAlsoSkipsItWithoutARestart(t *testing.T) {
	const point = "kill after rename of log"
	require.True(t, nemesis.Skip{point}.CoversScene(point+nemesis.WithoutRestart))
	require.False(t, nemesis.Skip{point + nemesis.WithoutRestart}.CoversScene(point))
}

func TestSkippingARequestSkipsItsScenes(t *testing.T) {
	p := maintainedProfile()
	p.Skip = nemesis.Skip{"compact"}
	_, err := Script(rand.New(rand.NewPCG(1, 3)), p, "compact and a kill")
	require.ErrorIs(t, err, nemesis.ErrSkipped)
}
