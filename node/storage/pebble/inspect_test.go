package pebble

import (
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"senkei/node/internal/pebbledir"
)

// list returns the sorted paths of the store's files that match a pattern.
func list(t *testing.T, fs vfs.FS, pattern string) (paths []string) {
	names, err := fs.List("data")
	require.NoError(t, err)
	for _, name := range slices.Sorted(slices.Values(names)) {
		if matches, _ := filepath.Match(pattern, name); matches {
			paths = append(paths, fs.PathJoin("data", name))
		}
	}
	return paths
}

func requireNoLoss(t *testing.T, fs vfs.FS) {
	t.Helper()
	found, err := pebbledir.Inspect("data", fs)
	require.NoError(t, err, "%s", fs)
	require.Empty(t, found.Loss, "%s", fs)
}

func TestACrashAtAnyMomentIsNotTakenForALoss(t *testing.T) {
	disk := vfs.NewCrashableMem()
	rng := rand.New(rand.NewPCG(1, 2))
	var acknowledged atomic.Int64
	var crashing sync.Mutex
	crash := func(op errorfs.Op) error {
		if op.Kind.ReadOrWrite() == errorfs.OpIsRead {
			return nil
		}
		crashing.Lock()
		defer crashing.Unlock()

		hasWrites := acknowledged.Load() > 0
		for _, percent := range []int{0, 50, 100} {
			left := disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: rng})
			found, err := pebbledir.Inspect("data", left)
			assert.NoError(t, err, "%s", left)
			assert.Empty(t, found.Loss, "%s", left)
			assert.False(t, hasWrites && found.Blank, "%s", left)
		}
		return nil
	}
	require.NoError(t, exercise(errorfs.Wrap(disk, errorfs.InjectorFunc(crash)), &acknowledged))
}

// written returns a closed directory after the given steps: w writes an entry, f flushes, and r restarts.
func written(t *testing.T, steps string) vfs.FS {
	fs := vfs.NewMem()
	s := open(t, fs)
	for _, step := range steps {
		switch step {
		case 'w':
			require.NoError(t, writeEntry(s))
		case 'f':
			require.NoError(t, s.db.Flush())
		case 'r':
			require.NoError(t, s.Close())
			s = open(t, fs)
		}
	}
	require.NoError(t, s.Close())
	return fs
}

func TestAStartThatHasDeletedTheOldLogButCreatedNoNewOneIsNoLoss(t *testing.T) {
	disk := written(t, "w")
	old := list(t, disk, "*.log")
	_, err := Open("data", Options{FS: errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpCreate && isLog(op) {
			return errorfs.ErrInjected
		}
		return nil
	}))})
	require.ErrorIs(t, err, errorfs.ErrInjected)
	_ = disk.Remove(old[0]) // unless Pebble was quicker

	require.Empty(t, list(t, disk, "*.log"))
	requireNoLoss(t, disk)
}

func TestLostLogsAreNoticed(t *testing.T) {
	all := func(logs []string) []string { return logs }
	oldest := func(logs []string) []string { return logs[:1] }
	second := func(logs []string) []string { return logs[1:2] }
	newest := func(logs []string) []string { return logs[len(logs)-1:] }
	for _, c := range []struct {
		says, steps string
		lost        func(logs []string) []string
		emptied     bool
		loss        string
		orphans     int
		blank       bool
	}{
		{says: "all before a flush", steps: "ww", lost: all, loss: "newest *.log file is missing", blank: true},
		{says: "all after a flush", steps: "wfw", lost: all, loss: "newest *.log file is missing"},
		{says: "all after a restart", steps: "wrw", lost: all, loss: "newest *.log file is missing"},
		{says: "the only one in use", steps: "wfw", lost: newest, loss: "newest *.log file is missing"},
		{says: "the first", steps: "ww", lost: oldest, loss: "is missing or cut short", orphans: 1, blank: true},
		{says: "the first after a restart", steps: "wrwwwwwwww", lost: oldest, loss: "is missing or cut short", orphans: 1},
		{says: "the first after a flush", steps: "wfwwww", lost: oldest, loss: ".log is missing", orphans: 1},
		{says: "one in the middle", steps: "wwwwww", lost: second, loss: "is missing or cut short", orphans: 1},
		{says: "one that was flushed", steps: "wfw", lost: oldest},
		{says: "the only one emptied", steps: "w", lost: all, emptied: true, blank: true},
		{says: "all emptied after a flush", steps: "wfw", lost: all, emptied: true, loss: "are empty"},
		{says: "the first emptied", steps: "wrwwwwwwww", lost: oldest, emptied: true, loss: "is missing or cut short", orphans: 1},
		{says: "one emptied that was flushed", steps: "wfw", lost: oldest, emptied: true},
	} {
		t.Run(c.says, func(t *testing.T) {
			fs := written(t, c.steps)
			requireNoLoss(t, fs)
			for _, path := range c.lost(list(t, fs, "*.log")) {
				require.NoError(t, fs.Remove(path))
				if c.emptied {
					empty, err := fs.Create(path, vfs.WriteCategoryUnspecified)
					require.NoError(t, err)
					require.NoError(t, empty.Close())
				}
			}

			found, err := pebbledir.Inspect("data", fs)
			require.NoError(t, err)
			require.Equal(t, c.loss == "", found.Loss == "", found.Loss)
			require.Contains(t, found.Loss, c.loss)
			require.Len(t, found.Orphans, c.orphans)
			require.Equal(t, c.blank, found.Blank)
		})
	}
}

func TestAMissingMarkerOrManifestIsAnError(t *testing.T) {
	for pattern, want := range map[string]string{
		"marker.manifest.*": "marker.manifest", "marker.format-version.*": "marker.format-version",
		"marker.*": "marker.manifest", "MANIFEST-*": "MANIFEST-",
	} {
		fs := written(t, "wrw")
		for _, path := range list(t, fs, pattern) {
			require.NoError(t, fs.Remove(path))
		}
		_, err := pebbledir.Inspect("data", fs)
		require.ErrorContains(t, err, "its file "+want)
	}
}
