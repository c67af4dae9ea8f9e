package formats_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"senkei/history"
	"senkei/history/formats"
	"senkei/history/formats/edn"
	"senkei/internal/dev/golden"
)

var read3 = []history.Op{{In: history.Input{F: history.Read, Key: "k"}, Out: history.Output{Value: "3"}, Outcome: history.OK, Complete: 1}}

// texts holds a history of one read in each format, with several possible beginnings.
var texts = map[string][]string{
	"jsonl": {
		`{"process":0,"type":"invoke","f":"read","key":"k"}` + "\n" + `{"process":0,"type":"ok","f":"read","value":3}`,
		"\r\n\t" + `{ "process":0,"type":"invoke","f":"read","key":"k"}` + "\n" + `{"process":0,"type":"ok","f":"read","value":3}`,
	},
	"edn": {
		`{:process 0, :type :invoke, :f :read, :value ["k" nil]} {:process 0, :type :ok, :f :read, :value ["k" 3]}`,
		"; a comment\n\n[#jepsen.history.Op{:process 0, :type :invoke, :f :read, :value [\"k\" nil]}\n{:process 0, :type :ok, :f :read, :value [\"k\" 3]}]",
	},
	"jepsen-txt":     {"0\t:invoke\t:read\t[\"k\" nil]\n0\t:ok\t:read\t[\"k\" 3]\n"},
	"porcupine-etcd": {"INFO  jepsen.util - 0\t:invoke\t:read\tnil\nINFO  jepsen.util - 0\t:ok\t:read\t3\n"},
	"porcupine-kv": {
		`{:process 0, :type :invoke, :f :get, :key "k", :value nil}` + "\n" + `{:process 0, :type :ok, :f :get, :key "k", :value "3"}`,
	},
	"json-rows": {`{"client":0,"op":"get","key":"k","output":3,"call":0,"return":0}`},
	"csv":       {"client,op,key,value,start,end\n0,get,k,3,0,0\n"},
	"tsv":       {"client\top\tkey\tvalue\tstart\tend\n0\tget\tk\t3\t0\t0\n"},
}

// expected returns that read, reduced to the fields that the format can express.
func expected(format string) []history.Op {
	op := read3[0]
	switch format {
	case "porcupine-etcd":
		op.In.Key = ""
	case "porcupine-kv":
		op.Out.Value = `"3"`
	}
	return []history.Op{op}
}

var packings = map[string]func(t *testing.T, text string) []byte{
	"plain": func(_ *testing.T, text string) []byte { return []byte(text) },
	"gzip": func(t *testing.T, text string) []byte {
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		write(t, w, text)
		return b.Bytes()
	},
	"zstd": func(t *testing.T, text string) []byte {
		var b bytes.Buffer
		w, err := zstd.NewWriter(&b)
		require.NoError(t, err)
		write(t, w, text)
		return b.Bytes()
	},
}

func write(t *testing.T, w io.WriteCloser, text string) {
	_, err := io.WriteString(w, text)
	require.NoError(t, err)
	require.NoError(t, w.Close())
}

func TestFormatIsDetectedFromContent(t *testing.T) {
	require.Len(t, texts, len(formats.All()))
	for name, variants := range texts {
		for packing, pack := range packings {
			for _, text := range variants {
				for _, o := range []formats.Options{{}, {Format: name}} {
					h, err := formats.All().Read(bytes.NewReader(pack(t, text)), o)
					require.NoError(t, err, "%s %s: %s", name, packing, text)
					require.Equal(t, expected(name), h.Ops, "%s %s", name, packing)
				}
			}
		}
	}
}

func TestWindowsEncodings(t *testing.T) {
	for name, variants := range texts {
		want, err := formats.All().Read(strings.NewReader(variants[0]), formats.Options{})
		require.NoError(t, err)
		for _, order := range []unicode.Endianness{unicode.LittleEndian, unicode.BigEndian} {
			text, err := unicode.UTF16(order, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(variants[0], "\n", "\r\n"))
			require.NoError(t, err)
			got, err := formats.All().Read(strings.NewReader(text), formats.Options{})
			require.NoError(t, err, name)
			require.Equal(t, want.Ops, got.Ops, name)

			const markBytes = 2
			_, err = formats.All().Read(strings.NewReader(text[markBytes:]), formats.Options{})
			require.ErrorContains(t, err, "UTF-16 without a byte-order mark", name)
		}
	}
}

func TestALongFirstEventDoesNotHideTheFormat(t *testing.T) {
	text := `{:process 0, :type :invoke, :f :add, :value "` + strings.Repeat("a", 100<<10) + `"}`
	h, err := formats.All().Read(strings.NewReader(text), formats.Options{})
	require.NoError(t, err)
	require.Len(t, h.Ops, 1)
}

func TestAnEmptyFileIsAnEmptyHistory(t *testing.T) {
	for packing, pack := range packings {
		h, err := formats.All().Read(bytes.NewReader(pack(t, " \n")), formats.Options{})
		require.NoError(t, err, packing)
		require.Empty(t, h.Ops)
	}
}

