package sim

import (
	"fmt"

	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/storage"
	"senkei/node/storage/memory"
)

// referenceStorage is the diskStorage of the reference node. It keeps its data in memory.
//
// Writes go through storage.WriteAll, which batches them into groups that share one sync. referenceStorage
// checks that no such group is too large; see the Persist method.
type referenceStorage struct {
	*memory.Store
	groupBytes int
	effects    []replica.Effect // buffer that the write method reuses
}

func referenceStorageOf(s *server) *referenceStorage { return s.disk.storage.(*referenceStorage) }

func (s *referenceStorage) write(writes []any, durable func(uint64)) error {
	var base uint64
	s.effects = s.effects[:0]
	for _, w := range writes {
		s.effects = append(s.effects, w.(replica.Effect))
		if c, is := w.(replica.Compact); is {
			base = c.Meta.Index
		}
	}
	if err := storage.WriteAll(s, s.effects, s.groupBytes, durable); err != nil {
		return err
	}
	if kept := s.Extent().Base; kept < base {
		return fmt.Errorf("the disk keeps the log after entry %d, although it was compacted up to entry %d", kept, base)
	}
	return nil
}

// Persist stores a group of writes that share one sync. It fails if the group holds more than s.groupBytes of
// entry data, unless all that data is in a single write, which cannot be split.
func (s *referenceStorage) Persist(group []replica.Persist) error {
	if len(group) > 0 && group[0].Install != nil { // an installation always begins a group
		if err := s.checkChunks(group[0].Install.Meta); err != nil {
			return err
		}
	}

	bytes := 0
	for _, p := range group {
		before := bytes
		for i := range p.Entries {
			bytes += len(p.Entries[i].Data)
		}
		if before > 0 && bytes > s.groupBytes {
			return fmt.Errorf("one synced write holds %d bytes of entries; the limit is %d", bytes, s.groupBytes)
		}
	}
	return s.Store.Persist(group)
}

// checkChunks fails if the chunks of another snapshot have replaced those of the one to install. The store would refuse
// too, but without naming the other snapshot.
func (s *referenceStorage) checkChunks(install raft.SnapshotMeta) error {
	staged := s.Extent().Staging
	if staged == nil || staged.Meta.Index == install.Index {
		return nil
	}
	return fmt.Errorf("it tried to install the snapshot of entry %d when the disk held the chunks of another snapshot, "+
		"of entry %d, instead", install.Index, staged.Meta.Index)
}

func (s *referenceStorage) unsynced() int      { return s.Unsynced() }
func (s *referenceStorage) powerLoss(kept int) { s.PowerLoss(kept) }
