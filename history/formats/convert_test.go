package formats_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/certificate"
	"senkei/history/formats"
	"senkei/history/formats/txnfiles"
	"senkei/history/txn/txntest"
)

// A certificate names its history by a digest, so it holds for a converted copy only if the digest is the same.
func TestConvertKeepsTransactionDigest(t *testing.T) {
	for seed := range uint64(8) {
		events := txntest.Serializable(seed, txntest.Options{Lists: seed%2 == 0, Txns: 40, UnknownShare: 0.25})
		var text []byte
		for i, e := range events[:len(events)-int(seed)] { // some transactions never end
			text = txnfiles.AppendJSON(text, i, &e)
		}
		f, err := load(t, string(text), formats.Options{})
		require.NoError(t, err)
		want := f.Transactions
		for _, name := range []string{"jsonl", "edn", "csv", "tsv", "jsonl"} { // each converts the copy before it
			h, err := f.Operations()
			require.NoError(t, err)
			format, err := formats.All().Find(name)
			require.NoError(t, err)
			var converted strings.Builder
			require.NoError(t, format.Encode(&converted, h))
			f, err = load(t, converted.String(), formats.Options{})
			require.NoError(t, err)
			require.Equal(t, txntest.Describe(want), txntest.Describe(f.Transactions), "seed %d, %s", seed, name)
			require.Equal(t, certificate.DigestTransactions(want), certificate.DigestTransactions(f.Transactions), name)
		}
	}
}
