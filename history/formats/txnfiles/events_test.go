package txnfiles_test

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/history/formats/edn"
	"senkei/history/formats/txnfiles"
	"senkei/history/txn"
	"senkei/history/txn/txntest"
	"senkei/internal/dev/golden"
)

func read(text string) (*txn.History, error) {
	isEDN := regexp.MustCompile(`^[\s\[]*(#jepsen\S*\s*)?\{\s*:`).MatchString(text)
	return txnfiles.ReadEvents(strings.NewReader(text), isEDN, int64(len(text)))
}

func TestEventsRoundTrip(t *testing.T) {
	for seed := range uint64(6) {
		events := txntest.Serializable(seed, txntest.Options{Lists: seed%2 == 0, Txns: 500, UnknownShare: 0.1})
		var b txn.Builder
		var lines, maps []byte
		for i := range events {
			require.NoError(t, b.Add(&events[i]))
			lines, maps = txnfiles.AppendJSON(lines, i, &events[i]), txnfiles.AppendEDN(maps, i, &events[i])
		}
		want, err := b.History()
		require.NoError(t, err)
		array := "[" + strings.ReplaceAll(strings.TrimSpace(string(lines)), "\n", ",") + "]"
		wide := strings.ReplaceAll(string(lines), ",", ", ")
		for _, text := range []string{string(lines), string(maps), array, wide, "[" + string(maps) + "]", strings.ReplaceAll(string(lines), "\n", "\r\n\n"), strings.ReplaceAll(string(maps), "{:index", "#jepsen.history.Op{:index")} {
			got, err := read(text)
			require.NoError(t, err)
			for i := range got.Txns {
				got.Txns[i].Line = want.Txns[i].Line
			}
			require.Equal(t, txntest.Describe(want), txntest.Describe(got))
		}
	}
}

func TestOptionalFieldsMayBeOmitted(t *testing.T) {
	h, err := read(`{:type :ok, :value [[:append :x 1]]}
{:type :ok, :value [[:r :x [1]] [:append :x 2]]}`)
	require.NoError(t, err)
	require.False(t, h.Timed)
	require.Equal(t, []string{
		"T0 session 0 of  began at 0, committed: write :x 1 by T0",
		"T1 session 1 of  began at 0, committed: read 1 of :x, write :x 2 by T1",
		"order of :x, 1 by T0",
	}, txntest.Describe(h))

	h, err = read(`{"process":"nemesis","type":"info","f":"kill","value":["n1",{"a":"]"}]}
{"process":"alice","type":"invoke","value":[["w","x","a"],["r",3,null]],"time":7,"node":"n1"}
{"process":"alice","type":"ok","value":[["w","x","a"],["r",3,true]]}
{"process":"alice","type":"invoke","value":[["w","x",1]]}
{"process":"alice","type":"fail","value":null,"error":["gone", "\"}"]}`)
	require.NoError(t, err)
	require.Equal(t, []string{
		`T0 session 0 of alice began at 0, committed: write x "a" by T0, read 3 true by nobody`,
		"T1 session 0 of alice began at 1, aborted: write x 1 by T1",
	}, txntest.Describe(h))
}

func TestAnEventThatIsCutOffIsLeftOut(t *testing.T) {
	whole := `{"process":0,"type":"invoke","value":[["w","x",1]]}` + "\n" + `{"process":0,"type":"ok","value":[["w","x",1]]}`
	for _, end := range []int{3, 20, 30, 42} {
		h, err := read(whole[:len(whole)-end])
		require.NoError(t, err)
		golden.Says(t, h.Notes)
		require.Equal(t, txn.Unknown, h.Txns[0].Outcome)
	}
	h, err := read("[" + strings.ReplaceAll(whole, "\n", ",\n"))
	require.NoError(t, err)
	golden.Says(t, h.Notes)
	_, err = read(strings.Replace(whole, `"w"`, `"w`, 1))
	require.ErrorIs(t, err, txnfiles.ErrNeedsGeneralReader)
}

// FuzzEvents checks that ReadEvents agrees with the general readers on every input that it accepts.
func FuzzEvents(f *testing.F) {
	f.Add(`{"index":0,"process":0,"type":"invoke","f":"txn","value":[["append","x",1],["r","y",null]]}
{"index":1,"process":0,"type":"ok","f":"txn","value":[["append","x",1],["r","y",[1, 2,"a"]]]}`)
	f.Add(`{:process 0, :type :invoke, :f :txn, :value [[:w :x 1] [:r "y" nil]]}
{:process 0, :type :ok, :f :txn, :value [[:w :x 1] [:r "y" "b"]]}`)
	f.Add(`[{"process":"a","type":"invoke","value":[["w","null",01]]},{"process":"a","type":"info","value":null,"error":{"a":[]}}]`)
	f.Add(`{:type :invoke :process 1 :value [[:append -1 :a]]}{:type :fail :process 1 :error [:x "]" \a]}`)
	f.Add(`{:value[[:w 0[0`)
	f.Fuzz(func(t *testing.T, text string) {
		got, err := read(text)
		if err != nil || !got.Timed || slices.Contains(got.Sessions, "") || len(got.Notes) > 0 {
			return // a truncated event may also be malformed
		}
		var whole history.History
		if strings.Contains(text, ":type") && !strings.Contains(text, `"type"`) {
			whole, err = edn.Decode(strings.NewReader(text), edn.Options{})
		} else {
			whole, err = history.Decode(bytes.NewReader([]byte(text)))
		}
		if err != nil && (strings.Contains(err.Error(), `"f" is missing`) || strings.Contains(err.Error(), "where the end of the line should be")) {
			return // an empty value hides the function, and a line may hold several events
		}
		if err != nil {
			t.Fatalf("%q is read, though %v", text, err)
		}
		want, err := txn.Of(whole)
		require.NoError(t, err, text)
		require.Equal(t, describeUnordered(want), describeUnordered(got), text)
	})
}

// describeUnordered describes a history without the order in which its transactions end, since a history.History does not
// know when a client gave up.
func describeUnordered(h *txn.History) []string {
	lines := txntest.Describe(h)
	for i := range lines {
		lines[i] = numbers.ReplaceAllString(lines[i], "…")
	}
	slices.Sort(lines)
	return lines
}

var numbers = regexp.MustCompile(`T\d+|session \d+|began at \d+`)
