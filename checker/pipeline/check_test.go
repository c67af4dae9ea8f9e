package pipeline

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/certificate"
	"senkei/checker/specs"
	"senkei/checker/verify"
	"senkei/checker/verify/levels"
	"senkei/harness/report/junit"
	"senkei/history"
	"senkei/history/formats"
	"senkei/history/txn"
	"senkei/internal/base/output"
)

func event(process int, kind, f, key, value string) string {
	client := []string{"0", "1", `"alice"`}[process]
	return fmt.Sprintf(`{"process":%s,"type":%q,"f":%q%s,"value":%s}`+"\n", client, kind, f, key, value)
}

// drawHistory returns consecutive writes and reads, of which a few are stale.
func drawHistory(rng *rand.Rand, transactions bool) string {
	var text strings.Builder
	var latest [2]int
	for n := 1; n < 12; n++ {
		key, process := rng.IntN(2), rng.IntN(3)
		f, asked, got := "write", fmt.Sprint(n), fmt.Sprint(n)
		if latest[key] > 0 && n%2 == 0 {
			f, asked, got = "read", "null", fmt.Sprint(latest[key])
			if rng.IntN(8) == 0 {
				got = "null"
			}
		} else {
			latest[key] = n
		}
		field := fmt.Sprintf(`,"key":%d`, key)
		if transactions {
			micro := func(value string) string { return fmt.Sprintf(`[[%q,%d,%s]]`, f[:1], key, value) }
			asked, got = micro(asked), micro(got)
			f, field = "txn", ""
		}
		text.WriteString(event(process, "invoke", f, field, asked) + event(process, "ok", f, field, got))
	}
	return text.String()
}

// pipeToStdin makes content the standard input for the rest of the test.
func pipeToStdin(t *testing.T, content []byte) {
	r, w, err := os.Pipe()
	require.NoError(t, err)
	_, err = w.Write(content) // it fits the pipe's buffer
	require.NoError(t, err)
	require.NoError(t, w.Close())
	before := os.Stdin
	os.Stdin = r
	t.Cleanup(func() { os.Stdin = before; r.Close() })
}

// withoutOrders drops the linearizations of valid keys, which a verdict has only if a certificate was requested.
func withoutOrders(v checker.Verdict) checker.Verdict {
	v.Parts = slices.Clone(v.Parts)
	for i, part := range v.Parts {
		if _, isOrder := part.Evidence.(*checker.Order); isOrder {
			v.Parts[i].Evidence = nil
		}
	}
	return v
}

// compress returns content as it is, or packed with gzip or zstd.
func compress(t *testing.T, rng *rand.Rand, content []byte) []byte {
	var packed bytes.Buffer
	var w io.WriteCloser
	var err error
	switch rng.IntN(3) {
	case 0:
		return content
	case 1:
		w = gzip.NewWriter(&packed)
	default:
		w, err = zstd.NewWriter(&packed, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest))
		require.NoError(t, err)
	}
	_, err = w.Write(content)
	require.NoError(t, errors.Join(err, w.Close()))
	return packed.Bytes()
}

// encodeAs writes h in a format of either table.
func encodeAs(t *testing.T, name string, h history.History) []byte {
	var text bytes.Buffer
	for _, format := range formats.ForTransactions() {
		if format.Name == name {
			transactions, err := txn.Of(h)
			require.NoError(t, err)
			_, err = format.Encode(&text, transactions)
			require.NoError(t, err)
			return text.Bytes()
		}
	}
	format, err := formats.All().Find(name)
	require.NoError(t, err)
	require.NoError(t, format.Encode(&text, h))
	return text.Bytes()
}

// checkAndClose returns the result of a check that wrote all its outputs.
func checkAndClose(t *testing.T, path string, req Request) *Result {
	t.Helper()
	req.Evidence = true
	r, err := Check(t.Context(), path, req)
	require.NoError(t, err)
	require.NoError(t, errors.Join(r.Unwritten, r.Close()))
	return r
}

