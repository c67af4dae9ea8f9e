package server

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/storage/memory"
)

// slowStore records the written tokens and the applied index. It validates nothing.
type slowStore struct {
	*memory.Store
	takes   time.Duration
	fails   uint64 // the token whose write fails
	tokens  []uint64
	applied uint64
	closed  bool
}

func (s *slowStore) Persist(batch []replica.Persist) error {
	time.Sleep(s.takes)
	for _, p := range batch {
		if p.Token == s.fails {
			return errDisk
		}
		s.tokens = append(s.tokens, p.Token)
	}
	return nil
}

func (s *slowStore) Apply(changes []kv.Change) error {
	s.applied = changes[len(changes)-1].Applied
	return nil
}

func (s *slowStore) Compact(raft.SnapshotMeta) error { return nil }

func (s *slowStore) Close() error {
	s.closed = true
	return nil
}

// runWithDiskWriter runs do with a disk writer on virtual time.
func runWithDiskWriter(t *testing.T, s *slowStore, do func(t *testing.T, d *diskWriter)) {
	synctest.Test(t, func(t *testing.T) {
		d := newDiskWriter(s, nil)
		d.writer = s // without metrics
		go d.run()
		do(t, d)
	})
}

func persist(token uint64) replica.Effect { return replica.Persist{Token: token} }

func TestDiskWriterReportsLatestToken(t *testing.T) {
	s := &slowStore{takes: time.Millisecond}
	runWithDiskWriter(t, s, func(t *testing.T, d *diskWriter) {
		d.write(persist(1), replica.Compact{}, persist(2), replica.Compact{}, persist(3))
		time.Sleep(time.Second)
		synctest.Wait()
		require.Equal(t, uint64(3), <-d.durable)
		d.write(persist(4))
		time.Sleep(time.Second)
		synctest.Wait()
		d.write(persist(5))
		time.Sleep(time.Second)
		synctest.Wait()
		require.Equal(t, uint64(5), <-d.durable)
		require.Empty(t, d.durable, "each is told once")
		require.NoError(t, d.close())
	})
}

func TestQueuedWritesKeepOrder(t *testing.T) {
	s := &slowStore{takes: 10 * time.Millisecond}
	runWithDiskWriter(t, s, func(t *testing.T, d *diskWriter) {
		d.write(persist(1), replica.Compact{}, persist(2)) // three separate writes
		time.Sleep(time.Millisecond)
		synctest.Wait()
		for _, e := range []replica.Effect{
			persist(3), replica.Apply{Change: kv.Change{Applied: 1}}, persist(4), replica.Apply{Change: kv.Change{Applied: 2}},
		} {
			d.write(e) // must not overwrite the batch in progress
		}
		time.Sleep(time.Second)
		synctest.Wait()
		require.Equal(t, []uint64{1, 2, 3, 4}, s.tokens)
		require.Equal(t, uint64(2), s.applied)
		require.NoError(t, d.close())
	})
}

func TestDiskWriterFlushesOnClose(t *testing.T) {
	s := &slowStore{takes: 10 * time.Millisecond}
	runWithDiskWriter(t, s, func(t *testing.T, d *diskWriter) {
		d.write(persist(1))
		time.Sleep(time.Millisecond)
		synctest.Wait()
		d.write(persist(2))
		require.NoError(t, d.close())
		require.Equal(t, []uint64{1, 2}, s.tokens)
		require.True(t, s.closed)
	})
}

func TestDiskWriterStopsAfterFailure(t *testing.T) {
	s := &slowStore{takes: 10 * time.Millisecond, fails: 2}
	runWithDiskWriter(t, s, func(t *testing.T, d *diskWriter) {
		d.write(persist(1), replica.Compact{}, persist(2), replica.Compact{}, persist(3))
		time.Sleep(time.Second)
		synctest.Wait()
		d.write(persist(4))
		time.Sleep(time.Second)
		synctest.Wait()
		require.Equal(t, []uint64{1}, s.tokens)
		require.Equal(t, uint64(1), <-d.durable)
		require.Empty(t, d.durable)
		require.ErrorIs(t, <-d.failed, errDisk)
		require.NoError(t, d.close())
	})
}

func TestHungDiskDoesNotBlockShutdown(t *testing.T) {
	s := &slowStore{takes: time.Hour}
	runWithDiskWriter(t, s, func(t *testing.T, d *diskWriter) {
		d.write(persist(1))
		time.Sleep(time.Millisecond)
		synctest.Wait()
		began := time.Now()
		require.ErrorContains(t, d.close(), "the disk did not finish its last write")
		require.Equal(t, closeTimeout, time.Since(began))
		<-d.ended
		require.False(t, s.closed, "the storage is not closed under a write")
	})
}

func TestChangesOfTheStateAreDeferredButPrecedeACompaction(t *testing.T) {
	s := &slowStore{}
	runWithDiskWriter(t, s, func(t *testing.T, d *diskWriter) {
		d.write(persist(1), replica.Apply{Change: kv.Change{Applied: 1}}, persist(2))
		synctest.Wait()
		require.Zero(t, s.applied)

		d.write(replica.Compact{}, replica.Apply{Change: kv.Change{Applied: 2}})
		synctest.Wait()
		require.Equal(t, uint64(1), s.applied)

		require.NoError(t, d.close())
		require.Equal(t, uint64(2), s.applied)
	})
}

// slowToClose is a store whose Close outlasts closeTimeout.
type slowToClose struct{ *memory.Store }

func (slowToClose) Close() error {
	time.Sleep(2 * closeTimeout)
	return nil
}

func TestAServerEndsAlthoughItsStorageDoesNotClose(t *testing.T) {
	runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
		v.adjust = func(cfg *Config) { cfg.Storage = slowToClose{memory.New()} }
		require.ErrorContains(t, v.startAll()[0].stop(), "the storage did not close")
		time.Sleep(2 * closeTimeout)
	})
}
