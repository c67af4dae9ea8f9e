package experiment_test

import (
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness"
	"senkei/history"
	"senkei/internal/run/experiment"
	"senkei/nemesis"
	"senkei/nemesis/scenes"
)

func TestAStoredSpecIsReadAsItWasSaved(t *testing.T) {
	nodes := []history.NodeID{"n1", "n2", "n3"}
	dir := harness.Dir(t.TempDir())

	for _, mix := range scenes.Mixes() {
		faults, err := mix.Plan(rand.New(rand.NewPCG(1, 3)), nemesis.Profile{Nodes: nodes, Kinds: nemesis.Kinds(), Duration: time.Minute})
		if err != nil { // the profile needs more of the store
			continue
		}
		spec := experiment.Spec{Test: harness.Test{Nodes: nodes, Seed: 7, Skip: nemesis.Skip{"pause"}}, Faults: faults, Disks: true}
		require.NoError(t, spec.Save(dir))

		read, err := experiment.ReadSpec(dir)
		require.NoError(t, err)
		require.Equal(t, spec.Test, read.Test)
		require.True(t, read.Disks)

		// A drawn fault also caches the links that it cuts, which its injection works out again.
		require.Len(t, read.Faults, len(faults))
		for i, step := range read.Faults {
			require.Equal(t, faults[i].Fault.Kind(), step.Fault.Kind())
			step.Fault = faults[i].Fault
			require.Equal(t, faults[i], step, mix.Name)
		}
	}
	require.FileExists(t, filepath.Join(string(dir), experiment.InputFile))
}

func TestAnInputThatCannotBeReadIsNamed(t *testing.T) {
	dir := t.TempDir()
	_, err := experiment.ReadSpec(harness.Dir(dir))
	require.ErrorIs(t, err, fs.ErrNotExist)

	require.NoError(t, os.WriteFile(filepath.Join(dir, experiment.InputFile), []byte(`{"version": 2}`), 0o644))
	_, err = experiment.ReadSpec(harness.Dir(dir))
	require.ErrorContains(t, err, "input.json: it has version 2")
}

func TestDroppingExpectationsLeavesTheFaults(t *testing.T) {
	faults, err := nemesis.ReadSchedule(strings.NewReader(`
- {at: 3s, for: 2s, expect: {leader: none}}
- {at: 1s, for: 5s, fault: kill, targets: followers, expect: {commits: none}}
`), nemesis.Kinds())
	require.NoError(t, err)
	spec := experiment.Spec{Faults: faults}

	plain := spec.WithoutExpectations()
	require.False(t, plain.HasExpectations())
	require.Len(t, plain.Faults, 1)
	require.Equal(t, []string{"kill"}, plain.Faults.Kinds())
	require.NotEmpty(t, spec.Faults[1].Expect, "the original is unchanged")
}

func TestAControlRunHasNoFaultThatTheUserSkipped(t *testing.T) {
	require.Len(t, experiment.Spec{}.Control().Faults, 1)
	require.Empty(t, experiment.Spec{Test: harness.Test{Skip: nemesis.Skip{"kill"}}}.Control().Faults)
}

func TestBisectionFindsTheShortestPrefixThatFails(t *testing.T) {
	for limit := range 20 {
		for want := range limit + 1 {
			got, err := experiment.ShortestPrefix(limit, func(n int) (bool, error) { return n >= want, nil })
			require.NoError(t, err)
			require.Equal(t, want, got)
		}
	}
}