func TestErrorsGivePathAndRemedy(t *testing.T) {
	dir := t.TempDir()
	line := texts["jsonl"][0] + "\n"
	gz, zst := packings["gzip"](t, strings.Repeat(line, 100)), packings["zstd"](t, strings.Repeat(line, 100))
	broken := bytes.Clone(zst)
	broken[len(broken)/2] ^= 0xff
	var said golden.Sentences
	for _, c := range []struct {
		name    string
		content []byte
		format  string
	}{
		{"text", []byte("a\n"), ""},
		{"table", []byte("a,b,c\n"), ""},
		{"head.gz", gz[:4], ""},
		{"flip.zst", broken, ""},
		{"forced", []byte(line), "edn"},
		{"bad.jsonl", []byte(line + "{\n"), ""},
		{"box", []byte("┌────────┬────┐\n│ client │ op │\n"), ""},
		{"vertical", []byte("*************************** 1. row ***************************\nclient: 0\n"), ""},
		{"in object", []byte(`{"history":[` + strings.TrimSpace(texts["jsonl"][0]) + "]}"), ""},
	} {
		path := filepath.Join(dir, c.name)
		require.NoError(t, os.WriteFile(path, c.content, 0o600))
		_, err := formats.All().ReadFile(path, formats.Options{Format: c.format})
		var lineErr *history.LineError
		require.ErrorAs(t, err, &lineErr, c.name)
		said.Add(c.name, strings.ReplaceAll(err.Error(), dir, "DIR"))
	}
	_, err := formats.All().ReadFile(filepath.Join(dir, "nowhere"), formats.Options{})
	require.ErrorIs(t, err, os.ErrNotExist)
	_, err = formats.All().Read(strings.NewReader(texts["csv"][0]), formats.Options{Keyed: true})
	said.Add("flags", err)
	_, err = formats.All().Read(strings.NewReader(""), formats.Options{Format: "xml"})
	said.Add("flags", err)
	said.Equal(t, "wrong")
}

func TestEachFormatRoundTrips(t *testing.T) {
	for name, variants := range texts {
		f, err := formats.All().Find(name)
		require.NoError(t, err)
		h, err := formats.All().Read(strings.NewReader(variants[0]), formats.Options{})
		require.NoError(t, err)
		var text strings.Builder
		require.Equal(t, name != "jepsen-txt" && name != "json-rows", f.Writable(), name)
		if !f.Writable() {
			require.Error(t, f.Encode(&text, h))
			continue
		}
		require.NoError(t, f.Encode(&text, h))
		again, err := formats.All().Read(strings.NewReader(text.String()), formats.Options{})
		require.NoError(t, err)
		require.Equal(t, h, again, name)
	}
}

func TestTruncatedCompressionIsReadToTheCut(t *testing.T) {
	text := strings.Repeat(texts["jsonl"][0]+"\n", 1000)
	for name, cut := range map[string]int{"gzip": 9, "zstd": 3} {
		data := packings[name](t, text)
		h, err := formats.All().Read(bytes.NewReader(data[:len(data)-cut]), formats.Options{})
		require.NoError(t, err, name)
		golden.Says(t, fmt.Sprint(name, ": ", strings.Join(h.Notes, " ")))
	}
}

func TestAFileOutOfOrderIsSortedByItsIndexes(t *testing.T) {
	path := filepath.Join(t.TempDir(), "shuffled")
	require.NoError(t, os.WriteFile(path, []byte("\ufeff{:type :ok, :process 0, :f :write, :value 1, :index 1}\n{:type :invoke, :process 0, :f :write, :value 1, :index 0}"), 0o600))
	h, err := formats.All().ReadFile(path, formats.Options{})
	require.NoError(t, err)
	require.Equal(t, history.OK, h.Ops[0].Outcome)
	golden.Says(t, h.Notes)
}

func TestVariantSpellings(t *testing.T) {
	plain := texts["jsonl"][0]
	want, err := formats.All().Read(strings.NewReader(plain), formats.Options{})
	require.NoError(t, err)
	for name, text := range map[string]string{
		"capitals": strings.NewReplacer("invoke", "INVOKE", "ok", "Ok", "read", "READ").Replace(plain),
		"keywords": strings.NewReplacer("invoke", ":invoke", "ok", ":ok", "read", ":read").Replace(plain),
		"blanks":   strings.NewReplacer("invoke", " invoke ", "read", "read ").Replace(plain),
	} {
		h, err := formats.All().Read(strings.NewReader(text), formats.Options{})
		require.NoError(t, err, name)
		require.Equal(t, want, h, name)
	}
	_, err = formats.All().Read(strings.NewReader(strings.ReplaceAll(plain, `"`, "'")), formats.Options{})
	require.ErrorContains(t, err, "json.dumps")
}

func TestTheErrorForPastedTextNamesTheCause(t *testing.T) {
	plain := texts["jsonl"][0]
	for cause, text := range map[string]string{
		"curly quotes": strings.NewReplacer(`{"`, "{“", `"`, "”").Replace(plain),
		"code fence":   "```json\n" + plain + "\n```\n",
	} {
		_, err := formats.All().Read(strings.NewReader(text), formats.Options{})
		require.ErrorContains(t, err, cause)
	}
}

func TestEncodedEDNIsDetected(t *testing.T) {
	h, err := formats.All().Read(strings.NewReader(`{"process":0,"type":"invoke","f":"append","key":"a","value":"x"}
{"process":0,"type":"ok","f":"append","key":"a","value":"x","result":0}
`), formats.Options{})
	require.NoError(t, err)
	var text bytes.Buffer
	require.NoError(t, edn.Encode(&text, h))
	again, err := formats.All().Read(&text, formats.Options{})
	require.NoError(t, err)
	require.Equal(t, h.Ops, again.Ops)
}
