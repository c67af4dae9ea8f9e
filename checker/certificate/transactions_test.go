package certificate_test

import (
	"bufio"
	"bytes"
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/checker/certificate"
	"senkei/history"
	"senkei/history/txn"
	"senkei/internal/dev/golden"
)

// sampleTransactions returns a certificate for three transactions, their history, and the encoded
// certificate.
func sampleTransactions(t testing.TB) (certificate.Transactions, *txn.History, []byte) {
	var b txn.Builder
	for n, ops := range [][]history.Micro{
		{{F: history.Write, Key: "x", Value: "1"}},
		{{F: history.Write, Key: "x", Value: `"<é"`}, {F: history.Read, Key: "y"}},
		{{F: history.Read, Key: "x", Value: "1"}},
	} {
		for _, begins := range []bool{true, false} {
			require.NoError(t, b.Add(&txn.Event{Line: 2*n + 1, Client: "0", Begins: begins, Outcome: txn.Committed,
				Ops: ops}))
		}
	}
	h, err := b.History()
	require.NoError(t, err)
	flaw := int32(3)
	c := certificate.Transactions{History: certificate.DigestTransactions(h), Levels: []certificate.Level{
		{Level: "serializable", Status: certificate.Valid, Order: certificate.Pack([]int32{1, 0, 2})},
		{Level: "causal", Status: certificate.Invalid, Flaw: &flaw},
		{Level: "session-serializable", Status: certificate.Invalid, Cases: []certificate.Case{
			{Either: []int32{0, 1}},
			{Cycle: []certificate.Step{{Kind: certificate.InSession, From: 1, To: 2},
				{Kind: certificate.ReadWrite, From: 3, To: 1}}},
			{Cycle: []certificate.Step{{Kind: certificate.InSession, From: 0, To: 1},
				{Kind: certificate.WriteWrite, From: 1, To: 0}}},
		}},
		{Level: "pl-2", Status: certificate.Unknown, Reason: "there was no time"},
	}}
	var file bytes.Buffer
	require.NoError(t, certificate.EncodeTransactions(&file, c))
	return c, h, file.Bytes()
}

func TestTransactionsRoundTrip(t *testing.T) {
	c, h, file := sampleTransactions(t)
	got, err := certificate.DecodeTransactions(bytes.NewReader(file), h)
	require.NoError(t, err)
	require.Equal(t, c, got)
	require.True(t, bytes.HasPrefix(file, []byte(certificate.Mark)))
	require.True(t, certificate.OfTransactions(bufio.NewReader(bytes.NewReader(file))))
	_, _, other := sampleCertificate(t)
	require.False(t, certificate.OfTransactions(bufio.NewReader(bytes.NewReader(other))))
	require.Equal(t, 6, bytes.Count(file, []byte("\n")), "one line a level, and two more: %s", file)
}

func TestCorruptTransactionsAreRejected(t *testing.T) {
	_, h, file := sampleTransactions(t)
	for i := range file {
		for _, change := range []byte{1, 2, 4, 8, 16, 32, 64, 128, 3, 255} {
			damaged := bytes.Clone(file)
			damaged[i] ^= change
			if _, err := certificate.DecodeTransactions(bytes.NewReader(damaged), h); err == nil {
				t.Fatalf("byte %d of %q became %q", i, file, damaged[i])
			}
		}
		_, err := certificate.DecodeTransactions(bytes.NewReader(file[:i]), h)
		require.Error(t, err, "the first %d bytes", i)
		golden.Says(t, err)
	}
}

func TestMalformedTransactionsAreRejected(t *testing.T) {
	_, h, _ := sampleTransactions(t)
	const head = `{"senkei_certificate":4,"model":"transactions","history_sha256":"","keys":1}` + "\n"
	for _, c := range []struct{ file, says string }{
		{`{"senkei_certificate":3,"model":"register","history_sha256":"","keys":1}` + "\n",
			"line 1: the certificate was written by an older or newer version of Senkei"},
		{`{"senkei_certificate":5,"model":"transactions","history_sha256":"","keys":1}` + "\n",
			"line 1: the certificate was written by an older or newer version of Senkei"},
		{`{"senkei_certificate":4,"model":"transactions","history_sha256":"","keys":-1}` + "\n", "of -1 levels"},
		{`{"senkei_certificate":4,"model":"transactions","history_sha256":"","keys":1000000000}` + "\n",
			"of 1000000000 levels"},
		{head + "{}\n", `line 2: level "": the verdict "" is none of valid, invalid, unknown`},
		{head + `{"level":"causal","verdict":"valid","order":"#"}` + "\n", "this is not what was found of a level"},
		{head + `{"level":"causal","verdict":"valid","orders":""}` + "\n", `unknown field "orders"`},
		{head + `{"level":"causal","verdict":"valid","flaw":0}` + "\n",
			"either a flaw or cases to one that is invalid"},
		{head + `{"level":"causal","verdict":"invalid"}` + "\n", "either a flaw or cases to one that is invalid"},
		{head + `{"level":"causal","verdict":"invalid","flaw":0,"cases":[{}]}` + "\n",
			"either a flaw or cases to one that is invalid"},
		{head + `{"level":"causal","verdict":"unknown"}` + "\n", "a reason to one that is unknown"},
		{head + `{"level":"causal","verdict":"unknown","reason":"none","cases":[{}]}` + "\n", "either a flaw or cases"},
	} {
		_, err := certificate.DecodeTransactions(strings.NewReader(c.file), h)
		require.ErrorContains(t, err, c.says)
	}
}

