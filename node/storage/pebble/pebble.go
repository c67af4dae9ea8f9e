package pebble

import (
	"cmp"
	"fmt"
	"log/slog"
	"maps"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"senkei/node/codec"
	"senkei/node/internal/pebbledir"
	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/storage"
)

// Store keeps a replica's data in a Pebble database. It is not safe for concurrent use. If the disk hangs,
// calls to Persist hang too.
type Store struct {
	db      *pebble.DB
	fs      *watchedFS
	failure *failure
	extent  storage.Extent
}

var _ storage.Store = (*Store)(nil)

// Options holds the optional arguments of Open.
type Options struct {
	FS     vfs.FS       // nil means the operating system's file system
	Logger *slog.Logger // receives Pebble's errors; nil discards them
}

// Open opens the store in dir, and creates it if necessary. It returns an error if the directory is already open, was
// written in an unsupported format, or cannot be written. It does not notice every lost file.
func Open(dir string, opts Options) (*Store, error) {
	failure := newFailure(dir, opts.Logger)
	if opts.FS == nil {
		opts.FS = vfs.Default
	}
	fs := &watchedFS{FS: opts.FS, failure: failure}
	db, err := pebble.Open(dir, pebbleOptions(fs, failure))
	if err != nil {
		// An error that follows a disk failure is only its consequence.
		return nil, cmp.Or(failure.get(), fmt.Errorf("open storage in %s: %w", dir, pebbledir.ExplainLock(err)))
	}

	p := &Store{db: db, fs: fs, failure: failure}
	if err := failure.get(); err != nil {
		_ = p.Close() // it returns the same error
		return nil, fmt.Errorf("open: %w", err)
	}
	if err := p.checkFormat(); err != nil {
		_ = p.Close() // nothing was written that closing could lose
		return nil, fmt.Errorf("open storage in %s: %w", dir, err)
	}
	if err := failure.guard(p.loadExtent); err != nil {
		_ = p.Close() // the store is unusable either way
		return nil, fmt.Errorf("open: %w", err)
	}
	return p, nil
}

// Extent returns a summary of the store's contents, including unsynced writes. See [storage.Extent].
func (p *Store) Extent() storage.Extent { return p.extent }

// Load returns the store's contents. An error identifies the damaged record.
func (p *Store) Load() (disk replica.Disk, err error) {
	err = p.failure.guard(func() error {
		d := newDecoder()
		if err := p.scan(nil, d.add); err != nil {
			return err
		}
		disk, err = d.result()
		return err
	})
	if err != nil {
		return replica.Disk{}, fmt.Errorf("load: %w", err)
	}
	return disk, nil
}

// Bootstrap durably stores the initial hard state, log base and applied index of a new cluster's member.
// It fails unless the store is blank.
func (p *Store) Bootstrap(d replica.Disk) error {
	before, err := p.Load()
	if err != nil {
		return fmt.Errorf("bootstrap: %w", err)
	}
	next := func() (storage.Extent, error) { return p.extent.Bootstrap(before, d) }
	return p.advance("bootstrap", next, pebble.Sync, func(b *pebble.Batch, _ storage.Extent) error {
		if err := b.Set([]byte{hardPrefix}, codec.Marshal(d.Hard), nil); err != nil {
			return err
		}
		if err := b.Set([]byte{statePrefix}, encodeState(0, d.State.Applied), nil); err != nil {
			return err
		}
		return b.Set([]byte{basePrefix}, codec.Marshal(d.Base), nil)
	})
}

// Persist writes the batch atomically, and returns once it is durable. The writes of all earlier calls to Apply,
// Stage and Compact are then durable too.
//
// If Persist fails with a disk error, the batch may or may not have been stored, and every later call fails too.
func (p *Store) Persist(batch []replica.Persist) error {
	next := func() (storage.Extent, error) { return p.extent.Persist(batch) }
	return p.advance("persist", next, pebble.Sync, func(b *pebble.Batch, _ storage.Extent) (err error) {
		at := p.extent
		for _, effect := range batch {
			if at, err = putEffect(b, at, effect); err != nil {
				return err
			}
		}
		if len(batch) > 0 && b.Empty() {
			return b.LogData(nil, nil) // an empty batch would not sync the earlier writes
		}
		return nil
	})
}

