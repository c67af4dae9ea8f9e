package pebble

import (
	"encoding/binary"
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/storage"
	"senkei/node/storage/storagetest"
)

// records returns every key with its value in hexadecimal.
func records(t *testing.T, s *Store) map[string]string {
	all := map[string]string{}
	require.NoError(t, s.scan(nil, func(key, value []byte) error {
		all[string(key)] = fmt.Sprintf("%x", value)
		return nil
	}))
	return all
}

func TestUnknownFormatIsRefusedAndUnlocked(t *testing.T) {
	for want, value := range map[string][]byte{
		"it has format 0": {0}, "it has format 3": {3}, "its format number": {}, "it is from an older Senkei": nil,
	} {
		fs := vfs.NewMem()
		s := open(t, fs)
		storagetest.Founded(t, s)
		b := s.db.NewBatch()
		require.NoError(t, putOrDelete(b, []byte{formatPrefix}, value, value == nil))
		require.NoError(t, b.Commit(pebble.Sync))
		require.NoError(t, s.Close())
		for range 2 {
			_, err := Open("data", Options{FS: fs})
			require.ErrorContains(t, err, "open storage in data: "+want)
		}
	}
}

func TestADirectoryHasTheFirstFormatUntilItHoldsALease(t *testing.T) {
	leased := kv.Item{Value: "v", Revision: 4, Lease: 1}
	for _, write := range []func(*Store) error{
		func(s *Store) error {
			return s.Apply([]kv.Change{{Applied: 4, Items: map[string]*kv.Item{"k": &leased}}})
		},
		func(s *Store) error {
			return s.Stage(replica.Stage{Meta: storagetest.Meta(9, 2), Chunk: kv.Chunk{Items: []kv.ItemRecord{{Key: "k", Item: leased}}}})
		},
	} {
		fs := vfs.NewCrashableMem()
		s := open(t, fs)
		crashed, err := pebble.Open("data", pebbleOptions(fs.CrashClone(vfs.CrashCloneCfg{}), newFailure("data", nil)))
		require.NoError(t, err)
		require.Equal(t, map[string]string{"f": "01"}, records(t, &Store{db: crashed}), "the mark is durable at once")
		require.NoError(t, crashed.Close())
		storagetest.Founded(t, s)
		require.Equal(t, "01", records(t, s)["f"])
		require.NoError(t, write(s))
		require.NoError(t, s.Close())
		s = open(t, fs)
		require.Equal(t, "02", records(t, s)["f"])
		require.NoError(t, s.Close())
	}
}

// A change to this layout needs a new format version.
func TestTheLayoutStaysAsItIs(t *testing.T) {
	s := open(t, vfs.NewMem())
	require.NoError(t, s.Persist([]replica.Persist{{
		Hard: &raft.HardState{Term: 3, Vote: "n"}, Entries: []raft.Entry{{Index: 1, Term: 2, Kind: raft.NoOp}, {Index: 2, Term: 3, Data: []byte{0xdd}}},
	}}))
	require.NoError(t, s.Apply([]kv.Change{{Applied: 1, Items: map[string]*kv.Item{
		"x": {Value: "v", Revision: 5}, "y": {Value: "v", Revision: 5, Lease: 6, Renewed: 7},
	}}}))
	const zeros = "\x00\x00\x00\x00\x00\x00\x00"
	require.Equal(t, map[string]string{
		"a": "0000000000000000" + "0000000000000001", "f": "02", "h": "a2010302616e",
		"k" + zeros + "\x00x": "0576", "k" + zeros + "\x00y": "85808080808080808001" + "060776",
		"l" + zeros + "\x01": "01" + "a3010102020301", "l" + zeros + "\x02": "0003dd",
	}, records(t, s))
	require.NoError(t, s.Close())
}

func TestADamagedLeaseIsNotRead(t *testing.T) {
	for _, after := range [][]uint64{{}, {5}, {0, 7}, {1<<32 + 5, 7}} {
		value := binary.AppendUvarint(nil, leasedItem|1)
		for _, n := range after {
			value = binary.AppendUvarint(value, n)
		}
		_, err := decodeItem(value)
		require.EqualError(t, err, "its lease is damaged", "%v", after)
	}
}

func TestASnapshotIsStagedOnlyInTheNextGeneration(t *testing.T) {
	d := newDecoder()
	d.generation, d.staging = 1, &storage.Staging{}
	for generation, fits := range []bool{false, true, true, false} {
		err := d.add(nameKey(itemPrefix, uint64(generation), "k"), appendItem(nil, kv.Item{}))
		require.Equal(t, fits, err == nil, "generation %d", generation)
	}
}

func TestADirectoryWithADamagedHardStateIsNotOpened(t *testing.T) {
	fs := vfs.NewMem()
	s := open(t, fs)
	require.NoError(t, s.db.Set([]byte{hardPrefix}, []byte("x"), pebble.Sync))
	require.NoError(t, s.Close())
	_, err := Open("data", Options{FS: fs})
	require.ErrorContains(t, err, "hard state: ")
}
