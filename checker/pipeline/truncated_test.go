package pipeline

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/dev/testlevel"
)

// withoutEnd returns text as a gzip stream that was cut off after its last byte.
func withoutEnd(t *testing.T, text string) string {
	var packed bytes.Buffer
	w, err := gzip.NewWriterLevel(&packed, gzip.NoCompression)
	require.NoError(t, err)
	_, err = w.Write([]byte(text))
	require.NoError(t, err)
	require.NoError(t, w.Flush())
	return packed.String()
}

func eventPair(process int, f, argument, result string) string {
	const event = `{"process":%d,"type":%q,"f":%q,"value":%s}` + "\n"
	return fmt.Sprintf(event, process, "invoke", f, argument) + fmt.Sprintf(event, process, "ok", f, result)
}

// requireUndecided fails if a truncated file gets any verdict but Unknown. The file may be refused.
func requireUndecided(t *testing.T, packed, label string) {
	r, err := Check(t.Context(), writeTemp(t, []byte(packed)), Request{})
	if err == nil {
		require.Equal(t, checker.Unknown, r.Verdict.Status, label)
		require.NoError(t, r.Close())
	}
}

func TestNoCutOfAValidCompressedHistoryHasAVerdict(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	const log = "INFO  jepsen.util - 0\t"
	registers, err := history.Decode(strings.NewReader(eventPair(0, "write", `"ab"`, `"ab"`) + eventPair(1, "read", "null", `"ab"`)))
	require.NoError(t, err)

	for format, text := range map[string]string{
		"jsonl":        eventPair(0, "write", "12", "12") + eventPair(1, "read", "null", "12"),
		"transactions": eventPair(0, "txn", `[["w","x",1]]`, `[["w","x",1]]`) + eventPair(1, "txn", `[["r","x",null]]`, `[["r","x",1]]`),
		"edn":          "[{:process 0 :type :invoke :f :read} {:process 0 :type :ok :f :read :value nil}]\n",
		"jepsen-txt": log + ":invoke\t:read\tnil\n" + log + ":ok\t:read\tnil\n" + log + ":invoke\t:write\t12\n" +
			log + ":ok\t:write\t12\n" + log + ":invoke\t:read\tnil\n" + log + ":ok\t:read\t12\n",
		"porcupine-kv": string(encodeAs(t, "porcupine-kv", registers)),
		"csv":          "client,op,value,start,end\n1,get,12,5,6\n0,put,12,1,2\n",
		"json-rows":    `{"op":"get","value":1,"start":5,"end":6}` + "\n" + `{"op":"put","value":1,"start":1,"end":2}` + "\n",
		"plume":        "r(1,7,1,1)\nw(1,7,2,2)\n",
	} {
		require.Equal(t, checker.Valid, checkText(t, text, Request{}).Verdict.Status, format)
		for size := range len(text) + 1 {
			requireUndecided(t, withoutEnd(t, text[:size]), text[:size])
		}
	}
}

func TestNoCutOfZstdDataIsValid(t *testing.T) {
	var packed bytes.Buffer
	w, err := zstd.NewWriter(&packed, zstd.WithEncoderConcurrency(1))
	require.NoError(t, err)
	for _, block := range []string{eventPair(0, "write", "1", "1"), eventPair(1, "read", "null", "1")} {
		_, err := w.Write([]byte(block))
		require.NoError(t, err)
		require.NoError(t, w.Flush())
	}
	require.NoError(t, w.Close())

	require.Equal(t, checker.Valid, checkText(t, packed.String(), Request{}).Verdict.Status)
	for size := range packed.Len() {
		requireUndecided(t, packed.String()[:size], fmt.Sprint(size))
	}
}

func TestAViolationBeforeTheCutStandsOnlyInAPrefix(t *testing.T) {
	stale := eventPair(0, "write", "1", "1") + eventPair(0, "write", "2", "2") + eventPair(1, "read", "null", "1")
	for name, c := range map[string]struct {
		text, model string
		want        checker.Status
	}{
		"events":       {text: stale, want: checker.Invalid},
		"transactions": {text: eventPair(0, "txn", `[["r","x",null]]`, `[["r","x",1]]`), want: checker.Invalid},
		"a torn line":  {text: "0 :invoke :read nil\n0 :ok :read 1\n0 :invoke :read ni", want: checker.Invalid},
		"rows":         {text: "client,op,value,start,end\n1,get,12,5,6\n", want: checker.Unknown},
		"no times":     {text: "r(1,7,1,1)\n", want: checker.Unknown},
		"the log of one client": {
			text: `{"index":0,"process":0,"type":"invoke","f":"read"}` + "\n" +
				`{"index":3,"process":0,"type":"ok","f":"read","value":1}` + "\n",
			want: checker.Unknown,
		},
		"convergence": {
			text: eventPair(0, "add", "1", "1") + eventPair(0, "read", "null", "[2]"), model: "eventual-set", want: checker.Unknown,
		},
	} {
		for _, threshold := range []int64{0, 1} {
			req := Request{Model: c.model, Read: ReadOptions{StreamAbove: threshold}}
			require.Equal(t, checker.Invalid, checkText(t, c.text, req).Verdict.Status, name)

			cut := checkText(t, withoutEnd(t, c.text), req)
			require.Equal(t, c.want, cut.Verdict.Status, name)
			require.Nil(t, cut.Consistency, "no weaker model is known to hold")
		}
	}
}

func TestOnlyAPlainFileMayLackItsEndAndBeValid(t *testing.T) {
	text := eventPair(0, "write", "1", "1") + eventPair(1, "read", "null", "1") + `{"process":0,"ty`
	for _, threshold := range []int64{0, 1} {
		req := Request{Read: ReadOptions{StreamAbove: threshold}}
		require.Equal(t, checker.Valid, checkText(t, text, req).Verdict.Status)
		require.Contains(t, checkText(t, withoutEnd(t, text), req).Verdict.Reason, "lacks its end")
	}
}
