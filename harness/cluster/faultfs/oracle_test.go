//go:build linux && !portable

package faultfs

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
	"pgregory.net/rapid"

	"senkei/harness/cluster/diskloss"
)

// oracle knows what a power cut may leave. It looks at the whole disk after each call, and remembers every version of
// each file and directory entry since its last sync. It knows nothing of undo logs or dependencies.
type oracle struct {
	t       *rapid.T
	root    string
	byInode map[uint64]*versions
	byPath  map[string]*versions // at present
}

// versions is the past of one file or directory, oldest first.
type versions struct {
	isDir    bool
	synced   bool // so it must keep a name, unless the program removes the last
	contents [][]byte
	entries  map[string][]*versions // nil stands for no file
}

var oracleNames = []string{"x", "y", "z"}

// newOracle takes all present files for synced.
func newOracle(t *rapid.T, d *Disk) *oracle {
	o := &oracle{t: t, root: d.backingData, byInode: map[uint64]*versions{}}
	o.observe()
	for path := range o.byPath {
		o.sync(path)
	}
	return o
}

func (o *oracle) observe() {
	existed := slices.Collect(maps.Values(o.byPath))
	o.byPath = map[string]*versions{}
	var visit func(path string) *versions
	visit = func(path string) *versions {
		file := fileAt(filepath.Join(o.root, path))
		if !file.exists() {
			return nil
		}
		v := o.byInode[file.inode]
		if !slices.Contains(existed, v) { // inodes are reused
			v = &versions{isDir: file.isDir, contents: [][]byte{{}}, entries: map[string][]*versions{}}
			for _, name := range oracleNames {
				v.entries[name] = []*versions{nil}
			}
			o.byInode[file.inode] = v
			existed = append(existed, v)
		}
		o.byPath[path] = v
		if !v.isDir {
			v.contents = slices.CompactFunc(append(v.contents, o.read(path)), bytes.Equal)
			return v
		}
		for _, name := range oracleNames {
			v.entries[name] = append(v.entries[name], visit(filepath.Join(path, name)))
		}
		return v
	}
	visit(".")
}

func (o *oracle) read(path string) []byte {
	data, err := os.ReadFile(filepath.Join(o.root, path))
	require.NoError(o.t, err)
	return data
}

func latest[T any](all []T) []T { return all[len(all)-1:] }

func (o *oracle) sync(path string) {
	v := o.byPath[path]
	v.synced = true
	v.contents = latest(v.contents)
	for name, all := range v.entries {
		v.entries[name] = latest(all)
	}
	for ; path != "."; path = filepath.Dir(path) {
		entries := o.byPath[filepath.Dir(path)].entries
		entries[filepath.Base(path)] = latest(entries[filepath.Base(path)])
	}
}

// checkCut checks what a power cut has left. If torn is false, it must have left no unsynced data.
func (o *oracle) checkCut(torn bool) {
	left := map[*versions]bool{}
	var visit func(path string, allowed []*versions)
	visit = func(path string, allowed []*versions) {
		v := o.byInode[fileAt(filepath.Join(o.root, path)).inode]
		require.True(o.t, slices.Contains(allowed, v), "the name %s is in no state that it had since its sync", path)
		left[v] = true
		switch {
		case v == nil:
		case v.isDir:
			for _, name := range oracleNames {
				visit(filepath.Join(path, name), v.entries[name])
			}
		case torn:
			o.checkTorn(path, v.contents)
		default:
			require.Equal(o.t, v.contents[0], o.read(path), path)
		}
	}
	visit(".", []*versions{o.byPath["."]})
	for path, v := range o.byPath {
		require.True(o.t, left[v] || !v.synced, "%s was synced, and has vanished", path)
	}
}

