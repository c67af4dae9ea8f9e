//go:build unix

package systemcheck

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared"
	"senkei/internal/dev/golden"
)

func TestValidationStopsIfProgramFailsToStart(t *testing.T) {
	d := readInTempDir(t, `system: tiny
promise: {consistency: none}
ports: {client: 0}
processes: {server: {binary: /bin/true}}
program:
  run: [sh, -c, "echo >> starts; echo no such file >&2; exit 1"]
  objects: {register: [read, write, cas], store: [txn]}
`)
	var told strings.Builder
	validation := NewValidation(d, declared.Options{}, &told)
	require.NoError(t, validation.System().Ready(t.Context(), cluster.Node{ID: "n1"}))
	wrong, err := validation.Run(t.Context(), &fakeStore{})
	require.NoError(t, err)
	golden.Says(t, wrong)
	golden.Says(t, told.String())
	starts, err := os.ReadFile(filepath.Join(d.Folder(), "starts"))
	require.NoError(t, err)
	require.Equal(t, "\n", string(starts), "it was started once")
}
