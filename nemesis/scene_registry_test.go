package nemesis

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestNoTwoScenesShareAName(t *testing.T) {
	kinds := maintainedProfile().Kinds
	for _, s := range kinds.scenes() {
		require.NotEmpty(t, s.summary, s.name)
		for _, name := range []string{s.name, s.storedName()} {
			found, ok := kinds.findScene(name)
			require.True(t, ok, name)
			require.Equal(t, s.summary, found.summary, name)
		}
	}
}

func TestACrashPointIsPlayedFromItsName(t *testing.T) {
	p := Profile{Nodes: nodes(3), Kinds: Kinds(), Duration: time.Minute}
	for _, call := range diskCalls {
		running := Crash{Targets: everyNode, When: "after", Call: call, Files: "list of *.log", Power: call == "sync"}
		for _, crash := range []Crash{running, running.InRestart(), running.InCatchUp()} {
			mix, err := FindMix(CrashScene{Crash: crash}.Name())
			require.NoError(t, err)
			s, err := mix.Plan(rand.New(rand.NewPCG(1, 3)), p)
			require.NoError(t, err)

			var faults []Fault
			for _, step := range reread(t, s) {
				faults = append(faults, step.Fault)
			}
			require.Contains(t, faults, crash)
		}
	}
}

func TestOnlyAWholeNameIsACrashPoint(t *testing.T) {
	for _, name := range []string{"kill after rename of ", "kill after flush of log", "pause after rename of log", "kill after rename of log, power"} {
		_, ok := Kinds().FindScene(name)
		require.False(t, ok, name)
	}
}

func TestSkippingACrashPointAlsoSkipsItWithoutARestart(t *testing.T) {
	const point = "kill after rename of log"
	require.True(t, Skip{point}.CoversScene(point+withoutRestart))
	require.False(t, Skip{point + withoutRestart}.CoversScene(point))
}

func TestSkippingARequestSkipsItsScenes(t *testing.T) {
	p := maintainedProfile()
	p.Skip = Skip{"compact"}
	_, err := Script(rand.New(rand.NewPCG(1, 3)), p, "compact and a kill")
	require.ErrorIs(t, err, ErrSkipped)
}