// Apply writes changes to the key-value state, in order. It updates the state and the applied index
// atomically. It does not wait for the disk, so a crash may lose the latest changes, but never only a part of
// a change.
//
// The log entries that produced the changes must already have been persisted, so that the state never gets
// ahead of the log.
func (p *Store) Apply(changes []kv.Change) error {
	next := func() (storage.Extent, error) { return p.extent.Apply(changes) }
	return p.advance("apply", next, pebble.NoSync, func(b *pebble.Batch, after storage.Extent) error {
		if len(changes) == 0 {
			return nil
		}
		if err := putChange(b, after.Generation, mergeChanges(changes)); err != nil {
			return err
		}
		return b.Set([]byte{statePrefix}, encodeState(after.Generation, after.Applied), nil)
	})
}

// Stage writes one chunk of a snapshot to the staging area. It does not wait for the disk, so a crash may lose the
// latest chunks. Chunk 0 discards whatever was staged before. Any other chunk must be the next chunk of the staged
// snapshot.
func (p *Store) Stage(s replica.Stage) error {
	next := func() (storage.Extent, error) { return p.extent.Stage(s) }
	return p.advance("stage", next, pebble.NoSync, func(b *pebble.Batch, after storage.Extent) error {
		return putChunk(b, p.extent, s, after.Staging)
	})
}

// Compact removes the log up to and including meta.Index. The entries up to that index must already have been
// applied.
//
// Compact does not wait for the disk. This is safe because Pebble's write-ahead log keeps batches in order,
// and a crash loses only the latest batches. If the removal survives a crash, so do the earlier writes that
// applied the removed entries to the state.
func (p *Store) Compact(meta raft.SnapshotMeta) error {
	next := func() (storage.Extent, error) { return p.extent.Compact(meta) }
	return p.advance("compact", next, pebble.NoSync, func(b *pebble.Batch, _ storage.Extent) error {
		return putLogStart(b, p.extent.Base, meta, meta.Index)
	})
}

// advance carries out one write to the database, and keeps p.extent, the in-memory summary of the database's
// contents, up to date.
//
// It calls "next" to validate the write and compute the new summary, and fill to build the batch. It then
// commits the batch. Errors are prefixed with verb.
func (p *Store) advance(
	verb string,
	next func() (storage.Extent, error),
	wait *pebble.WriteOptions,
	fill func(b *pebble.Batch, after storage.Extent) error,
) error {
	// Check for a disk failure first. After a failure p.extent is out of date, so "next" could return a
	// misleading error.
	if err := p.failure.get(); err != nil {
		return fmt.Errorf("%s: %w", verb, err)
	}
	after, err := next()
	if err != nil {
		return fmt.Errorf("%s in %s: %w", verb, p.failure.dir, err)
	}
	if err := p.write(wait, func(b *pebble.Batch) error { return fill(b, after) }); err != nil {
		return fmt.Errorf("%s: %w", verb, err)
	}
	p.extent = after
	return nil
}

// Failed returns a channel that delivers the disk's first failure, once. The process should then exit.
func (p *Store) Failed() <-chan error { return p.failure.first }

// Close releases the directory. It must be called once, after all other calls. It returns the first disk
// failure, if any.
func (p *Store) Close() error {
	if err := p.db.Close(); err != nil {
		p.failure.report(err)
	}
	if err := p.failure.get(); err != nil {
		p.fs.removeUnlisted()
		return fmt.Errorf("close: %w", err)
	}
	return nil
}

