package sim

import (
	"bytes"
	"maps"

	"senkei/machine"
)

// userStorage is the diskStorage of a user's node: a key-value map. A batch of writes is durable as soon as
// it is applied to the map, so the map loses nothing in a power cut. A crash can lose only batches that have
// not reached the map yet; see disk.crash. If one batch is lost, all later batches are lost too.
type userStorage struct{ values map[string][]byte }

func (s *userStorage) load() map[string][]byte {
	found := make(map[string][]byte, len(s.values))
	for key, value := range s.values {
		found[key] = bytes.Clone(value)
	}
	return found
}

func (s *userStorage) write(writes []any, durable func(uint64)) error {
	for _, w := range writes {
		batch := w.(machine.Write)
		for _, key := range batch.Delete {
			delete(s.values, key)
		}
		maps.Copy(s.values, batch.Put)
		durable(batch.ID)
	}
	return nil
}

func (s *userStorage) unsynced() int { return 0 }
func (s *userStorage) powerLoss(int) {}
