package memory

import (
	"fmt"
	"maps"
	"slices"

	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/storage"
)

// A write holds the data of one call of Persist, Apply, Stage or Compact. A power loss keeps or drops a write
// as a whole.
type write struct {
	persists []replica.Persist
	changes  []kv.Change
	stage    *replica.Stage
	compact  *raft.SnapshotMeta
	after    storage.Extent // the store's extent after this write
}

// image is the content of a simulated disk. A Store has one image, which holds everything that is durable.
// Unsynced writes wait in a separate list, and become durable when the Store applies them to the image.
type image struct {
	disk    replica.Disk // its Staged field is not used
	staged  kv.State     // the chunks that extent.Staging describes
	extent  storage.Extent
	damaged []uint64 // indices of the log entries that are damaged
}

func emptyImage() image {
	return image{disk: replica.Disk{State: storage.EmptyState()}, staged: storage.EmptyState()}
}

// clone returns a copy with its own slices and maps.
func (i *image) clone() image {
	c := *i
	c.disk.Entries, c.damaged = slices.Clone(i.disk.Entries), slices.Clone(i.damaged)
	c.disk.State, c.staged = cloneState(i.disk.State), cloneState(i.staged)
	return c
}

func cloneState(s kv.State) kv.State {
	s.Items, s.Sessions = maps.Clone(s.Items), maps.Clone(s.Sessions)
	return s
}

// load returns the contents that a server would find on this disk after a restart. The result shares memory
// with the image.
func (i *image) load() (replica.Disk, error) {
	if len(i.damaged) > 0 {
		return replica.Disk{}, fmt.Errorf("log entry %d: its checksum does not match", slices.Min(i.damaged))
	}
	disk := i.disk
	if len(disk.Entries) == 0 {
		disk.Entries = nil
	}
	return storage.Recover(disk, i.extent.Staging, i.staged)
}

// term returns the term of the log entry at index. It also knows the term of the last compacted entry, which
// comes just before the start of the log. ok is false for any other index outside the log.
func (i *image) term(index uint64) (term uint64, ok bool) {
	base := &i.disk.Base
	switch {
	case index == base.Index:
		return base.Term, true
	case index < base.Index || index > i.extent.Last:
		return 0, false
	}
	return i.disk.Entries[index-base.Index-1].Term, true
}

// apply updates the image with the write w, which the caller must already have validated.
func (i *image) apply(w write) {
	switch {
	case w.stage != nil:
		i.stage(*w.stage)
	case w.compact != nil:
		i.dropPrefix(*w.compact)
	}
	for _, effect := range w.persists {
		i.persist(effect)
	}
	for _, change := range w.changes {
		i.disk.State.Apply(change)
	}
	i.extent = w.after
}

func (i *image) persist(effect replica.Persist) {
	if effect.Hard != nil {
		i.disk.Hard = *effect.Hard
	}
	if effect.Install != nil {
		i.install(*effect.Install)
	}
	if len(effect.Entries) > 0 {
		first := effect.Entries[0].Index
		i.disk.Entries = append(i.disk.Entries[:first-1-i.disk.Base.Index], effect.Entries...)
		i.clearDamage(first, ^uint64(0))
	}
}

func (i *image) install(install raft.Install) {
	if install.KeepLog {
		i.dropPrefix(install.Meta)
	} else {
		i.disk.Base, i.disk.Entries, i.damaged = install.Meta, nil, nil
	}
	i.disk.State, i.staged = i.staged, storage.EmptyState()
}

// dropPrefix removes the log up to and including meta.Index.
func (i *image) dropPrefix(meta raft.SnapshotMeta) {
	i.disk.Entries = slices.Delete(i.disk.Entries, 0, int(meta.Index-i.disk.Base.Index))
	i.disk.Base = meta
	i.clearDamage(0, meta.Index)
}

func (i *image) stage(s replica.Stage) {
	if s.Number == 0 {
		i.staged = storage.EmptyState()
		i.staged.Applied = s.Meta.Index
	}
	i.staged.Add(s.Chunk)
}

// clearDamage forgets any damage to the entries with indices in [first, last]. Call it when those entries are removed.
func (i *image) clearDamage(first, last uint64) {
	i.damaged = slices.DeleteFunc(i.damaged, func(index uint64) bool { return first <= index && index <= last })
}
