package sweep

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/record/rundir"
	"senkei/internal/sim/simulation"
)

func TestFailuresDoNotOverwriteEachOther(t *testing.T) {
	name := filepath.Join(t.TempDir(), "sim", "swarm-1")
	save := func(f simulation.Failure) string {
		dir, err := makeFailureDir(f, name)
		require.NoError(t, err)
		f.Plan = simulation.Sandbox(1, true)
		require.NoError(t, rundir.WriteJSON(filepath.Join(string(dir), "failure.json"), f))
		return string(dir)
	}
	one, other := simulation.Failure{Class: "panic", Hash: "1", Node: "./one"}, simulation.Failure{
		Class: "panic", Hash: "1", Node: "./other",
	}
	require.Equal(t, name, save(one))
	require.Equal(t, name+"-2", save(other))
	require.Equal(t, name, save(one))
	require.Equal(t, name+"-2", save(other))
}