func TestTransactionsHaveTheirOwnVersion(t *testing.T) {
	_, _, file := sampleTransactions(t)
	_, err := certificate.Decode(bytes.NewReader(file), history.History{})
	require.ErrorIs(t, err, certificate.ErrVersion)
}

func TestOrderRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		numbers := rapid.SliceOfN(rapid.Int32Range(0, math.MaxInt32-1), 0, 50).Draw(t, "numbers")
		got, err := certificate.Pack(numbers).Unpack(math.MaxInt32)
		require.NoError(t, err)
		require.Equal(t, append([]int32{}, numbers...), got)
	})
	near := certificate.Pack([]int32{2, 0, 1, 3, 5, 4, 6})
	require.Len(t, near, 7, "a byte each")
	for _, c := range []struct {
		order certificate.Order
		limit int
	}{
		{near, 6}, {certificate.Pack([]int32{-1}), 9}, {certificate.Pack([]int32{0, 0, 0}), 2},
		{certificate.Order{0x80}, 9}, {append(bytes.Repeat([]byte{0xff}, 9), 1), 9},
		{bytes.Repeat([]byte{0xff}, 20), 9},
	} {
		_, err := c.order.Unpack(c.limit)
		require.Error(t, err, "%v", c)
	}
}

func TestTransactionsDigestCoversVerdictInputs(t *testing.T) {
	_, h, _ := sampleTransactions(t)
	seen := map[string]bool{certificate.DigestTransactions(h): true}
	for n, change := range []func(h *txn.History){
		func(h *txn.History) { h.Lists = true },
		func(h *txn.History) { h.Timed = false },
		func(h *txn.History) { h.Keys[0] = "z" },
		func(h *txn.History) { h.Texts[0] = "z" },
		func(h *txn.History) { h.Txns[1].First = 2 },
		func(h *txn.History) { h.Txns[1].Session = 1 },
		func(h *txn.History) { h.Txns[1].Began = 0 },
		func(h *txn.History) { h.Txns[1].Outcome = txn.Unknown },
		func(h *txn.History) { h.Ops[0] = txn.OpOf(txn.Read, 0, 0) },
		func(h *txn.History) { h.Ops[0] = txn.OpOf(txn.Write, 1, 0) },
		func(h *txn.History) { h.Ops[0] = txn.OpOf(txn.Write, 0, 1) },
		func(h *txn.History) { h.Versions[0].Key = 1 },
		func(h *txn.History) { h.Versions[0].Writer = 1 },
		func(h *txn.History) { h.Versions[0].Value = 1 << 40 },
		func(h *txn.History) { h.Orders = [][]int32{{0}} },
		func(h *txn.History) { h.Orders = [][]int32{{1}} },
		func(h *txn.History) { h.Flaws = []txn.Flaw{{}} },
		func(h *txn.History) { h.Flaws = []txn.Flaw{{Instead: 1}} },
	} {
		_, h, _ := sampleTransactions(t)
		change(h)
		digest := certificate.DigestTransactions(h)
		require.False(t, seen[digest], "change %d", n)
		seen[digest] = true
	}
	h.Txns[0].Line, h.Sessions[0] = 7, "n1"
	require.True(t, seen[certificate.DigestTransactions(h)])
}

func FuzzDecodeTransactions(f *testing.F) {
	_, h, file := sampleTransactions(f)
	f.Add(file)
	f.Fuzz(func(t *testing.T, file []byte) {
		c, err := certificate.DecodeTransactions(bytes.NewReader(file), h)
		if err != nil {
			return
		}
		var again bytes.Buffer
		require.NoError(t, certificate.EncodeTransactions(&again, c))
	})
}