func writeTemp(t *testing.T, content []byte) string {
	path := filepath.Join(t.TempDir(), "history")
	require.NoError(t, os.WriteFile(path, content, 0o600))
	return path
}

// render returns the JSON fields of a result, and its JUnit output.
func render(t *testing.T, r *Result) string {
	var text strings.Builder
	all := []any{withoutOrders(r.Verdict), r.Counts, r.Levels, r.Consistency, r.Notes}
	require.NoError(t, json.NewEncoder(&text).Encode(all))
	require.NoError(t, junit.Write(&text, "check", []junit.Case{junit.FromVerdict("check", "history", r.Verdict, 0)}))
	return text.String()
}

var lineNumber = regexp.MustCompile(`\b[Ll]ines? \d+`)

// explanation returns the verdict in words, without line numbers, which depend on the format.
func explanation(r *Result) string {
	return lineNumber.ReplaceAllString(fmt.Sprintln(r.Verdict.Status, r.Verdict.Summary, r.Verdict.Because(), r.Counts), "")
}

// requireVerifies verifies a certificate against the history at path, which it reads anew.
func requireVerifies(t *testing.T, certificatePath, path string) {
	text, err := os.ReadFile(certificatePath)
	require.NoError(t, err)
	in, err := Read(t.Context(), path, ReadOptions{Hold: true})
	require.NoError(t, err)
	defer in.Close()
	if in.Transactions != nil {
		c, err := certificate.DecodeTransactions(bytes.NewReader(text), in.Transactions)
		require.NoError(t, err)
		require.NoError(t, levels.Certificate(in.Transactions, c))
		return
	}
	c, err := certificate.Decode(bytes.NewReader(text), in.Ops.History)
	require.NoError(t, err)
	require.NoError(t, specs.Register.Verify(in.Ops.History, c))
}

func TestStorageAndOutputsNeverChangeTheResult(t *testing.T) {
	cases := 120
	if testing.Short() {
		cases = 30
	}
	seen := map[checker.Status]bool{}
	for seed := range cases {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { seen[checkDrawnVariant(t, uint64(seed))] = true })
	}
	require.True(t, seen[checker.Valid] && seen[checker.Invalid])
}

// checkDrawnVariant draws a history, and then a format, a storage and outputs for it. It returns the verdict.
func checkDrawnVariant(t *testing.T, seed uint64) checker.Status {
	rng := rand.New(rand.NewPCG(seed, 0))
	heads := func() bool { return rng.IntN(2) == 0 }
	names, transactions := []string{"jsonl", "edn", "csv", "tsv"}, heads()
	if transactions {
		names = append(names, "plume", "dbcop")
	}
	original := drawHistory(rng, transactions)
	h, err := formats.All().Read(strings.NewReader(original), formats.Options{})
	require.NoError(t, err)
	name := names[rng.IntN(len(names))]
	content := encodeAs(t, name, h)
	plain := writeTemp(t, content)
	want := checkAndClose(t, plain, Request{})

	if name == "plume" || name == "dbcop" { // they have no times, and number their sessions anew
		untimed := checkAndClose(t, writeTemp(t, []byte(original)), Request{Level: string(want.Levels.Level)})
		require.Equal(t, untimed.Verdict.Status, want.Verdict.Status, name)
	} else {
		require.Equal(t, explanation(checkAndClose(t, writeTemp(t, []byte(original)), Request{})), explanation(want), name)
	}

	content = compress(t, rng, content)
	path := writeTemp(t, content)
	if heads() {
		pipeToStdin(t, content)
		path = Stdin
	}
	req := Request{Read: ReadOptions{StreamAbove: rng.Int64N(2)}, RenderReport: RenderReport}
	for _, file := range []*output.File{&req.Report, &req.Certificate} {
		if heads() {
			file.Path = filepath.Join(t.TempDir(), "output")
		}
	}
	require.Equal(t, render(t, want), render(t, checkAndClose(t, path, req)), name)
	if req.Report.Path != "" {
		require.FileExists(t, req.Report.Path)
	}
	if req.Certificate.Path != "" {
		requireVerifies(t, req.Certificate.Path, plain)
	}
	return want.Verdict.Status
}

