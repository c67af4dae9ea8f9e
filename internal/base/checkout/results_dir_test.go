package checkout

import (
	"os"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func TestRunsStayOutOfAPackageNamedStore(t *testing.T) {
	for file, want := range map[string]string{
		"store/store.go":             "senkei-runs",
		"store/bolt/bolt.go":         "senkei-runs",
		"main.go":                    "store",
		"store/kv/2030/test.json":    "store",
		"store/kv/2030/case_test.go": "store",
		"store/latest/case_test.go":  "store",
	} {
		t.Chdir(t.TempDir())
		require.NoError(t, os.CopyFS(".", fstest.MapFS{file: {}}))
		require.Equal(t, want, ResultsDir(), file)
	}
}
