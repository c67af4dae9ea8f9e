package memory

import (
	"fmt"
	"slices"

	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/storage"
)

// Store keeps a replica's data in memory. It is not safe for concurrent use.
//
// It syncs at the same points as the on-disk store in package pebble. Persist and Bootstrap sync everything
// written so far. Apply, Stage and Compact do not sync. Unsynced writes survive until you call PowerLoss.
// (The on-disk store can also lose them when its process is killed.)
//
// A Store makes shallow copies. The caller may reuse the slices that it passes in, and modify the slices and
// maps that Load returns. Anything nested deeper is shared and read-only: entry data, configurations, the
// maps in a change, the records in a chunk, and the contents of values.
type Store struct {
	durable  image
	unsynced []write        // the writes not yet in the durable image, in order
	extent   storage.Extent // including unsynced writes
}

var _ storage.Store = (*Store)(nil)

// New returns an empty store.
func New() *Store { return &Store{durable: emptyImage()} }

// Clone returns a copy of the store, so that tests can try several outcomes of one power loss.
func (m *Store) Clone() *Store {
	return &Store{durable: m.durable.clone(), unsynced: slices.Clone(m.unsynced), extent: m.extent}
}

// Extent returns a summary of the store's contents, including unsynced writes. See [storage.Extent].
func (m *Store) Extent() storage.Extent { return m.extent }

// Load returns a copy of the contents, including unsynced writes. It fails if an entry is damaged.
func (m *Store) Load() (replica.Disk, error) {
	written := m.durable.clone()
	for _, w := range m.unsynced {
		written.apply(w)
	}
	disk, err := written.load()
	if err != nil {
		return replica.Disk{}, fmt.Errorf("load from memory: %w", err)
	}
	return disk, nil
}

// Bootstrap implements storage.Store.
func (m *Store) Bootstrap(d replica.Disk) error {
	before, err := m.Load()
	var after storage.Extent
	if err == nil {
		after, err = m.extent.Bootstrap(before, d)
	}
	if err != nil {
		return fmt.Errorf("bootstrap in memory: %w", err)
	}
	m.write(write{after: after}, synced)
	disk := &m.durable.disk
	disk.Hard, disk.Base, disk.State.Applied = d.Hard, d.Base, d.State.Applied
	return nil
}

// Persist stores the whole batch and makes it durable. As in Pebble, an empty batch syncs nothing.
func (m *Store) Persist(batch []replica.Persist) error {
	after, err := m.extent.Persist(batch)
	if err != nil {
		return fmt.Errorf("persist in memory: %w", err)
	}
	if len(batch) == 0 {
		return nil
	}
	m.write(write{persists: batch, after: after}, synced)
	return nil
}

// Apply stores changes of the key-value state, as in Pebble.
func (m *Store) Apply(changes []kv.Change) error {
	after, err := m.extent.Apply(changes)
	if err != nil {
		return fmt.Errorf("apply in memory: %w", err)
	}
	if len(changes) > 0 {
		m.write(write{changes: changes, after: after}, unsynced)
	}
	return nil
}

// Stage stores one chunk of a snapshot that is being received. It behaves like the on-disk store's Stage method.
func (m *Store) Stage(s replica.Stage) error {
	after, err := m.extent.Stage(s)
	if err != nil {
		return fmt.Errorf("stage in memory: %w", err)
	}
	m.write(write{stage: &s, after: after}, unsynced)
	return nil
}

// Compact removes the beginning of the log, as in Pebble.
func (m *Store) Compact(meta raft.SnapshotMeta) error {
	after, err := m.extent.Compact(meta)
	if err != nil {
		return fmt.Errorf("compact in memory: %w", err)
	}
	m.write(write{compact: &meta, after: after}, unsynced)
	return nil
}

// Failed returns a nil channel, because a memory store never fails.
func (m *Store) Failed() <-chan error { return nil }

// Close does nothing. Load still works after Close.
func (m *Store) Close() error { return nil }

// These constants name the values of the sync argument of Store.write.
const (
	unsynced = false
	synced   = true
)

// write adds w to the store. With sync set, w and all earlier writes become durable.
func (m *Store) write(w write, sync bool) {
	m.extent = w.after
	if sync {
		m.settle(len(m.unsynced))
		m.durable.apply(w)
		return
	}
	// Copy the slices, because the caller may reuse them.
	w.persists, w.changes = slices.Clone(w.persists), slices.Clone(w.changes)
	m.unsynced = append(m.unsynced, w)
}

// settle makes the first n unsynced writes durable, and discards the remaining unsynced writes.
func (m *Store) settle(n int) {
	for _, w := range m.unsynced[:n] {
		m.durable.apply(w)
	}
	clear(m.unsynced)
	m.unsynced = m.unsynced[:0]
}

// Unsynced returns how many writes a power loss could lose. These are the calls of Apply, Stage and Compact since the
// last sync, not counting calls that wrote nothing.
func (m *Store) Unsynced() int { return len(m.unsynced) }

// PowerLoss simulates a power loss. The oldest keep unsynced writes survive, and the rest are dropped.
// PowerLoss panics unless 0 <= keep <= Unsynced().
func (m *Store) PowerLoss(keep int) {
	if keep < 0 || keep > len(m.unsynced) {
		panic(fmt.Sprintf("memory: a power loss that keeps %d of %d unsynced writes", keep, len(m.unsynced)))
	}
	m.settle(keep)
	m.extent = m.durable.extent
}

// DurableHard returns the hard state that survives any power loss.
func (m *Store) DurableHard() raft.HardState { return m.durable.disk.Hard }

// DurableTerm returns the term of the durable log entry at index. It also knows the term of the last entry that
// was compacted away. ok is false for any other index. Simulated corruption (see [Store.Rot]) does not affect the
// result.
func (m *Store) DurableTerm(index uint64) (term uint64, ok bool) { return m.durable.term(index) }

// DurableBase returns the last index that has been compacted out of the durable log. Every entry up to that index
// has been applied to the stored key-value state.
func (m *Store) DurableBase() uint64 { return m.durable.disk.Base.Index }

// Rot simulates bit rot in the log entry at index. Until that entry is replaced or compacted, Load fails,
// just as the Pebble store does on a checksum mismatch. Rot returns false if there is no such durable entry.
func (m *Store) Rot(index uint64) bool {
	if index <= m.extent.Base || index > min(m.extent.Last, m.durable.extent.Last) {
		return false
	}
	if !slices.Contains(m.durable.damaged, index) {
		m.durable.damaged = append(m.durable.damaged, index)
	}
	return true
}