func TestDeletesAndIndependentKeysInTransactions(t *testing.T) {
	run := func(store, micros string) string {
		return event(0, "invoke", "txn", store, micros) + event(0, "ok", "txn", store, micros)
	}
	paired := func(value string) string {
		return "{:process 0 :type :invoke :f :txn :value " + value + "}\n{:process 0 :type :ok :f :txn :value " + value + "}\n"
	}
	const write, found, empty = `[["w","x",1]]`, `[["r","x",1]]`, `[["r","x",null]]`
	const first, second = `,"key":1`, `,"key":2`
	for text, want := range map[string]checker.Status{
		run("", write) + run("", `[["delete","x"]]`) + run("", empty): checker.Valid,
		run("", write) + run("", `[["delete","x"]]`) + run("", found): checker.Invalid,
		run("", write) + run("", `[["w","x",null]]`) + run("", empty): checker.Valid,
		run("", write) + run("", `[["w","x",null]]`) + run("", found): checker.Invalid,
		run("", write) + run("", `[["delete","y"]]`) + run("", empty): checker.Invalid,
		run(first, write) + run(second, empty) + run(first, found):    checker.Valid,
		run(first, write) + run(first, empty):                         checker.Invalid,
		run(first, write) + run(second, found):                        checker.Invalid,
		paired("[1 [[:w :x 1]]]") + paired("[2 [[:r :x nil]]]"):       checker.Valid,
		paired("[1 [[:w :x 1]]]") + paired("[1 [[:r :x nil]]]"):       checker.Invalid,
	} {
		path, proof := writeTemp(t, []byte(text)), output.File{Path: filepath.Join(t.TempDir(), "proof")}
		r := checkAndClose(t, path, Request{Certificate: proof})
		require.Equal(t, want, r.Verdict.Status, text)
		require.Empty(t, r.Account.Ignored, text)
		requireVerifies(t, proof.Path, path)
	}
}

func TestACertificateTooLargeToVerifySaysSo(t *testing.T) {
	encode := func(io.Writer) error { return nil }
	proof, err := newProof(t.Context(), encode, func(io.Reader) error { return verify.ErrTooLarge })
	require.NoError(t, err)
	require.Len(t, proof.Notes, 1)
	require.Contains(t, proof.Notes[0], "not verified")
}

func TestACertificateThatOutlastsItsBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		stuck := make(chan error)
		defer close(stuck)
		_, err := newProof(ctx, func(io.Writer) error { return <-stuck }, nil)
		require.ErrorIs(t, err, ErrUnproved)

		encode := func(io.Writer) error { return nil }
		proof, err := newProof(ctx, encode, func(io.Reader) error { return <-stuck })
		require.NoError(t, err)
		require.Contains(t, proof.Notes[0], "not verified yet")

		_, err = newProof(ctx, encode, func(io.Reader) error { return io.EOF })
		require.ErrorContains(t, err, "does not verify")
	})
}

func TestTheSearchLeavesTimeForACertificate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for path, isLeft := range map[string]bool{"": false, "proof": true} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			search, stop := plan{Request: Request{Certificate: output.File{Path: path}}}.searchBudget(ctx)
			<-search.Done()
			require.Equal(t, isLeft, ctx.Err() == nil)
			stop()
			cancel()
		}
	})
}

