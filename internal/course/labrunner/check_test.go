package labrunner

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/internal/course/labs"
)

func TestOnlyClustersJudgeADifferenceFromTheRealCode(t *testing.T) {
	difference := &labs.Finding{Differs: true, Unknown: true}
	for _, canSimulate := range []bool{true, false} {
		status, needsClusters := Grade(difference, canSimulate)
		require.Equal(t, checker.Unknown, status)
		require.Equal(t, canSimulate, needsClusters)
	}

	status, needsClusters := Grade(&labs.Finding{Rule: "a rule"}, true)
	require.Equal(t, checker.Invalid, status)
	require.False(t, needsClusters)
}

// fakeSolution returns a solution that records its commands. If simErr is set, they all fail with it, and leave a
// saved failure.
func fakeSolution(t *testing.T, simErr error, commands *[]string) Solution {
	return Solution{dir: t.TempDir(), options: Options{
		RealNodes:  true,
		IsExitCode: func(error) bool { return true },
		Exec: func(_, dir string, args ...string) error {
			*commands = append(*commands, args[0])
			if simErr != nil {
				path := filepath.Join(dir, "store", "sim", "swarm-1", "failure.json")
				require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
				require.NoError(t, os.WriteFile(path, nil, 0o600))
				later := time.Now().Add(time.Hour) // the file system's clock may lag
				require.NoError(t, os.Chtimes(path, later, later))
			}
			return simErr
		},
	}}
}

func TestRealNodesFollowAValidSimulation(t *testing.T) {
	var commands []string
	shrunk, err := fakeSolution(t, nil, &commands).RunClusters("1", func() {})
	require.NoError(t, err)
	require.Empty(t, shrunk)
	require.Equal(t, []string{"sim", "run"}, commands)
}

func TestAFailedSimulationIsShrunk(t *testing.T) {
	var commands []string
	invalid := errors.New("exit code 1")
	shrunk, err := fakeSolution(t, invalid, &commands).RunClusters("1", func() {})
	require.ErrorIs(t, err, invalid)
	require.Equal(t, filepath.Join("store", "sim", "swarm-1-shrunk", "failure.json"), shrunk)
	require.Equal(t, []string{"sim", "shrink"}, commands)
}
