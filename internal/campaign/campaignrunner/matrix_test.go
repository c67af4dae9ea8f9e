package campaignrunner

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/campaign/matrix"
	"senkei/internal/run/systems"
)

func TestMatrixAcceptsFaultsThatADescriptionDefines(t *testing.T) {
	path := filepath.Join(t.TempDir(), "live.yaml")
	require.NoError(t, os.WriteFile(path, []byte(`system: live
promise: {consistency: linearizable}
endpoints: {a: "http://127.0.0.1:1"}
objects:
  register:
    read: {http: "GET /{{.Key}}", answers: [{status: 200, is: ok, value: .}]}
    write: {http: "PUT /{{.Key}}", body: "{{.Value}}", answers: [{status: 200, is: ok}]}
faults: {wobble: {inject: ["true"]}}
`), 0o600))
	faults := []string{"wobble", "kill,wobble"}
	_, err := MatrixOptions(matrix.Matrix{Systems: []string{path, systems.Reference}, Faults: faults})
	require.NoError(t, err)
	_, err = MatrixOptions(matrix.Matrix{Systems: []string{systems.Reference}, Faults: faults})
	require.ErrorContains(t, err, "wobble")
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
