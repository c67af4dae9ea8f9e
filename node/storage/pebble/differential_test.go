package pebble

import (
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/storage"
	"senkei/node/storage/memory"
	"senkei/node/storage/storagetest"
)

// generator draws valid random writes. It uses few names, from both ends of the key order, so that writes collide.
type generator struct{ *rand.Rand }

func (d generator) between(low, high uint64) uint64 { return low + d.Uint64N(high-low+1) }

func (d generator) name() string { return []string{"\x00", "a", "ab", "\U0010ffff"}[d.IntN(4)] }

func (d generator) item() kv.Item {
	item := kv.Item{Value: []string{"", "v", "\x00longer"}[d.IntN(3)], Revision: d.between(1, 1000)}
	if d.IntN(3) == 0 {
		item.Lease, item.Renewed = []uint32{1, 1<<32 - 1}[d.IntN(2)], d.between(0, 1)*2000
	}
	return item
}

func (d generator) session() kv.Session {
	return kv.Session{Seq: d.between(1, 99), Index: d.between(1, 99), Result: kv.Result{Code: kv.Done, Value: d.name()}}
}

// persist draws a batch that may install the staged snapshot, and may replace the log's tail several times.
func (d generator) persist(at storage.Extent) (batch []replica.Persist) {
	for range d.between(1, 3) {
		var p replica.Persist
		if s := at.Staging; s != nil && s.Complete && s.Meta.Index >= at.Applied {
			p.Install = &raft.Install{Meta: s.Meta, KeepLog: s.Meta.Index <= at.Last && d.IntN(2) == 0}
			at, _ = at.Install(*p.Install)
		}
		p.Entries = storagetest.Entries(d.between(max(at.Applied+1, at.Last-min(at.Last, 3)), at.Last+1), 1, d.IntN(6))
		for i, e := range p.Entries {
			p.Entries[i] = []raft.Entry{
				{Index: e.Index, Term: 1, Data: fmt.Append(nil, d.Int())}, {Index: e.Index, Term: 1, Kind: raft.NoOp},
				{Index: e.Index, Term: 1, Kind: raft.Reconfigure, Configuration: &storagetest.Voters},
			}[d.IntN(3)]
		}
		if p.Install == nil && len(p.Entries) == 0 || d.IntN(2) == 0 {
			p.Hard = &raft.HardState{Term: d.between(1, 99), Vote: []raft.ID{raft.None, "n2"}[d.IntN(2)]}
		}
		at, _ = at.Entries(p.Entries)
		batch = append(batch, p)
	}
	return batch
}

func (d generator) apply(at storage.Extent) (changes []kv.Change) {
	for i := range d.between(0, at.Last-at.Applied) {
		c := kv.Change{Applied: at.Applied + 1 + i}
		if d.IntN(4) > 0 { // else it changes nothing but the index
			c.Items = map[string]*kv.Item{d.name(): nil, d.name(): new(d.item())}
			c.Sessions = map[string]*kv.Session{d.name(): nil, d.name(): new(d.session())}
		}
		changes = append(changes, c)
	}
	return changes
}

func (d generator) stage(at storage.Extent) replica.Stage {
	s := replica.Stage{Meta: storagetest.Meta(d.between(at.Applied, at.Last+2), 1), Chunk: kv.Chunk{
		Items:    []kv.ItemRecord{{Key: d.name(), Item: d.item()}, {Key: d.name(), Item: d.item()}},
		Sessions: []kv.SessionRecord{{Client: d.name(), Session: d.session()}}, Last: d.IntN(2) == 0,
	}}
	if at.Staging != nil && !at.Staging.Complete && d.IntN(3) > 0 {
		s.Meta, s.Number = at.Staging.Meta, at.Staging.Next
	}
	return s
}

// This is checked after each call, restart and power cut. The tests of package storage also cut the power
// within calls.
func TestRecordsAndSyncsMatchMemoryStore(t *testing.T) {
	for seed := range uint64(4) {
		d, fs, twin := generator{rand.New(rand.NewPCG(seed, 0))}, vfs.NewCrashableMem(), memory.New()
		var syncs atomic.Int64
		counted := func() vfs.FS {
			return errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
				if isLog(op) && (op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData) {
					syncs.Add(1)
				}
				return nil
			}))
		}
		s := open(t, counted())
		both := func(synced int64, call func(storage.Store) error) {
			before := syncs.Load()
			require.NoError(t, call(twin))
			require.NoError(t, call(s))
			require.Equal(t, synced, syncs.Load()-before, "seed %d", seed)
		}
		if seed%2 == 0 {
			both(1, func(s storage.Store) error { return s.Bootstrap(replica.Founding(storagetest.Voters)) })
			require.ErrorContains(t, s.Bootstrap(replica.Founding(storagetest.Voters)), "it holds data of a cluster already")
		}
		for step := range 150 {
			switch at := twin.Extent(); d.IntN(10) {
			case 0, 1, 2:
				batch := d.persist(at)
				both(1, func(s storage.Store) error { return s.Persist(batch) })
				if d.IntN(8) == 0 {
					fs = fs.CrashClone(vfs.CrashCloneCfg{})
					require.NoError(t, s.Close())
					s = open(t, counted())
				}
			case 3, 4:
				changes := d.apply(at)
				both(0, func(s storage.Store) error { return s.Apply(changes) })
			case 5, 6, 7:
				chunk := d.stage(at)
				both(0, func(s storage.Store) error { return s.Stage(chunk) })
			case 8:
				meta := storagetest.Meta(d.between(at.Base, at.Applied), 1)
				both(0, func(s storage.Store) error { return s.Compact(meta) })
			case 9:
				both(1, func(s storage.Store) error { return s.Persist([]replica.Persist{{Token: 1}}) })
				require.NoError(t, s.Close())
				s = open(t, counted())
			}
			require.Equal(t, twin.Extent(), s.Extent(), "seed %d, step %d", seed, step)
			require.Equal(t, storagetest.Load(t, twin), storagetest.Load(t, s), "seed %d, step %d", seed, step)
		}
		require.Greater(t, s.Extent().Generation, uint64(2))
		require.NoError(t, s.Close())
	}
}
