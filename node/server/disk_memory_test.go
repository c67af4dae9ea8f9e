package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/node/kv"
	"senkei/node/limits"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/storage"
	"senkei/node/storage/memory"
)

// retainedBytes returns the size of the changes that wait for the disk.
func (d *diskWriter) retainedBytes() int {
	bytes := 0
	for _, e := range slices.Concat(d.queue, d.deferred) {
		if apply, is := e.(replica.Apply); is {
			bytes += apply.Change.Bytes()
		}
	}
	return bytes
}

func TestChangesDoNotPileUpInFrontOfAHungDisk(t *testing.T) {
	const entries, keys, valueBytes = 500, 3, 256 << 10
	large := strings.Repeat("x", valueBytes)
	for _, test := range []struct {
		name     string
		compacts bool
		change   func(name string, index uint64) kv.Change
	}{
		{name: "items", change: func(key string, index uint64) kv.Change {
			return kv.Change{Items: map[string]*kv.Item{key: {Value: large, Revision: index}}}
		}},
		{name: "sessions", change: func(client string, index uint64) kv.Change {
			session := kv.Session{Seq: index, Index: index, Result: kv.Result{Code: kv.Done, Value: large}}
			return kv.Change{Sessions: map[string]*kv.Session{client: &session}}
		}},
		{name: "deletions and compactions", compacts: true, change: func(key string, index uint64) kv.Change {
			return kv.Change{Items: map[string]*kv.Item{
				fmt.Sprint(index - 1): nil, fmt.Sprint(index): {Value: large, Revision: index},
			}}
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			founding := replica.Founding(raft.NewConfiguration(raft.Server{ID: "n1"}))
			store := memory.New()
			require.NoError(t, store.Bootstrap(founding))
			d := newDiskWriter(store, nil) // it does not run, as if its disk hung

			want, base := founding.State, founding.Base
			for index := uint64(2); index <= entries; index++ {
				change := test.change(fmt.Sprint(index%keys), index)
				change.Applied = index
				want.Apply(change)
				d.write(replica.Persist{Token: index, Entries: []raft.Entry{{Index: index, Term: 1}}},
					replica.Apply{Change: change})
				if test.compacts {
					base.Index = index
					d.write(replica.Compact{Meta: base})
				}
				require.Less(t, d.retainedBytes(), 4*(keys*valueBytes+limits.GroupBytesMax))
			}

			require.NoError(t, storage.WriteAll(store, d.take(true), limits.GroupBytesMax, func(uint64) {}))
			found, err := store.Load()
			require.NoError(t, err)
			require.Equal(t, base.Index, found.Base.Index)
			require.Equal(t, want, found.State)
		})
	}
}
