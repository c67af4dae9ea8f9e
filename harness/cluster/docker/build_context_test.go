package docker

import (
	"os"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/compose/services"
)

func TestAFolderOfRunsIsInTheBuildContextOnlyIfItIsAPackageToo(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, fstest.MapFS{
		"runs/latest": {}, "runs/kv/1/test.json": {},
		"store/latest": {}, "store/kv/1/test.json": {}, "store/store.go": {},
	}))

	r, err := buildRecipe(services.Build{Context: dir, Inline: "FROM scratch"})
	require.NoError(t, err)
	require.Contains(t, r.files, "store/store.go")
	require.NotContains(t, r.dirs, "runs")
}