// checkTorn requires that each sector of a file is that of one version, padded with zeros.
func (o *oracle) checkTorn(path string, contents [][]byte) {
	data := o.read(path)
	var sizes []int
	for _, version := range contents {
		sizes = append(sizes, len(version))
	}
	between := slices.Min(sizes) < len(data) && len(data) < slices.Max(sizes) && len(data)%sectorBytes == 0
	require.True(o.t, between || slices.Contains(sizes, len(data)), "%s has %d bytes, and had %v", path, len(data), sizes)
	for at := 0; at < len(data); at += sectorBytes {
		sector := data[at:min(at+sectorBytes, len(data))]
		known := slices.ContainsFunc(contents, func(version []byte) bool {
			padded := make([]byte, len(sector))
			copy(padded, version[min(at, len(version)):])
			return bytes.Equal(padded, sector)
		})
		require.True(o.t, known, "%s never held the sector at %d", path, at)
	}
}

// pick draws the path of a file or directory that fits.
func (o *oracle) pick(fits func(*versions) bool) string {
	paths := slices.DeleteFunc(slices.Sorted(maps.Keys(o.byPath)), func(path string) bool { return !fits(o.byPath[path]) })
	if len(paths) == 0 {
		o.t.Skip("there is no such file")
	}
	return rapid.SampledFrom(paths).Draw(o.t, "path")
}

func (o *oracle) file() string { return o.pick(func(v *versions) bool { return !v.isDir }) }

func (o *oracle) belowRoot() string {
	return o.pick(func(v *versions) bool { return v != o.byPath["."] })
}

// entry draws a path that may or may not exist.
func (o *oracle) entry() string {
	dir := o.pick(func(v *versions) bool { return v.isDir })
	return filepath.Join(dir, rapid.SampledFrom(oracleNames).Draw(o.t, "name"))
}

func TestSyncedDataNeverVanishes(t *testing.T) {
	for frontEnd, newDisk := range frontEnds {
		t.Run(frontEnd, func(t *testing.T) {
			d := newDisk(t)
			rapid.Check(t, func(t *rapid.T) {
				p := newProgram(t, d)
				for range 2 {
					o := newOracle(t, d)
					t.Repeat(randomCalls(p, o))
					var rng *rand.Rand
					if seed := rapid.Uint64().Draw(t, "seed"); seed%4 != 0 {
						rng = rand.New(rand.NewPCG(seed, 0))
					}
					if rapid.Bool().Draw(t, "in order") {
						require.NoError(t, d.CutPowerInOrder(rng))
						require.False(t, diskloss.Cut{Losses: d.Losses()}.BreaksOrder(), "%+v", d.Losses())
						o.checkCut(true) // a journal may have committed a truncation
					} else {
						require.NoError(t, d.CutPower(rng))
						o.checkCut(rng != nil)
					}
				}
			})
		})
	}
}

// randomCalls returns actions for rapid. Changes of names may fail, and must then leave no trace.
func randomCalls(p program, o *oracle) map[string]func(*rapid.T) {
	number := func(label string) int64 { return 300 * rapid.Int64Range(0, 30).Draw(o.t, label) }
	text := func() string {
		return strings.Repeat(rapid.StringMatching("[a-z]").Draw(o.t, "letter"), 1+int(number("length")))
	}
	return map[string]func(*rapid.T){
		"": func(*rapid.T) { o.observe() },
		"create": func(*rapid.T) {
			if path := o.entry(); o.byPath[path] == nil {
				p.create(path, text())
			}
		},
		"write":    func(*rapid.T) { p.write(o.file(), number("at"), text()) },
		"truncate": func(*rapid.T) { p.truncate(o.file(), number("size")) },
		"allocate": func(t *rapid.T) {
			p.allocate(o.file(), rapid.SampledFrom([]uint32{0, punchHole}).Draw(t, "mode"), number("at"), 1+number("length"))
		},
		"mkdir":  func(*rapid.T) { _ = p.mkdir(o.entry()) },
		"link":   func(*rapid.T) { _ = p.link(o.file(), o.entry()) },
		"remove": func(*rapid.T) { _ = p.remove(o.belowRoot()) },
		"rename": func(t *rapid.T) {
			flags := rapid.SampledFrom([]uint{0, unix.RENAME_EXCHANGE, unix.RENAME_NOREPLACE}).Draw(t, "flags")
			_ = p.rename(o.belowRoot(), o.entry(), flags)
		},
		"sync": func(*rapid.T) {
			path := o.pick(func(*versions) bool { return true })
			p.sync(path)
			o.sync(path)
		},
	}
}
