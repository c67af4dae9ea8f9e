package kv_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/node/kv"
	"senkei/node/kv/oracle"
	"senkei/node/limits"
)

func TestTheStoreDoesWhatTheOracleSays(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		small := func(name string, most int) int { return rapid.IntRange(0, most).Draw(t, name) } // 0 is the usual limit
		b := limits.Bounds{
			Sessions: 1 + small("sessions", 3), SessionBytes: small("session bytes", 400), ValueBytes: small("value bytes", 8),
			RangeItems: small("range items", 4), RangeBytes: small("range bytes", 20), ResultBytes: small("result bytes", 30),
		}
		store, want := kv.New(b.Sessions), oracle.New(b)
		store.Bound(b)
		var earlier []kv.Result // the query's result after each entry
		everything := kv.Prefix("")
		for index := range rapid.Uint64Range(0, 60).Draw(t, "length") {
			var command *kv.Command
			if rapid.IntRange(0, 9).Draw(t, "no-op") > 0 {
				c := kv.DrawCommand(t)
				require.NoError(t, c.Validate())
				command = &c
			}
			got, change := store.Apply(index+1, command)
			result, effective := want.Apply(command)
			require.Equal(t, result, got, "entry %d: %+v", index+1, command)
			require.True(t, effective || len(change.Items)+len(change.Sessions) == 0)
			require.Equal(t, want.Hash(), store.Hash(), "entry %d: %+v", index+1, command)

			q := kv.DrawQuery(t)
			require.NoError(t, q.Validate())
			require.Equal(t, want.Read(q, index+1), store.Read(q))
			w := kv.Watch{Query: q, After: rapid.Uint64Range(0, index+1).Draw(t, "after")}
			page := store.Changes(w)
			require.Equal(t, want.Changes(w, page.Revision), page.Events)
			require.True(t, len(page.Events) > 0 || page.Revision == index+1, "an empty page is the last one")
			earlier = append(earlier, store.Read(everything))
		}
		for i, found := range earlier {
			require.Equal(t, want.Read(everything, uint64(i+1)), found, "the oracle forgets nothing")
		}
	})
}
