package storage_test

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/checker/checkertest"
	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/storage"
	"senkei/node/storage/memory"
	"senkei/node/storage/pebble"
	"senkei/node/storage/storagetest"
)

// contents is the complete state of a store.
type contents struct {
	disk   replica.Disk
	extent storage.Extent
}

func contentsOf(t require.TestingT, m *memory.Store) contents {
	return contents{storagetest.Load(t, m), m.Extent()}
}

// storePair runs a Pebble store and a memory store side by side, and tracks the contents that a power cut
// may leave. Calls are atomic and ordered, so a crash must leave the state after some call, no earlier
// than the last durable one. The memory store never holds a mix of generations, a gap in the chunks, or a
// compaction without its state. So this also rules those out.
type storePair struct {
	fs     *vfs.MemFS
	pebble *pebble.Store
	memory *memory.Store

	mu       sync.Mutex
	possible []contents // the states that a crash may leave, oldest first; the first is durable
}

func newTwins(t require.TestingT) *storePair {
	tw := &storePair{fs: vfs.NewCrashableMem(), memory: memory.New()}
	tw.possible = []contents{contentsOf(t, tw.memory)}
	tw.pebble = open(t, tw.fs)
	return tw
}

// latest returns the contents if there is no crash.
func (tw *storePair) latest() contents { return tw.possible[len(tw.possible)-1] }

// write applies a call to both stores. A crash during the call may or may not preserve it.
func (tw *storePair) write(t require.TestingT, c call) {
	require.NoError(t, c.do(tw.memory))
	after := contentsOf(t, tw.memory)
	if c.leaves == nothing {
		require.Equal(t, tw.latest(), after)
	} else {
		tw.mu.Lock()
		tw.possible = append(tw.possible, after)
		tw.mu.Unlock()
	}
	require.NoError(t, c.do(tw.pebble))
	if c.leaves == durable {
		tw.mu.Lock()
		tw.possible = []contents{after}
		tw.mu.Unlock()
	}
}

// crash returns the disk as a power cut might leave it now, and the contents that it may hold. The
// disk keeps all synced data, and a random percentage of the other blocks.
func (tw *storePair) crash(percent int, rng *rand.Rand) (*vfs.MemFS, []contents) {
	tw.mu.Lock()
	defer tw.mu.Unlock()
	return tw.fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: rng}), slices.Clone(tw.possible)
}

// recovered opens a disk after a crash and returns which of the possible contents it holds.
func recovered(t require.TestingT, fs vfs.FS, possible []contents) (*pebble.Store, int) {
	s := open(t, fs)
	found := storagetest.Load(t, s)
	for i, c := range possible {
		if reflect.DeepEqual(found, c.disk) && reflect.DeepEqual(s.Extent(), c.extent) {
			return s, i
		}
	}
	require.FailNow(t, "the crash left what never was there", "found %+v after %+v", found, possible[0].disk)
	return nil, 0
}

// requireTwin checks the memory store's durable state, and that its power losses leave exactly the allowed contents.
func (tw *storePair) requireTwin(t require.TestingT) {
	require.Equal(t, len(tw.possible)-1, tw.memory.Unsynced())
	requireDurable(t, tw.possible[0].disk, tw.memory)
	for keep, want := range tw.possible {
		m := tw.memory.Clone()
		m.PowerLoss(keep)
		require.Equal(t, want, contentsOf(t, m))
		require.Zero(t, m.Unsynced())
		requireDurable(t, want.disk, m)
	}
}

// requireDurable compares the memory store's durable state with want.
func requireDurable(t require.TestingT, want replica.Disk, m *memory.Store) {
	require.Equal(t, want.Hard, m.DurableHard())
	first := want.Base.Index
	terms := []uint64{want.Base.Term}
	for _, entry := range want.Entries {
		terms = append(terms, entry.Term)
	}
	for i, want := range terms {
		term, ok := m.DurableTerm(first + uint64(i))
		require.True(t, ok)
		require.Equal(t, want, term)
	}
	for _, index := range []uint64{first - 1, first + uint64(len(terms))} {
		_, ok := m.DurableTerm(index)
		require.False(t, ok, "entry %d", index)
	}
}

// call is one call of a script.
type call struct {
	leaves leaves
	do     func(s storage.Store) error
}

// leaves says how much of a call's work survives a crash.
type leaves int

const (
	nothing leaves = iota // the call wrote nothing
	perhaps               // all of it, or none
	durable               // all of it, and all earlier calls
)

