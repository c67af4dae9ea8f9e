package kv

import (
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/node/limits"
)

func TestATransactionDoesNotCopyAValueForEachAppend(t *testing.T) {
	const size = 1_000_000
	s := New(1)
	s.Apply(1, &Command{Op: Put, Key: "k", Value: strings.Repeat("v", size)})
	appends := slices.Repeat([]TxnOp{{Op: Append, Key: "k", Value: "x"}}, limits.TxnOpsMax)

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	s.Apply(2, transaction(Txn{Then: appends}))
	runtime.ReadMemStats(&after)
	require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(10*size))
}

func TestAppendsToALargeValueMixWithOtherOperations(t *testing.T) {
	large, other := strings.Repeat("v", 5000), strings.Repeat("w", 5001)
	add := TxnOp{Op: Append, Key: "k", Value: "x"}
	for name, c := range map[string]struct {
		ops  []TxnOp
		want string
	}{
		"append":    {[]TxnOp{add, add}, large + "xx"},
		"put":       {[]TxnOp{add, {Op: Put, Key: "k", Value: other}, add}, other + "x"},
		"delete":    {[]TxnOp{add, {Op: Delete, Key: "k"}}, ""},
		"recreate":  {[]TxnOp{add, {Op: Delete, Key: "k"}, add}, "x"},
		"roll back": {[]TxnOp{add, add, {Op: Increment, Key: "k", Delta: 1}}, large},
	} {
		t.Run(name, func(t *testing.T) {
			s := New(1)
			s.Apply(1, &Command{Op: Put, Key: "k", Value: large, Lease: 1000})
			s.Apply(2, transaction(Txn{Then: c.ops}))

			require.Equal(t, c.want, s.Read(Query{Key: "k"}).Value)
			require.Equal(t, Restore(s.State(), 1).Hash(), s.Hash())
		})
	}
}
