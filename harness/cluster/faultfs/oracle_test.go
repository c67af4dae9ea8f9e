//go:build linux && !portable

package faultfs

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// oracle is an in-memory model of a disk. It keeps two complete images, the visible and the synced one,
// whereas a Disk keeps only their difference.
type oracle struct {
	seen, synced map[string]*inode // by path
	// together maps each name to the names that changed atomically with it since its last sync.
	together map[string][]string
}

type inode struct{ seen, synced string }

func newOracle() *oracle {
	return &oracle{map[string]*inode{}, map[string]*inode{}, map[string][]string{}}
}

func (o *oracle) syncName(path string) {
	others := o.together[path]
	delete(o.together, path)
	if o.seen[path] == nil {
		delete(o.synced, path)
	} else {
		o.synced[path] = o.seen[path]
	}
	for _, other := range others {
		o.syncName(other)
	}
}

func (o *oracle) cutPower() {
	for _, i := range o.synced {
		i.seen = i.synced
	}
	o.seen, o.together = maps.Clone(o.synced), map[string][]string{}
}

func (o *oracle) files() map[string]string {
	all := map[string]string{}
	for path, i := range o.seen {
		all[path] = i.seen
	}
	return all
}

func filesOn(t require.TestingT, d *Disk) map[string]string {
	all := map[string]string{}
	for _, dir := range dirs {
		entries, err := os.ReadDir(filepath.Join(d.Data(), dir))
		require.NoError(t, err)
		for _, e := range entries {
			if !e.IsDir() {
				text, err := os.ReadFile(filepath.Join(d.Data(), dir, e.Name()))
				require.NoError(t, err)
				all[filepath.Join(dir, e.Name())] = string(text)
			}
		}
	}
	return all
}

var dirs = []string{".", "a", "b"}

func syncPath(t require.TestingT, path string) {
	file, err := os.Open(path)
	require.NoError(t, err)
	require.NoError(t, file.Sync())
	require.NoError(t, file.Close())
}

// The disk must match the oracle after each of a series of power cuts.
func TestAnyHistoryOfWritesLeavesWhatWasSynced(t *testing.T) {
	d := newDisk(t)
	rapid.Check(t, func(t *rapid.T) {
		require.NoError(t, d.whileUnmounted(func() error { return d.clear() }))
		for _, dir := range dirs[1:] {
			require.NoError(t, os.Mkdir(filepath.Join(d.Data(), dir), 0o755))
			syncPath(t, filepath.Join(d.Data(), dir))
		}
		o := newOracle()
		paths := rapid.Custom(func(t *rapid.T) string {
			return filepath.Join(rapid.SampledFrom(dirs).Draw(t, "dir"),
				rapid.SampledFrom([]string{"x", "y"}).Draw(t, "name"))
		})
		exists := func(t *rapid.T) string {
			if len(o.seen) == 0 {
				t.Skip("there is no file")
			}
			return rapid.SampledFrom(slices.Sorted(maps.Keys(o.seen))).Draw(t, "file")
		}
		on := func(path string) string { return filepath.Join(d.Data(), path) }
		t.Repeat(map[string]func(*rapid.T){
			"": func(t *rapid.T) { require.Equal(t, o.files(), filesOn(t, d)) },
			"write": func(t *rapid.T) {
				path := paths.Draw(t, "file")
				if o.seen[path] == nil {
					o.seen[path] = &inode{}
				}
				text := []byte(o.seen[path].seen)
				at := rapid.IntRange(0, len(text)+1).Draw(t, "at")
				data := rapid.SliceOfN(rapid.Byte(), 1, 6000).Draw(t, "data")
				text = append(text, make([]byte, max(0, at+len(data)-len(text)))...)
				copy(text[at:], data)
				o.seen[path].seen = string(text)
				file, err := os.OpenFile(on(path), os.O_CREATE|os.O_WRONLY, 0o644)
				require.NoError(t, err)
				_, err = file.WriteAt(data, int64(at))
				require.NoError(t, err)
				require.NoError(t, file.Close())
			},
			"truncate": func(t *rapid.T) {
				path := exists(t)
				i := o.seen[path]
				size := rapid.IntRange(0, len(i.seen)+10).Draw(t, "size")
				i.seen = string(append([]byte(i.seen), make([]byte, 10)...)[:size])
				require.NoError(t, os.Truncate(on(path), int64(size)))
			},
			"sync": func(t *rapid.T) {
				path := exists(t)
				o.seen[path].synced = o.seen[path].seen
				o.syncName(path)
				syncPath(t, on(path))
			},
			"sync directory": func(t *rapid.T) {
				dir := rapid.SampledFrom(dirs).Draw(t, "dir")
				for _, name := range []string{"x", "y"} {
					o.syncName(filepath.Join(dir, name))
				}
				syncPath(t, on(dir))
			},
			"settle": func(t *rapid.T) {
				for _, i := range o.seen {
					i.synced = i.seen
				}
				o.synced, o.together = maps.Clone(o.seen), map[string][]string{}
				require.NoError(t, d.Settle())
			},
			"rename": func(t *rapid.T) {
				from, to := exists(t), paths.Draw(t, "to")
				if from == to {
					t.Skip("it has this name")
				}
				o.seen[to] = o.seen[from]
				delete(o.seen, from)
				o.together[from], o.together[to] = append(o.together[from], to), append(o.together[to], from)
				require.NoError(t, os.Rename(on(from), on(to)))
			},
			"remove": func(t *rapid.T) {
				path := exists(t)
				delete(o.seen, path)
				require.NoError(t, os.Remove(on(path)))
			},
			"cut": func(t *rapid.T) {
				o.cutPower()
				require.NoError(t, d.CutPower(nil))
			},
		})
	})
}

// clear empties a disk that is not mounted.
func (d *Disk) clear() error {
	for _, dir := range []string{d.backingData} {
		entries, err := os.ReadDir(dir)
		if err != nil {
			continue
		}
		for _, e := range entries {
			if err := os.RemoveAll(filepath.Join(dir, e.Name())); err != nil {
				return err
			}
		}
	}
	return d.clearKept()
}