// allCalls returns every kind of call, in an order that a server might use. Large values make Pebble
// switch to new logs and tables in between.
func allCalls() []call {
	large := func(index uint64) kv.Change { return storagetest.Put(index, "large", strings.Repeat("v", 300<<10)) }
	apply := func(changes ...kv.Change) call {
		return call{perhaps, func(s storage.Store) error { return s.Apply(changes) }}
	}
	stage := func(meta raft.SnapshotMeta, number uint64, last bool) call {
		return call{perhaps, func(s storage.Store) error { return s.Stage(storagetest.Chunk(meta, number, last)) }}
	}
	write := func(batch ...replica.Persist) call {
		return call{durable, func(s storage.Store) error { return s.Persist(batch) }}
	}
	compact := func(index uint64) call {
		return call{perhaps, func(s storage.Store) error { return s.Compact(storagetest.Meta(index, 1)) }}
	}
	hard := func(term uint64) replica.Persist {
		return replica.Persist{Hard: &raft.HardState{Term: term, Vote: "n2"}}
	}
	abandoned, kept, whole := storagetest.Meta(20, 2), storagetest.Meta(10, 1), storagetest.Meta(30, 3)
	return []call{
		{durable, func(s storage.Store) error { return s.Bootstrap(replica.Founding(storagetest.Voters)) }},
		write(hard(2)),
		write(storagetest.Persist(storagetest.Entries(2, 1, 12))...),
		apply(storagetest.Put(2, "a", "2"), storagetest.Put(3, "b", "3")),
		apply(large(4)),
		compact(3),
		apply(storagetest.Put(5, "a", "5")),
		compact(5),
		stage(abandoned, 0, false), stage(abandoned, 1, false),
		stage(kept, 0, false), apply(large(6)), stage(kept, 1, false), stage(kept, 2, true),
		write(storagetest.Install(kept, true)...),
		write(append([]replica.Persist{hard(3)}, storagetest.Persist(storagetest.Entries(12, 2, 4))...)...),
		apply(storagetest.Put(11, "a", "11"), large(12)),
		compact(12),
		stage(whole, 0, false), stage(whole, 1, true),
		write(append(storagetest.Install(whole, false), storagetest.Persist(storagetest.Entries(31, 3, 2))...)...),
		apply(storagetest.Put(31, "a", "31")),
		compact(31),
		write(hard(9)),
	}
}

// TestPowerCutLeavesPrefixOfCalls cuts the power between calls, and within each call before every
// sync and directory change. (An unsynced write leaves nothing behind.)
func TestPowerCutLeavesPrefixOfCalls(t *testing.T) {
	tw := newTwins(t)
	require.NoError(t, tw.pebble.Close()) // reopened below, with hooks
	type cut struct {
		fs       *vfs.MemFS
		possible []contents
	}
	var cuts []cut
	var cutting sync.Mutex // Pebble writes from several goroutines
	rng := rand.New(rand.NewPCG(1, 2))
	cutNow := func() {
		cutting.Lock()
		defer cutting.Unlock()
		for _, percent := range []int{0, 50} {
			fs, possible := tw.crash(percent, rng)
			cuts = append(cuts, cut{fs, possible})
		}
	}
	var opened atomic.Bool
	tw.pebble = open(t, errorfs.Wrap(tw.fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if opened.Load() && op.Kind.ReadOrWrite() == errorfs.OpIsWrite && op.Kind != errorfs.OpFileWrite {
			cutNow()
		}
		return nil
	})))
	opened.Store(true)
	for _, c := range allCalls() {
		tw.write(t, c)
		cutNow()
		tw.requireTwin(t)
	}
	require.NoError(t, tw.pebble.Close())

	rng.Shuffle(len(cuts), func(i, j int) { cuts[i], cuts[j] = cuts[j], cuts[i] })
	cuts = cuts[:checkertest.Cases(len(cuts))]
	for _, c := range cuts {
		after, i := recovered(t, c.fs, c.possible)
		if d := c.possible[i].disk; d.Staged != nil {
			require.NoError(t, after.Stage(storagetest.Chunk(d.Staged.Meta, d.Staged.Next, true)), "what follows fits")
			require.NoError(t, after.Persist(storagetest.Install(d.Staged.Meta, false)))
			require.Equal(t, storagetest.State(d.Staged.Meta, d.Staged.Next+1), storagetest.Load(t, after).State)
		}
		require.NoError(t, after.Close())
	}
	t.Logf("%d power cuts", len(cuts))
}

func TestCompactionNeverSurvivesWithoutState(t *testing.T) {
	tw := newTwins(t)
	for _, c := range allCalls()[:4] {
		tw.write(t, c)
	}
	tw.write(t, call{perhaps, func(s storage.Store) error { return s.Compact(storagetest.Meta(3, 1)) }})
	fs, _ := tw.crash(0, nil)
	after := open(t, fs)
	tw.memory.PowerLoss(0)
	for _, s := range []storage.Store{after, tw.memory} {
		found := storagetest.Load(t, s)
		require.Equal(t, uint64(1), found.Base.Index)
		require.Equal(t, uint64(1), found.State.Applied)
		require.Len(t, found.Entries, 12, "the log is there to apply it again")
	}
	require.NoError(t, after.Close())
	require.NoError(t, tw.pebble.Close())
}

