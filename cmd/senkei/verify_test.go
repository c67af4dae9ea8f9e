package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/certificate"
	"senkei/cmd/senkei/internal/cli"
	"senkei/history"
)

// rewrite copies a certificate with a change, and keeps its digests valid for the history file.
func rewrite(t *testing.T, from, to, historyFile string, change func(c *certificate.Certificate)) {
	h, err := history.ReadFile(historyFile)
	require.NoError(t, err)
	in, err := os.Open(from)
	require.NoError(t, err)
	defer in.Close()
	c, err := certificate.Decode(in, h)
	require.NoError(t, err)
	change(&c)
	out, err := os.Create(to)
	require.NoError(t, err)
	require.NoError(t, certificate.Encode(out, c))
	require.NoError(t, out.Close())
}

func TestCertificateVerifiesOnlyItsHistory(t *testing.T) {
	dir := t.TempDir()
	path, edn, cert, bad := filepath.Join(dir, "h.jsonl"), filepath.Join(dir, "h.edn"), filepath.Join(dir,
		"h.cert"), filepath.Join(dir, "bad.cert")
	require.NoError(t, os.WriteFile(path, []byte(stale), 0o644))
	s := newTranscript(t)
	s.senkei(1, "check", path, "--certificate", cert)
	s.senkei(0, "verify", path, cert)

	_, converted, _ := senkei("convert", "--to", "edn", path)
	require.NoError(t, os.WriteFile(edn, []byte(converted), 0o644))
	s.senkei(0, "verify", edn, cert) // the same history in another format

	other := filepath.Join(dir, "other.jsonl")
	require.NoError(t,
		os.WriteFile(other, []byte(strings.Replace(stale, `"process":2,"type":"ok"`, `"process":2,"type":"info"`, 1)),
			0o644))
	text, err := os.ReadFile(cert)
	require.NoError(t, err)
	damaged := filepath.Join(dir, "damaged.cert")
	require.NoError(t,
		os.WriteFile(damaged, []byte(strings.Replace(string(text), `"core":[0,2]`, `"core":[0,1]`, 1)), 0o644))
	for _, c := range []struct {
		history string
		change  func(c *certificate.Certificate) // nil: use the file "damaged" as is
	}{
		{path, nil},
		{other, func(*certificate.Certificate) {}},
		{path, func(c *certificate.Certificate) { c.Keys[0].Violation.Core = []int{0} }},
		{path, func(c *certificate.Certificate) { c.Model = "heap" }},
		{path, func(c *certificate.Certificate) { c.Model = "set" }},
	} {
		file := damaged
		if c.change != nil {
			file = bad
			rewrite(t, cert, bad, path, c.change)
		}
		s.senkei(1, "verify", c.history, file)
	}
}

func TestCertificateWithUnknownKeysExits2(t *testing.T) {
	dir := t.TempDir()
	path, cert := filepath.Join(dir, "h.jsonl"), filepath.Join(dir, "h.cert")
	require.NoError(t, os.WriteFile(path, []byte(valid), 0o644))
	s := newTranscript(t)
	s.senkei(0, "check", path, "--certificate", cert)
	rewrite(t, cert, cert, path, func(c *certificate.Certificate) {
		c.Keys[0] = certificate.Key{Key: "x", Status: certificate.Valid, Order: []int{0, 1}}
	})
	s.senkei(0, "verify", path, cert)

	rewrite(t, cert, cert, path, func(c *certificate.Certificate) {
		c.Keys[0] = certificate.Undecided("x", "there was no time")
	})
	s.senkei(2, "verify", path, cert)

	require.NoError(t, os.WriteFile(path, nil, 0o644))
	s.senkei(2, "check", path, "--certificate", cert)
	s.senkei(2, "verify", path, cert)
}

func TestVerifySaysWhichFileIsMissing(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "h.jsonl")
	require.NoError(t, os.WriteFile(path, []byte(valid), 0o644))
	s := newTranscript(t)
	for _, args := range [][]string{
		{"verify", path}, {"verify", "nowhere", path}, {"verify", path, "nowhere"}, {
			"check", path, "--certificate", filepath.Join(dir, "none", "c"),
		},
	} {
		s.senkei(cli.ExitUsage, args...)
	}
}

func TestVerifyPrintsTheNotesOfTransactions(t *testing.T) {
	const complete = `{"type":"ok","process":0,"f":"txn","value":[["w","a",1],["r","b",null]]}`
	path := writeTempFile(t, complete+"\n"+`{"type":"inv`)
	cert := filepath.Join(t.TempDir(), "c")
	senkei("check", path, "--certificate", cert)
	_, stdout, stderr := senkei("verify", path, cert)
	require.Contains(t, stdout, "for transactions")
	require.Contains(t, stderr, "cut off")
}
