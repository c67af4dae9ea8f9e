package certificate_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/checker/certificate"
	"senkei/history"
	"senkei/history/historytest"
	"senkei/internal/base/textfmt"
	"senkei/internal/dev/golden"
)

// sampleCertificate returns a certificate for a history of three keys, the history, and the encoded
// certificate.
func sampleCertificate(t testing.TB) (certificate.Certificate, history.History, []byte) {
	var h history.History
	for i, key := range []string{"a", "a", "b<", "c\n"} {
		h.Ops = append(h.Ops, history.Op{ID: i, In: history.Input{F: history.Read, Key: key}, Outcome: history.OK,
			Invoke: 2 * i, Complete: 2*i + 1})
	}
	c := certificate.Certificate{Model: "register", History: certificate.Digest(h), Keys: []certificate.Key{
		{Key: "a", Status: certificate.Valid, Order: []int{0, 1}},
		{Key: "b<", Status: certificate.Invalid, Violation: &certificate.Violation{Cut: 5, Core: []int{2}}},
		certificate.Undecided("c\n", "there was no time"),
	}}
	var file bytes.Buffer
	require.NoError(t, certificate.Encode(&file, c))
	return c, h, file.Bytes()
}

func TestCertificateRoundTrip(t *testing.T) {
	c, h, file := sampleCertificate(t)
	got, err := certificate.Decode(bytes.NewReader(file), h)
	require.NoError(t, err)
	require.Equal(t, c, got)
	require.Equal(t, 5, bytes.Count(file, []byte("\n")), "one line a key, and two more: %s", file)
}

func TestACertificateOfVersion2IsRead(t *testing.T) {
	c, h, file := sampleCertificate(t)
	for _, model := range []string{"register", "bank"} {
		lines := bytes.SplitAfter(file, []byte("\n"))
		old := bytes.Join(lines[:len(lines)-2], nil)
		old = bytes.Replace(old, []byte(`"senkei_certificate":3,"model":"register"`),
			[]byte(`"senkei_certificate":2,"model":"`+model+`"`), 1)
		old = fmt.Appendf(old, "{\"sha256\":\"%x\"}\n", sha256.Sum256(old))
		got, err := certificate.Decode(bytes.NewReader(old), h)
		require.NoError(t, err)
		want := c
		want.Model, want.Keys, want.AtOnce = model, slices.Clone(c.Keys), true
		for i := range want.Keys {
			if model == "bank" {
				want.Keys[i].Initial = "{}" // version 2 assumed an empty bank
			}
		}
		require.Equal(t, want, got)
	}
}

func TestCorruptCertificateIsRejected(t *testing.T) {
	_, h, file := sampleCertificate(t)
	for i := range file {
		for _, change := range []byte{1, 2, 4, 8, 16, 32, 64, 128, 3, 255} {
			damaged := bytes.Clone(file)
			damaged[i] ^= change
			if _, err := certificate.Decode(bytes.NewReader(damaged), h); err == nil {
				t.Fatalf("byte %d of %q became %q", i, file, damaged[i])
			}
		}
		_, err := certificate.Decode(bytes.NewReader(file[:i]), h)
		require.Error(t, err, "the first %d bytes", i)
		golden.Says(t, err)
	}
	_, err := certificate.Decode(bytes.NewReader(append(file, ' ')), h)
	golden.Says(t, err)
}

func TestDecodeErrorNamesLine(t *testing.T) {
	_, h, _ := sampleCertificate(t)
	const head = `{"senkei_certificate":3,"model":"register","history_sha256":"","keys":1}` + "\n"
	var said golden.Sentences
	for _, file := range []string{
		"",
		"[]\n",
		`{"senkei_certificate":4,"keys":1}` + "\n",
		`{"senkei_certificate":3,"keys":5}` + "\n",
		`{"senkei_certificate":3,"keys":-1}` + "\n",
		head + "{}\n",
		head + `{"key":"a","verdict":"valid","order":[0.5]}` + "\n",
		head + `{"key":"a","verdict":"valid","orders":[0]}` + "\n",
		head + `{"key":"a","verdict":"valid"} {}` + "\n",
		head + `{"key":"a","verdict":"invalid"}` + "\n",
		head + `{"key":"a","verdict":"unknown"}` + "\n",
		head + `{"key":"a","verdict":"valid","reason":"because"}` + "\n",
		head + `{"key":"a","verdict":"valid"}` + "\n{}\n",
		head + strings.Repeat(" ", 200_000),
	} {
		_, err := certificate.Decode(strings.NewReader(file), h)
		require.Error(t, err)
		said.Add(textfmt.Shorten(fmt.Sprintf("%q", file), 160), err)
	}
	said.Equal(t, "refused")
}

func TestLongKeysFitSizeLimit(t *testing.T) {
	for _, key := range []string{strings.Repeat("\x01", 100_000), "k"} {
		h := history.History{Ops: []history.Op{{In: history.Input{F: history.Read, Key: key}}}}
		c := certificate.Certificate{
			Model: "register", Keys: []certificate.Key{certificate.Undecided(key, strings.Repeat("\x01é", 10_000))},
		}
		var file bytes.Buffer
		require.NoError(t, certificate.Encode(&file, c))
		got, err := certificate.Decode(&file, h)
		require.NoError(t, err)
		require.Equal(t, c, got)
	}
}

func TestDigestCoversVerdictInputs(t *testing.T) {
	base := history.Op{In: history.Input{F: history.CAS, Key: "k", Value: "1", Expect: "2"},
		Out:     history.Output{Value: "3", Revision: 4},
		Outcome: history.OK, Invoke: 5, Complete: 6}
	digest := func(ops ...history.Op) string { return certificate.Digest(history.History{Ops: ops}) }
	seen := map[string]bool{digest(): true, digest(base): true, digest(base, base): true}
	for _, change := range []func(o *history.Op){
		func(o *history.Op) { o.In.F = history.Write },
		func(o *history.Op) { o.In.Key = "" },
		func(o *history.Op) { o.In.Key, o.In.Value = "k1", "" },
		func(o *history.Op) { o.In.Value = "" },
		func(o *history.Op) { o.In.Expect = "" },
		func(o *history.Op) { o.Out.Value = "" },
		func(o *history.Op) { o.Out.Swapped = true },
		func(o *history.Op) { o.Out.Revision = 0 },
		func(o *history.Op) { o.Outcome = history.Failed },
		func(o *history.Op) { o.Invoke = 4 },
		func(o *history.Op) { o.Complete = history.Never },
	} {
		op := base
		change(&op)
		require.False(t, seen[digest(op)], "%+v", op)
		seen[digest(op)] = true
	}
	other := base
	other.Process, other.Node, other.Err, other.Start, other.End = 7, "n1", "slow", time.Second, time.Minute
	require.Equal(t, digest(base), digest(other))
}

func TestDigestIgnoresFileFormat(t *testing.T) {
	dir := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		h := historytest.History(t, dir)
		var file bytes.Buffer
		require.NoError(t, history.Encode(&file, h))
		again, err := history.Decode(&file)
		require.NoError(t, err)
		require.Equal(t, certificate.Digest(h), certificate.Digest(again))
	})
}

func FuzzDecode(f *testing.F) {
	_, h, file := sampleCertificate(f)
	f.Add(file)
	f.Fuzz(func(t *testing.T, file []byte) {
		c, err := certificate.Decode(bytes.NewReader(file), h)
		if err != nil {
			return
		}
		var again bytes.Buffer
		require.NoError(t, certificate.Encode(&again, c))
	})
}