// TestPebbleHoldsWhatMemoryHolds applies the same random calls to both stores, with restarts and
// power cuts in between.
func TestPebbleHoldsWhatMemoryHolds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tw := newTwins(t)
		rng := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		t.Repeat(map[string]func(t *rapid.T){
			"persist": func(t *rapid.T) {
				batch, leaves := drawBatch(t, tw.latest().disk), nothing
				if len(batch) > 0 {
					leaves = durable
				}
				tw.write(t, call{leaves, func(s storage.Store) error { return s.Persist(batch) }})
			},
			"apply": func(t *rapid.T) {
				changes, leaves := drawChanges(t, tw.latest().disk), nothing
				if len(changes) > 0 {
					leaves = perhaps
				}
				tw.write(t, call{leaves, func(s storage.Store) error { return s.Apply(changes) }})
			},
			"stage": func(t *rapid.T) {
				chunk := drawChunk(t, tw.latest().extent)
				tw.write(t, call{perhaps, func(s storage.Store) error { return s.Stage(chunk) }})
			},
			"install": func(t *rapid.T) {
				staged, at := tw.latest().extent.Staging, tw.latest().extent
				if staged == nil || !staged.Complete || staged.Meta.Index < at.Applied {
					t.Skip("nothing to install")
				}
				keep := staged.Meta.Index <= at.Last && rapid.Bool().Draw(t, "keep")
				batch := storagetest.Install(staged.Meta, keep)
				if !keep {
					batch[0].Entries = storagetest.Entries(staged.Meta.Index+1, 1, rapid.IntRange(0, 3).Draw(t, "entries"))
				}
				tw.write(t, call{durable, func(s storage.Store) error { return s.Persist(batch) }})
			},
			"compact": func(t *rapid.T) {
				at := tw.latest().extent
				meta := storagetest.Meta(rapid.Uint64Range(at.Base, at.Applied).Draw(t, "until"), 1)
				tw.write(t, call{perhaps, func(s storage.Store) error { return s.Compact(meta) }})
			},
			"restart": func(t *rapid.T) {
				require.NoError(t, tw.pebble.Close())
				tw.pebble = open(t, tw.fs)
			},
			"power cut": func(t *rapid.T) {
				fs, possible := tw.crash(rapid.SampledFrom([]int{0, 50}).Draw(t, "percent"), rng)
				require.NoError(t, tw.pebble.Close())
				after, kept := recovered(t, fs, possible)
				tw.memory.PowerLoss(kept)
				tw.fs, tw.pebble, tw.possible = fs, after, possible[kept:kept+1]
			},
			"": func(t *rapid.T) {
				require.Equal(t, tw.latest(), contentsOf(t, tw.memory))
				require.Equal(t, tw.latest(), contents{storagetest.Load(t, tw.pebble), tw.pebble.Extent()})
				tw.requireTwin(t)
			},
		})
		require.NoError(t, tw.pebble.Close())
	})
}

// drawChunk draws a valid chunk: the next one of the staged snapshot, or the first one of a new snapshot.
func drawChunk(t *rapid.T, at storage.Extent) replica.Stage {
	last := rapid.Bool().Draw(t, "last")
	if at.Staging != nil && !at.Staging.Complete && rapid.Bool().Draw(t, "go on") {
		return storagetest.Chunk(at.Staging.Meta, at.Staging.Next, last)
	}
	return storagetest.Chunk(storagetest.Meta(rapid.Uint64Range(at.Applied, at.Last+3).Draw(t, "snapshot"), 1), 0, last)
}

// drawBatch draws Persist effects that are valid for d: new entries, replacements of unapplied
// entries, and hard states.
func drawBatch(t *rapid.T, d replica.Disk) []replica.Persist {
	var batch []replica.Persist
	last := d.Base.Index + uint64(len(d.Entries))
	for range rapid.IntRange(0, 3).Draw(t, "effects") {
		var effect replica.Persist
		if rapid.Bool().Draw(t, "hard") {
			effect.Hard = &raft.HardState{Term: rapid.Uint64().Draw(t, "term"), Vote: "n1"}
		}
		first := rapid.Uint64Range(d.State.Applied+1, last+1).Draw(t, "first")
		if n := rapid.IntRange(0, 4).Draw(t, "entries"); n > 0 {
			effect.Entries = storagetest.Entries(first, 1, n)
			effect.Entries[0].Data = rapid.SliceOfN(rapid.Byte(), 1, 4).Draw(t, "data")
			last = first + uint64(n) - 1
		}
		batch = append(batch, effect)
	}
	return batch
}

func drawChanges(t *rapid.T, d replica.Disk) []kv.Change {
	var changes []kv.Change
	until := rapid.Uint64Range(d.State.Applied, d.Base.Index+uint64(len(d.Entries))).Draw(t, "until")
	for index := d.State.Applied + 1; index <= until; index++ {
		change := storagetest.Put(index, rapid.StringN(1, 2, -1).Draw(t, "key"), "v")
		change.Sessions = map[string]*kv.Session{"c": {Seq: index, Index: index}, "d": nil}
		changes = append(changes, change)
	}
	return changes
}
