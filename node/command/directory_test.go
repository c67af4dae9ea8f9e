package command

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/storage/pebble"
	"senkei/node/storage/storagetest"
)

// memberDirectory returns the directory of the member n1. Each element of runs is the number of large entries that one
// run of the node has stored. A restart flushes the earlier runs to tables.
func memberDirectory(t *testing.T, runs ...int) string {
	dir := t.TempDir()
	for i, entries := range runs {
		store, err := pebble.Open(dir, pebble.Options{})
		require.NoError(t, err)
		if i == 0 && entries > 0 {
			require.NoError(t, store.Bootstrap(replica.Founding(storagetest.Voters)))
		}
		for range entries {
			entry := raft.Entry{Index: store.Extent().Last + 1, Term: 1, Data: make([]byte, 200<<10)}
			require.NoError(t, store.Persist(storagetest.Persist([]raft.Entry{entry})))
		}
		require.NoError(t, store.Close())
	}
	identity := `{"own": "A", "others": {"n2": "B"}, "cluster_id": "c"}`
	require.NoError(t, os.WriteFile(filepath.Join(dir, "disks.json"), []byte(identity), 0o644))
	return dir
}

func glob(t *testing.T, dir, pattern string) []string {
	paths, err := filepath.Glob(filepath.Join(dir, pattern))
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	return paths
}

func force(t *testing.T, id, dir string) int {
	return run(t.Context(), []string{"--id", id, "--data", dir, "--force-new-cluster"}, io.Discard, io.Discard)
}

func TestADirectoryThatHasLostFilesIsRefusedAndLeftAsItIs(t *testing.T) {
	empty := func(path string) error { return os.Truncate(path, 0) }
	for _, c := range []struct {
		says    string
		runs    []int
		pattern string
		damage  func(path string) error
		want    string
	}{
		{"logs deleted", []int{1}, "*.log", os.Remove, "newest *.log file is missing"},
		{"logs deleted after a flush", []int{1, 1}, "*.log", os.Remove, "newest *.log file is missing"},
		{"logs emptied", []int{1}, "*.log", empty, "its database is missing or empty"},
		{"tables deleted", []int{1, 1}, "*.sst", os.Remove, "file does not exist"},
		{"manifests deleted", []int{1, 1}, "MANIFEST-*", os.Remove, "its file MANIFEST-"},
		{"manifests emptied", []int{1, 1}, "MANIFEST-*", empty, "is empty or damaged"},
		{"markers deleted", []int{1, 1}, "marker.*", os.Remove, "its file marker.manifest"},
	} {
		t.Run(c.says, func(t *testing.T) {
			dir := memberDirectory(t, c.runs...)
			for _, path := range glob(t, dir, c.pattern) {
				require.NoError(t, c.damage(path))
			}
			before := glob(t, dir, "*")

			for _, mode := range []string{"--peers=n1=127.0.0.1:1", "--join=127.0.0.1:1"} {
				var stderr strings.Builder
				args := []string{
					"--id", "n1", "--data", dir, mode,
					"--peer-listen", "127.0.0.1:0", "--peer-advertise", "127.0.0.1:1", "--client-listen", "127.0.0.1:0",
				}
				require.Equal(t, exitFailed, run(t.Context(), args, io.Discard, &stderr))
				require.Contains(t, stderr.String(), c.want)
				require.NotContains(t, stderr.String(), "empty directory")
				require.Equal(t, before, glob(t, dir, "*"))
			}
		})
	}
}

func TestANodeThatHasMetItsClusterButStoredNoEntryMayStart(t *testing.T) {
	require.NoError(t, checkWhole(memberDirectory(t, 0)))
}

func TestOnlyASuccessfulRecoveryLiftsTheRefusal(t *testing.T) {
	dir := memberDirectory(t, 1, 1)
	for _, path := range glob(t, dir, "*.log") {
		require.NoError(t, os.Remove(path))
	}

	require.Equal(t, exitFailed, force(t, "n9", dir))
	require.ErrorContains(t, checkWhole(dir), "newest *.log file is missing")
	require.Zero(t, force(t, "n1", dir))
	require.NoError(t, checkWhole(dir))
}

func TestARecoverySetsAsideTheLogsAfterALostOne(t *testing.T) {
	dir := memberDirectory(t, 5)
	logs := glob(t, dir, "*.log")
	require.NoError(t, os.Remove(logs[1]))
	require.ErrorContains(t, checkWhole(dir), "is missing or cut short")

	require.Zero(t, force(t, "n1", dir))
	require.FileExists(t, logs[2]+".orphan")
	require.NoError(t, checkWhole(dir))
}

func TestAStartAfterARecordedLossLeavesTheDatabaseAlone(t *testing.T) {
	dir := memberDirectory(t, 1)
	identity := `{"own": "A", "others": {}, "data_loss": "it had another disk before"}`
	require.NoError(t, os.WriteFile(filepath.Join(dir, "disks.json"), []byte(identity), 0o644))
	before := glob(t, dir, "*")

	var stderr strings.Builder
	args := []string{"--id", "n1", "--data", dir, "--peers=n1=127.0.0.1:1"}
	require.Equal(t, exitFailed, run(t.Context(), args, io.Discard, &stderr))
	require.Contains(t, stderr.String(), "it had another disk before")
	require.Equal(t, before, glob(t, dir, "*"))
}
