package campaignrunner

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/internal/campaign/matrix"
)

func TestAMatrixIsValidOnlyIfItsOfferedRunsWereCarriedOut(t *testing.T) {
	valid, absent := matrix.Outcome{Status: matrix.Valid}, matrix.Outcome{Status: matrix.NotOffered}
	failed, full := matrix.Outcome{Status: matrix.Failed}, matrix.Outcome{Status: matrix.Failed, DiskFull: true}
	for _, c := range []struct {
		all      []matrix.Outcome
		status   checker.Status
		obstacle Obstacle
	}{
		{[]matrix.Outcome{valid, absent}, checker.Valid, NoObstacle},
		{[]matrix.Outcome{absent}, checker.Unknown, NothingOffered},
		{[]matrix.Outcome{valid, failed}, checker.Unknown, RunFailed},
		{[]matrix.Outcome{{Status: matrix.Violation}, full}, checker.Invalid, DiskFull},
	} {
		whole, err := TallyMatrix(t.Context(), c.all, nil)
		require.NoError(t, err)
		require.Equal(t, c.status, whole.Verdict().Status, c.all)
		require.Equal(t, c.obstacle, ObstacleOf(c.all), c.all)
	}
}

func TestGivenFieldsReplaceThoseOfAMatrixFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "nightly.yaml")
	require.NoError(t, os.WriteFile(file, []byte("systems: [etcd]\nworkloads: [register]\n"), 0o644))

	m, err := ReadMatrix(matrix.Matrix{Systems: []string{"node"}}, file)
	require.NoError(t, err)
	require.Equal(t, "nightly", m.Name)
	require.Equal(t, []string{"node"}, m.Systems)
	require.Equal(t, []string{"register"}, m.Workloads)
}
