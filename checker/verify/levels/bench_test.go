package levels_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/certificate"
	"senkei/checker/isolation"
	"senkei/checker/verify/levels"
	"senkei/history/txn"
	"senkei/history/txn/txntest"
)

// BenchmarkMillion verifies a million transactions.
func BenchmarkMillion(b *testing.B) {
	for _, lists := range []bool{true, false} {
		var builder txn.Builder
		txntest.Each(1, txntest.Options{Lists: lists, Txns: 1_000_000, Clients: 20, UnknownShare: 0.01},
			func(e *txn.Event) {
				require.NoError(b, builder.Add(e))
			})
		h, err := builder.History()
		require.NoError(b, err)
		e := isolation.Examine(h)
		for _, l := range []isolation.Level{isolation.StrictSerializable, isolation.StrongSnapshotIsolation,
			isolation.Causal, isolation.PL2} {
			if lists && l == isolation.Causal {
				continue
			}
			c := e.Certify(b.Context(), e.CheckLevels(b.Context(), l))
			var file bytes.Buffer
			require.NoError(b, certificate.EncodeTransactions(&file, c))
			b.Run(map[bool]string{true: "lists/", false: "registers/"}[lists]+string(l), func(b *testing.B) {
				for b.Loop() {
					c, err := certificate.DecodeTransactions(bytes.NewReader(file.Bytes()), h)
					require.NoError(b, err)
					require.NoError(b, levels.Certificate(h, c))
				}
				b.ReportMetric(float64(file.Len())/1e6, "MB")
			})
		}
	}
}