func TestAHistoryWithoutEvidenceIsUnknown(t *testing.T) {
	op := func(outcome, f, asked, got string) string {
		return event(0, "invoke", f, "", asked) + event(0, outcome, f, "", got)
	}
	write, add := op("ok", "write", "1", "1"), op("ok", "add", "1", "1")
	reads, aborted := op("ok", "txn", `[["r",1,null]]`, `[["r",1,null]]`), op("fail", "txn", `[["r",1,null]]`, "null")
	for _, c := range []struct {
		model, text string
		want        checker.Status
	}{
		{"", write, checker.Unknown},
		{"", write + op("fail", "read", "null", "null"), checker.Unknown},
		{"", write + op("fail", "read", "null", "null") + op("ok", "read", "null", "1"), checker.Valid},
		{"", op("ok", "txn", `[["w",1,1]]`, `[["w",1,1]]`) + op("fail", "txn", `[["r",1,null],["w",1,2]]`, "null"), checker.Unknown},
		{"set", add, checker.Unknown},
		{"set", add + op("ok", "read", "null", "[1]"), checker.Valid},
		{"", op("fail", "txn", `[["w",1,1]]`, `[["w",1,1]]`), checker.Unknown},
		{"", op("ok", "txn", `[["w",1,1]]`, `[["w",1,1]]`), checker.Unknown},
		{"", reads + strings.Repeat(aborted, 30), checker.Valid},
		{"", reads + strings.Repeat(aborted, 300), checker.Unknown},
	} {
		path := filepath.Join(t.TempDir(), "history")
		require.NoError(t, os.WriteFile(path, []byte(c.text), 0o600))
		r, err := Check(t.Context(), path, Request{Model: c.model})
		require.NoError(t, err)
		require.Equal(t, c.want, r.Verdict.Status, c.text)
		require.NoError(t, r.Close())
	}
}

func TestHeadlineNamesTheViolationThatIsExplained(t *testing.T) {
	op := func(process int, outcome, f, asked, got string) string {
		const node = `,"node":"n1"`
		return event(process, "invoke", f, node, asked) + event(process, outcome, f, node, got)
	}
	write := func(v string) string { return op(0, "ok", "write", v, v) }
	read := func(v string) string { return op(0, "ok", "read", "null", v) }
	stale := write("1") + write("2") + read("1")
	dirty := write("3") + op(1, "info", "write", "4", "4") + read("4") + read("3") + op(0, "ok", "cas", "[3,5]", "[3,5]") +
		read("5")
	for text, want := range map[string]string{dirty: `^1 dirty read`, stale + dirty: `^the history is not .*; also 1 dirty`} {
		path := filepath.Join(t.TempDir(), "history")
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		r, err := Check(t.Context(), path, Request{})
		require.NoError(t, err)
		require.Regexp(t, want, r.Verdict.Summary)
		require.NoError(t, r.Close())
	}
}

func TestIgnoredFieldAddsReservation(t *testing.T) {
	write := func(field string) string {
		return event(0, "invoke", "write", field, "1") + event(0, "ok", "write", field, "1")
	}
	path := filepath.Join(t.TempDir(), "history")
	read := event(0, "invoke", "read", "", "null") + event(0, "ok", "read", "", "1")
	require.NoError(t, os.WriteFile(path, []byte(write(`,"zone":1`)+write(`,"zone":2`)+read), 0o600))
	for _, ignore := range [][]string{nil, {"zone"}} {
		var req Request
		req.Read.Ignore = ignore
		r, err := Check(t.Context(), path, req)
		require.NoError(t, err)
		require.Equal(t, checker.Valid, r.Verdict.Status)
		require.Equal(t, ignore == nil, strings.Contains(r.Reservation, "zone"), r.Reservation)
		require.Equal(t, ignore == nil, strings.Contains(r.Reading(), "zone"), r.Reading())
		require.NoError(t, r.Close())
	}
}

func TestViolationSurvivesTimeoutInWeakerModels(t *testing.T) {
	path := filepath.Join(t.TempDir(), "history")
	text := event(0, "invoke", "read", "", "null") + event(0, "ok", "read", "", "1")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	in, err := Read(t.Context(), path, ReadOptions{StreamAbove: 1})
	require.NoError(t, err)
	defer in.Close()
	require.False(t, in.Ops.InMemory())
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	weaker, err := in.WeakerModels(ctx, specs.Register.Property, checker.Verdict{Status: checker.Invalid}, checker.Limits{})
	require.NoError(t, err)
	require.Nil(t, weaker)
}
