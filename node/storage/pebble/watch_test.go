package pebble

import (
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
	"senkei/node/raft"
	"senkei/node/storage/storagetest"
)

// writeEntry appends an entry to the log. Two such entries overflow the first memtable, and so start a new *.log file.
func writeEntry(s *Store) error {
	entry := raft.Entry{Index: s.Extent().Last + 1, Term: 1, Data: make([]byte, 150<<10)}
	return s.Persist(storagetest.Persist([]raft.Entry{entry}))
}

// exercise takes a directory through its first start, new and recycled logs, flushes, compactions and restarts. It stops
// at the first error, and counts the acknowledged entries.
func exercise(fs vfs.FS, acknowledged *atomic.Int64) error {
	for _, steps := range []string{"", "wwfwfw", "w"} {
		s, err := Open("data", Options{FS: fs})
		if err != nil {
			return err
		}
		for _, step := range steps {
			if step == 'f' {
				_ = s.failure.guard(s.db.Flush) // Close returns the error
			} else if writeEntry(s) == nil {
				acknowledged.Add(1)
			}
		}
		if err := s.Close(); err != nil {
			return err
		}
	}
	return nil
}

// needsSpace reports whether an operation can fail on a full disk.
func needsSpace(op errorfs.Op) bool {
	return slices.Contains([]errorfs.OpKind{
		errorfs.OpCreate, errorfs.OpReuseForWrite, errorfs.OpRename, errorfs.OpFileWrite,
		errorfs.OpFileSync, errorfs.OpFileSyncData, errorfs.OpFileSyncTo,
	}, op.Kind)
}

func TestADiskThatFailsAtAnyWriteGivesAnErrorAndLosesNothing(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	for name, fails := range map[string]func(count, first int64) bool{
		"for good": func(count, first int64) bool { return count >= first },
		"once":     func(count, first int64) bool { return count == first },
	} {
		t.Run(name, func(t *testing.T) {
			for first := int64(1); ; first++ {
				disk := vfs.NewMem()
				var count, acknowledged atomic.Int64
				err := exercise(errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
					if needsSpace(op) && fails(count.Add(1), first) {
						return errorfs.ErrInjected
					}
					return nil
				})), &acknowledged)
				if count.Load() < first {
					require.NoError(t, err)
					return
				}
				require.ErrorIs(t, err, errorfs.ErrInjected, "write %d", first)

				requireNoLoss(t, disk)
				s := open(t, disk)
				require.GreaterOrEqual(t, len(storagetest.Load(t, s).Entries), int(acknowledged.Load()), "write %d", first)
				require.NoError(t, s.Close())
			}
		})
	}
}

func TestAFailedStartLeavesNoTableBehind(t *testing.T) {
	fs := newBrokenFS(func(op errorfs.Op) bool { return op.Kind == errorfs.OpFileWrite && filepath.Ext(op.Path) == ".sst" })
	s := open(t, fs)
	require.NoError(t, writeEntry(s))
	require.NoError(t, s.Close())
	before := list(t, fs, "*")

	fs.broken.Store(true)
	_, err := Open("data", Options{FS: fs})
	require.ErrorIs(t, err, errorfs.ErrInjected)
	require.Equal(t, before, list(t, fs, "*"))
}
