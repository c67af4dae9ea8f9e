package txntest_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/specs"
	"senkei/history"
	"senkei/history/formats/edn"
	"senkei/history/formats/txnfiles"
	"senkei/history/txn"
	"senkei/history/txn/txntest"
)

func TestHistoriesAreStrictlySerializableAndTransactionsOverlap(t *testing.T) {
	for seed := range uint64(40) {
		o := txntest.Options{Lists: seed%2 == 0, Txns: 60, Clients: 5, Keys: 3, AppendsPerKey: 8, UnknownShare: 0.1}
		events := txntest.Serializable(seed, o)
		var lines, maps []byte
		overlap := 0
		for i := range events {
			lines, maps = txnfiles.AppendJSON(lines, i, &events[i]), txnfiles.AppendEDN(maps, i, &events[i])
			if i > 0 && events[i].Begins && events[i-1].Begins {
				overlap++
			}
		}
		h, err := history.Decode(bytes.NewReader(lines))
		require.NoError(t, err)
		again, err := edn.Decode(bytes.NewReader(maps), edn.Options{})
		require.NoError(t, err)
		require.Equal(t, h, again)
		require.Len(t, h.Ops, o.Txns)
		require.Greater(t, overlap, o.Txns/10)

		verdict := specs.Store.Property.Check(t.Context(), h, checker.Limits{})
		require.Equal(t, checker.Valid, verdict.Status)

		built, err := txn.Of(h)
		require.NoError(t, err)
		require.Empty(t, built.Flaws)
	}
}
