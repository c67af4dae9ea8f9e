package record_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/record/rundir"
)

func TestLocate(t *testing.T) {
	root := t.TempDir()
	write := func(parts ...string) string {
		path := filepath.Join(append([]string{root}, parts...)...)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte("x"), 0o644))
		return path
	}
	run := write("senkei", "kv", "1", "test.json")
	edn := write("jepsen", "etcd", "1", "history.edn")
	write("jepsen", "etcd", "1", "jepsen.log")
	write("jepsen", "etcd", "1", "results.edn")
	crashed := write("jepsen", "etcd", "2", "jepsen.log")
	file := write("a.csv")
	for path, want := range map[string]string{
		file: file, filepath.Dir(edn): edn, filepath.Dir(crashed): crashed, filepath.Dir(run): filepath.Join(filepath.Dir(run), "history.jsonl"),
	} {
		got, isRun, err := rundir.Locate(path)
		require.NoError(t, err)
		require.Equal(t, want, got)
		require.Equal(t, filepath.Dir(run) == path, isRun)
	}
	for path, says := range map[string]string{
		filepath.Join(root, "jepsen"):         "name one of them, such as " + filepath.Dir(edn),
		filepath.Join(root, "jepsen", "etcd"): "name one of them, such as " + filepath.Dir(edn),
		filepath.Join(root, "senkei"):         "name one of them, such as " + filepath.Dir(run),
		t.TempDir():                           "is not a run",
		filepath.Join(root, "nowhere"):        "no such file or directory; name a run directory",
	} {
		_, _, err := rundir.Locate(path)
		require.ErrorContains(t, err, says)
	}
}