// loadExtent initializes p.extent from the database: where the log starts and ends, how much of it is applied,
// and how much of a snapshot has been received. It does not scan the items or the whole log.
func (p *Store) loadExtent() error {
	d := newDecoder()
	if err := p.scan(&pebble.IterOptions{UpperBound: []byte{itemPrefix}}, d.add); err != nil {
		return err
	}
	p.extent = storage.Extent{
		Base: d.disk.Base.Index, Last: d.disk.Base.Index, Applied: d.disk.State.Applied,
		Generation: d.generation, Staging: d.staging,
	}
	log, err := p.db.NewIter(&pebble.IterOptions{LowerBound: []byte{logPrefix}, UpperBound: []byte{logPrefix + 1}})
	if err != nil {
		return err
	}
	if log.Last() {
		p.extent.Last, err = logIndex(log.Key())
	}
	if closing := log.Close(); err == nil {
		err = closing
	}
	return err
}

// scan visits the records within the bounds in the order of their keys. It returns the
// first error from visit, or else the iterator's error.
func (p *Store) scan(bounds *pebble.IterOptions, visit func(key, value []byte) error) error {
	iter, err := p.db.NewIter(bounds)
	if err != nil {
		return err
	}
	for valid := iter.First(); valid && err == nil; valid = iter.Next() {
		var value []byte
		value, err = iter.ValueAndErr()
		if err == nil {
			err = visit(iter.Key(), value)
		}
	}
	if closing := iter.Close(); err == nil {
		err = closing
	}
	return err
}

func (p *Store) write(wait *pebble.WriteOptions, fill func(b *pebble.Batch) error) error {
	return p.failure.guard(func() error {
		b := p.db.NewBatch()
		if err := fill(b); err != nil {
			return err
		}
		if b.Empty() {
			return b.Close()
		}
		if err := b.Commit(wait); err != nil {
			return err
		}
		return b.Close()
	})
}

// putEffect adds the writes of one Persist effect to a batch. "at" summarizes the store before the effect,
// including where its log starts and ends. The result is the same summary after the effect.
func putEffect(b *pebble.Batch, at storage.Extent, effect replica.Persist) (after storage.Extent, err error) {
	if effect.Hard != nil {
		if err := b.Set([]byte{hardPrefix}, codec.Marshal(*effect.Hard), nil); err != nil {
			return at, err
		}
	}
	if effect.Install != nil {
		if err := putInstall(b, at, *effect.Install); err != nil {
			return at, err
		}
		if at, err = at.Install(*effect.Install); err != nil {
			return at, err
		}
	}
	if err := putEntries(b, at, effect.Entries); err != nil {
		return at, err
	}
	return at.Entries(effect.Entries)
}

func putEntries(b *pebble.Batch, at storage.Extent, entries []raft.Entry) error {
	if len(entries) == 0 {
		return nil
	}
	if err := deleteLog(b, entries[0].Index, at.Last); err != nil {
		return err
	}
	var value []byte
	for _, entry := range entries {
		value = appendEntry(value[:0], entry)
		if err := b.Set(logKey(entry.Index), value, nil); err != nil {
			return err
		}
	}
	return nil
}

// mergeChanges combines consecutive changes into one, so that each record is written only once. Repeats are
// common: every command of a client rewrites that client's session.
func mergeChanges(changes []kv.Change) kv.Change {
	if len(changes) == 1 {
		return changes[0]
	}
	all := kv.Change{
		Items:    make(map[string]*kv.Item, len(changes)),
		Sessions: make(map[string]*kv.Session, len(changes)),
	}
	for _, change := range changes {
		all.Applied = change.Applied
		maps.Copy(all.Items, change.Items)
		maps.Copy(all.Sessions, change.Sessions)
	}
	return all
}

func putChange(b *pebble.Batch, generation uint64, change kv.Change) error {
	var value []byte
	var err error
	for key, item := range change.Items {
		if item == nil {
			err = b.Delete(nameKey(itemPrefix, generation, key), nil)
		} else {
			value, err = putItem(b, generation, key, *item, value)
		}
		if err != nil {
			return err
		}
	}
	for client, session := range change.Sessions {
		if session != nil {
			value = codec.Marshal(*session)
		}
		if err := putOrDelete(b, nameKey(sessionPrefix, generation, client), value, session == nil); err != nil {
			return err
		}
	}
	return nil
}

func putOrDelete(b *pebble.Batch, key, value []byte, remove bool) error {
	if remove {
		return b.Delete(key, nil)
	}
	return b.Set(key, value, nil)
}
