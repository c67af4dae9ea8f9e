package edn_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/history"
	"senkei/history/formats/edn"
	"senkei/history/historytest"
	"senkei/internal/dev/golden"
)

func TestEncodeRoundTrip(t *testing.T) {
	dir := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		h := historytest.History(t, dir)
		keyed := rapid.Bool().Draw(t, "keyed")
		for i, op := range h.Ops {
			switch {
			case !keyed:
				h.Ops[i].In.Key = ""
			case op.In.Key == "":
				h.Ops[i].In.Key = "7"
			}
		}
		var text strings.Builder
		require.NoError(t, edn.Encode(&text, h))
		// Without keys, two logs merge into one. Begun keeps the reader from renumbering its entries.
		again, err := edn.Decode(strings.NewReader(text.String()), edn.Options{Options: history.Options{Begun: true}})

		// If each argument is a pair, nothing shows that it is not a key and a value.
		isNoPair := func(op history.Op) bool { return len(slices.Collect(op.In.Value.Elements())) != 2 }
		if err != nil && !keyed && !slices.ContainsFunc(h.Ops, isNoPair) {
			require.ErrorContains(t, err, "pass --keyed")
			return
		}

		require.NoError(t, err, text.String())
		h.Notes, again.Notes = nil, nil // for example, that a recorded fault could not be injected
		require.Equal(t, h, again, text.String())
	})
}

func TestEncodeUsesJepsenNames(t *testing.T) {
	h, err := history.Decode(strings.NewReader(`
		{"time":5,"process":0,"type":"invoke","f":"cas","key":1,"value":[null,"a"],"node":"n1"}
		{"time":6,"process":"nemesis","type":"info","f":"kill","fault":1,"phase":"inject","text":"kill n1"}
		{"time":7,"process":0,"type":"fail","f":"cas","key":1,"observed":2}
		{"time":8,"process":"monitor","type":"info","f":"leader","node":"n2","value":3}
		{"time":9,"process":0,"type":"invoke","f":"txn","key":":x","value":[["append",5,1],["r","y",null]]}
		{"time":9,"process":0,"type":"ok","f":"txn","key":":x","value":[["append",5,1],["r","y",[1,":a"]]],"revision":4}
		{"time":9,"process":0,"type":"invoke","f":"read","key":"z"}
		{"time":10,"process":0,"type":"info","f":"read","key":"z","error":"a \"b\"\n"}`))
	require.NoError(t, err)
	var text strings.Builder
	require.NoError(t, edn.Encode(&text, h))
	require.Equal(t, `{:index 0, :time 5, :process 0, :type :invoke, :f :cas, :value [1 [nil "a"]], :node "n1"}
{:index 1, :time 6, :process :nemesis, :type :info, :f :kill, :value nil, :fault 1, :phase :inject, :text "kill n1"}
{:index 2, :time 7, :process 0, :type :fail, :f :cas, :value [1 [nil "a"]], :observed 2, :node "n1"}
{:index 3, :time 8, :process :nemesis, :type :info, :f :leader, :value 3, :monitor true, :node "n2"}
{:index 4, :time 9, :process 0, :type :invoke, :f :txn, :value [:x [[:append 5 1] [:r "y" nil]]]}
{:index 5, :time 9, :process 0, :type :ok, :f :txn, :value [:x [[:append 5 1] [:r "y" [1 :a]]]], :revision 4}
{:index 6, :time 9, :process 0, :type :invoke, :f :read, :value ["z" nil]}
{:time 10, :process 0, :type :info, :f :read, :value ["z" nil], :error "a \"b\"\n"}
`, text.String())
}

func TestAKeyedFileMayBeginWithAnEmptyTransaction(t *testing.T) {
	h, err := edn.Decode(strings.NewReader(`{:process 0, :type :invoke, :f :txn, :value [7 []]}`), edn.Options{})
	require.NoError(t, err)
	require.Equal(t, history.Input{F: history.Txn, Key: "7", Value: history.List()}, h.Ops[0].In)
}

func TestOperationsWithAndWithoutAKeyAreWrittenTogether(t *testing.T) {
	h := history.History{Ops: []history.Op{
		{In: history.Input{F: history.Write, Key: "x", Value: "[1,2]"}, Complete: history.Never},
		{ID: 1, Process: 1, In: history.Input{F: history.Write, Value: "[1,2]"}, Invoke: 1, Complete: history.Never},
	}}
	var text strings.Builder
	require.NoError(t, edn.Encode(&text, h))
	again, err := edn.Decode(strings.NewReader(text.String()), edn.Options{})
	require.NoError(t, err)
	require.Equal(t, h, again, text.String())
}

// op holds the fields of an operation that these tests compare.
type op struct {
	in      history.Input
	out     history.Output
	outcome history.Outcome
}

func ok(f history.Func, key string, value, found history.Value) op {
	return op{history.Input{F: f, Key: key, Value: value}, history.Output{Value: found}, history.OK}
}

func TestEachWorkloadOfJepsenIsRead(t *testing.T) {
	failed := func(f history.Func, key string, value history.Value) op {
		return op{history.Input{F: f, Key: key, Value: value}, history.Output{}, history.Failed}
	}
	swap := func(key string, outcome history.Outcome) op {
		return op{history.Input{F: history.CAS, Key: key, Expect: "1", Value: "2"}, history.Output{Swapped: outcome == history.OK}, outcome}
	}
	for name, c := range map[string]struct {
		text string
		want []op
	}{
		"cas-register": {`[{:process 0, :type :invoke, :f :write, :value 1, :index 3}
			{:process 0, :type :ok, :f :write, :value 1, :index 5}
			{:process 1, :type :invoke, :f :read, :value nil, :time 7}
			{:process 1, :type :ok, :f :read, :value 1, :time 8}
			{:process 1, :type :invoke, :f :cas, :value [1 2]}
			{:process 1, :type :ok, :f :cas, :value [1 2]}
			{:process 1, :type :invoke, :f :cas, :value [1 2]}
			{:process 1, :type :fail, :f :cas, :value [1 2]}
			{:process 1, :type :invoke, :f :cas, :value [1 2]}
			{:process 1, :type :info, :f :cas, :value :timed-out, :error [:timeout "5s"]}]`,
			[]op{ok(history.Write, "", "1", ""), ok(history.Read, "", "", "1"), swap("", history.OK), swap("", history.Failed), swap("", history.Unknown)}},
		"independent": {`{:process 0, :type :invoke, :f :write, :value [5 1]}
			{:process 1, :type :invoke, :f :cas, :value [:x [1 2]]}
			{:process 0, :type :ok, :f :write, :value [5 1]}
			{:process 1, :type :ok, :f :cas, :value [:x [1 2]]}
			{:process 0, :type :invoke, :f :read, :value #jepsen.independent.Tuple ["a" nil]}
			{:process 0, :type :ok, :f :read, :value ["a" 1]}`,
			[]op{ok(history.Write, "5", "1", ""), swap(":x", history.OK), ok(history.Read, "a", "", "1")}},
		"multi-register": {`{:process 0, :type :invoke, :f :txn, :value [[:read :x nil] [:write :y 2]]}
			{:process 0, :type :ok, :f :txn, :value [[:read :x 0] [:write :y 2]]}`,
			[]op{ok(history.Txn, "", `[["r",":x",null],["w",":y",2]]`, `[["r",":x",0],["w",":y",2]]`)}},
		"list-append": {`#jepsen.history.Op{:process 0, :type :invoke, :f :txn, :value [[:append 5 1] [:r 5 nil]]}
			#jepsen.history.Op{:process 0, :type :ok, :f :txn, :value [[:append 5 1] [:r 5 [1]]]}`,
			[]op{ok(history.Txn, "", `[["append",5,1],["r",5,null]]`, `[["append",5,1],["r",5,[1]]]`)}},
		"keyed transactions": {`{:process 0, :type :invoke, :f :txn, :value [3 [[:r 5 nil]]]}
			{:process 0, :type :ok, :f :txn, :value [3 [[:r 5 nil]]]}`,
			[]op{ok(history.Txn, "3", `[["r",5,null]]`, `[["r",5,null]]`)}},
		"mutex": {`{:type :invoke, :f :acquire, :process 1, :time 3}
			{:type :ok, :f :acquire, :process 1, :time 4}
			{:type :invoke, :f :release, :process 1, :value nil}
			{:type :fail, :f :release, :process 1, :error :not-held}`,
			[]op{ok(history.Acquire, "", "", ""), failed(history.Release, "", "")}},
		"set": {`{:process 0, :type :invoke, :f :add, :value 10}
			{:process 0, :type :ok, :f :add, :value 10}
			{:process 0, :type :invoke, :f :read, :value nil}
			{:process 0, :type :ok, :f :read, :value #{10 2 :a}}`,
			[]op{ok(history.Add, "", "10", ""), ok(history.Read, "", "", `{"#set":[":a",10,2]}`)}},
		"queue": {`{:process 0, :type :invoke, :f :enqueue, :value 1}
			{:process 0, :type :ok, :f :enqueue, :value 1}
			{:process 0, :type :invoke, :f :dequeue, :value nil}
			{:process 0, :type :ok, :f :dequeue, :value 1}
			{:process 0, :type :invoke, :f :drain, :value nil}
			{:process 0, :type :ok, :f :drain, :value (2 3)}`,
			[]op{ok(history.Enqueue, "", "1", ""), ok(history.Dequeue, "", "", "1"), ok(history.Drain, "", "", "[2,3]")}},
	} {
		t.Run(name, func(t *testing.T) {
			h, err := edn.Decode(strings.NewReader(c.text), edn.Options{})
			require.NoError(t, err)
			var got []op
			for _, o := range h.Ops {
				got = append(got, op{o.In, o.Out, o.Outcome})
			}
			require.Equal(t, c.want, got)
		})
	}
}

func TestTheErrorOfAnOperationIsKept(t *testing.T) {
	h, err := edn.Decode(strings.NewReader(`{:process 0, :type :invoke, :f :read, :value nil}
		{:process 0, :type :info, :f :read, :value nil, :error [:timeout {:via #object[java.net.ConnectException 0x1a "x"]}]}`), edn.Options{})
	require.NoError(t, err)
	require.Equal(t, `[:timeout {:via #object [java.net.ConnectException 0x1a "x"]}]`, h.Ops[0].Err)
}

// A fault is in force from the end of its injection to the start of its healing.
func TestNemesisEventsBecomeFaults(t *testing.T) {
	h, err := edn.Decode(strings.NewReader(`
		{:process :nemesis, :type :info, :f :start-partition, :value :majority, :time 1}
		{:process :nemesis, :type :info, :f :kill, :value :all, :time 2}
		{:process :nemesis, :type :info, :f :start-partition, :value [:isolated {"n1" #{"n2"}}], :time 3}
		{:process :nemesis, :type :info, :f :kill, :value {"n1" :killed}, :time 4}
		{:process 0, :type :invoke, :f :read, :value nil, :time 5}
		{:process :nemesis, :type :info, :f :start, :value :all, :time 6}
		{:process :nemesis, :type :info, :f :start, :value {"n1" :started}, :time 7}
		{:process :nemesis, :type :info, :f :stop-partition, :value nil, :time 8}
		{:process :nemesis, :type :info, :f :stop-partition, :value :network-healed, :time 9}
		{:process :nemesis, :type :info, :f :pause, :value nil, :time 10}
		{:process :nemesis, :type :info, :f :pause, :value nil, :time 11, :error "no such node"}`), edn.Options{})
	require.NoError(t, err)
	require.Equal(t, []history.FaultInterval{
		{ID: 1, Kind: "partition", Text: `start-partition [:isolated {"n1" #{"n2"}}]`, From: 0, Seen: 2, To: 7, Start: 1, SeenAt: 3, End: 8},
		{ID: 2, Kind: "kill", Text: `kill {"n1" :killed}`, From: 1, Seen: 3, To: 5, Start: 2, SeenAt: 4, End: 6},
		{ID: 3, Kind: "pause", Text: "pause (ended with an error)", From: 9, Seen: 10, To: history.Never, Start: 10, SeenAt: 11, End: 10},
	}, h.Faults)
}

func TestDecodeErrorsGiveLineAndRemedy(t *testing.T) {
	for text, want := range map[string]string{
		"(hello)":                   "line 1: a symbol or a character where a map should be; write one event as a map",
		`{:type :invoke, :f :read}`: "line 1: :process is missing; write a client's number or name, or :nemesis",
		`{:process [1], :f :read}`:  "line 1: :process is [1]; write a client's number or name, or :nemesis",
		`{:process 0, :index 1.5}`:  "line 1: :index is 1.5; write a whole number",
		`{:process 0, :type :invoke, :f :txn, :value [[:inc 1]]}`: `line 1: the value of a txn is [[":inc",1]]: its operation [":inc",1]: write [function, key, value]; write a list such as [["r","x",null],["w","y",1],["append","z",2]]`,
		`{:process 0, :type :invoke, :f :write, :value #{1 1.0}}`: "line 1: the value #{1 1.0}: a set with 1 twice; correct it",
		`{:process 0, :type 7}`:                                   "line 1: :type is 7; write a keyword or a string",
		`{:process 0, :type :invoke}`:                             `line 1: "f" is missing; write what was done, such as read, write or cas`,
		`{:process 0, :type :invoke, :f :dance, :value 1}`:        `line 1: f "dance" is unknown; pass --map dance=FUNCTION, with one of acquire, add, append, batch, cas, delete, dequeue, drain, enqueue, follow, generate, poll, pop, push, range, read, release, transfer, txn, watch, write`,
		`{:process 0, :type :invoke, :f :write, :value [1 2]}`:    "line 1: the value [1 2] may be a key and a value, as jepsen.independent writes them, or one value; in the first case pass --keyed",
		`{:process 0, :type :invoke, :f :read, :value [1 nil]}
		 {:process 1, :type :invoke, :f :read, :value nil}`: "line 2: the value nil is not a pair of a key and a value, but the values of other operations are; write [key value] everywhere or nowhere",
	} {
		_, err := edn.Decode(strings.NewReader(text), edn.Options{})
		var wrong *history.LineError
		require.ErrorAs(t, err, &wrong, text)
		require.Equal(t, want, wrong.Error())
	}
}

func TestAmbiguousPairsNeedKeyedOption(t *testing.T) {
	h, err := edn.Decode(strings.NewReader(`{:process 0, :type :invoke, :f :write, :value [1 2]}`), edn.Options{Keyed: true})
	require.NoError(t, err)
	require.Equal(t, history.Input{F: history.Write, Key: "1", Value: "2"}, h.Ops[0].In)
}

// Values and keys are of any kind, and different ones stay different.
func TestAnyValueAndAnyKeyIsKept(t *testing.T) {
	seen := map[history.Value]string{}
	for _, text := range []string{
		`1`, `"1"`, `1.5`, `true`, `"true"`, `:a`, `":a"`, `a`, `"a"`, `\\a`, `1/3`, `[1 2]`, `#{1 2}`, `{1 2}`, `{"a" 1}`, `{:a 1}`, `{":a" 1}`, `{"#set" [1]}`,
		`#{[nil {:b #{}}]}`, `#inst "2020"`, `"#inst"`, `12345678901234567890.123456789`, `""`, `":"`, `"a\\u2028\\n"`, `[]`, `#{}`, `{}`,
	} {
		h, err := edn.Decode(strings.NewReader("{:process 0, :type :invoke, :f :write, :value ["+text+" "+text+"]} {:process 1, :type :invoke, :f :read, :value [1 nil]}"), edn.Options{})
		require.NoError(t, err, text)
		v := h.Ops[0].In.Value
		require.Equal(t, v, history.KeyValue(h.Ops[0].In.Key), text)
		require.Empty(t, seen[v], "%s", text)
		seen[v] = text

		var lines, back strings.Builder
		require.NoError(t, history.Encode(&lines, h))
		again, err := history.Decode(strings.NewReader(lines.String()))
		require.NoError(t, err, lines.String())
		require.Equal(t, h, again)
		require.NoError(t, edn.Encode(&back, h))
		again, err = edn.Decode(strings.NewReader(back.String()), edn.Options{})
		require.NoError(t, err, back.String())
		require.Equal(t, h, again)
	}
}

func TestTheTextFormOfJepsenIsRead(t *testing.T) {
	h, err := edn.DecodeText(strings.NewReader("0\t:invoke\t:write\t[1 5]\n:nemesis\t:info\t:start\tnil\n1\t:invoke\t:read\t[1 nil]\n0\t:ok\t:write\t[1 5]\n1\t:info\t:read\t[1 nil]\t:timeout\n"), edn.Options{})
	require.NoError(t, err)
	require.Equal(t, []history.Op{
		{In: history.Input{F: history.Write, Key: "1", Value: "5"}, Outcome: history.OK, Complete: 3},
		{ID: 1, Process: 1, In: history.Input{F: history.Read, Key: "1"}, Invoke: 2, Complete: history.Never, Err: ":timeout"},
	}, h.Ops)
	_, err = edn.DecodeText(strings.NewReader("0\t:invoke\n"), edn.Options{})
	golden.Says(t, err)
}

func TestTruncatedMapIsDroppedAndNoted(t *testing.T) {
	const read = `{:process 0, :type :invoke, :f :read, :value nil}` + "\n"
	for _, text := range []string{read + "{:process 0, :ty", "[" + read, "[" + read + `{:process 0, :error "x`} {
		h, err := edn.Decode(strings.NewReader(text), edn.Options{})
		require.NoError(t, err)
		require.Len(t, h.Ops, 1)
		require.Len(t, h.Notes, 1)
	}
}

func TestOversizedListIsRejected(t *testing.T) {
	text := "{:process 1, :type :invoke, :f :read, :value nil}\n{:process 1, :type :ok, :f :read, :value [" + strings.Repeat("1 ", history.ListItemsMax+1) + "]}"
	_, err := edn.Decode(strings.NewReader(text), edn.Options{})
	golden.Says(t, err)
}

func FuzzDecode(f *testing.F) {
	f.Add(`{:process 0, :type :invoke, :f :write, :value [1 2]}`, true)
	f.Add(`[{:process 0, :type :invoke, :f :txn, :value [[:append 5 1] [:r :x nil]]}
		{:process :nemesis, :type :info, :f :start-partition, :value nil}
		{:process 0, :type :ok, :f :txn, :value [[:append 5 1] [:r :x #{1 nil "a"}]], :time 5}]`, false)
	f.Fuzz(func(t *testing.T, text string, keyed bool) {
		h, err := edn.Decode(strings.NewReader(text), edn.Options{Keyed: keyed})
		if err != nil {
			return
		}
		var written strings.Builder
		if edn.Encode(&written, h) != nil {
			return
		}
		again, err := edn.Decode(strings.NewReader(written.String()), edn.Options{})
		require.NoError(t, err, written.String())
		again.Notes, h.Notes = nil, nil
		require.Equal(t, h, again)
	})
}

func TestTimesOfEveryFormOrderEvents(t *testing.T) {
	for i, times := range [][4]string{
		{"30", "40N", "10", "20"},
		{"1.7000000003e9", "1700000000.4M", "1700000000.1", "1700000000.2"},
		{`#inst "2026-12-01T10:00:00.300-00:00"`, `#inst "2026-12-01T10:00:00.400Z"`, `"2026-12-01T10:00:00.100Z"`, `"2026-12-01T11:00:00.200+01:00"`},
		{`"1700000000000000003"`, `"1700000000000000004"`, `"1700000000000000001"`, `"1700000000000000002"`},
	} {
		text := fmt.Sprintf(`{:process 0, :type :invoke, :f :write, :value 1, :time %s}
			{:process 0, :type :ok, :f :write, :value 1, :time %s}
			{:process 1, :type :invoke, :f :read, :time %s}
			{:process 1, :type :ok, :f :read, :value nil, :time %s}`, times[0], times[1], times[2], times[3])
		h, err := edn.Decode(strings.NewReader(text), edn.Options{Options: history.Options{Order: history.ByTime}})
		require.NoError(t, err)
		require.Equal(t, history.Read, h.Ops[0].In.F, text)
		require.Less(t, h.Ops[0].Complete, h.Ops[1].Invoke, text)
		h, err = edn.Decode(strings.NewReader(text), edn.Options{})
		require.NoError(t, err)
		golden.Says(t, fmt.Sprint("case ", i, ": ", h.Notes[0]))
	}
	_, err := edn.Decode(strings.NewReader("{:process 0, :type :invoke, :f :read, :time 5}\n{:process 0, :type :ok, :f :read, :value nil, :time :soon}"),
		edn.Options{Options: history.Options{Order: history.ByTime}})
	golden.Says(t, err)
}

func TestSeparateKeyField(t *testing.T) {
	for _, name := range []string{"key", "register", "k"} {
		text := strings.ReplaceAll(`{:process :nemesis, :type :info, :f :start}
			{:process 0, :type :invoke, :f :write, :value [1 2]}
			{:process 0, :type :ok, :f :write, :value [1 2]}
			{:process 1, :type :invoke, :f :write, :value 2, :KEY 8}
			{:process 1, :type :ok, :f :write, :value 2}
			{:process 1, :type :invoke, :f :read, :value nil, :KEY "a"}
			{:process 1, :type :ok, :f :read, :value nil, :KEY "a"}`, "KEY", name)
		h, err := edn.Decode(strings.NewReader(text), edn.Options{})
		require.NoError(t, err)
		require.Equal(t, []string{"", "8", "a"}, []string{h.Ops[0].In.Key, h.Ops[1].In.Key, h.Ops[2].In.Key}, name)
		require.Equal(t, history.Value("[1,2]"), h.Ops[0].In.Value)
		_, err = edn.Decode(strings.NewReader(text), edn.Options{Keyed: true})
		golden.Says(t, err)
	}
}

func TestKeyAliases(t *testing.T) {
	for _, c := range []struct{ one, other, key string }{
		{":register :a", ":register :b", ":a"},
		{":Key 7", ":Key 8", "7"},
		{":key nil, :topic 7", ":key nil, :topic 8", "7"},
		{":obj [1 2]", ":obj [2 1]", "[1,2]"},
		{":k {:x 1}", ":k {:x 2}", `{":x":1}`},
		{":lock #{1 2}", ":lock #{1 3}", `{"#set":[1,2]}`},
		{":account a", ":account b", `{"#":"a"}`},
		{":topic [1], :partition 0", ":topic [1], :partition 1", "[0,[1]]"},
		{":key 7, :shard 1", ":key 8, :shard 2", "7"},
	} {
		h, err := edn.Decode(strings.NewReader(fmt.Sprintf(`{:process 0, :type :invoke, :f :write, :value 1, %[1]s}
			{:process 0, :type :ok, :f :write, :value 1, %[1]s}
			{:process 1, :type :invoke, :f :write, :value 2, %[2]s}
			{:process 1, :type :ok, :f :write, :value 2, %[2]s}
			{:process 1, :type :invoke, :f :read, :value nil, %[1]s}
			{:process 1, :type :ok, :f :read, :value 1, %[1]s}`, c.one, c.other)), edn.Options{})
		require.NoError(t, err, c.one)
		require.Empty(t, h.Notes, c.one)
		require.Equal(t, c.key, h.Ops[0].In.Key)
		require.NotEqual(t, c.key, h.Ops[1].In.Key)
		require.Equal(t, c.key, h.Ops[2].In.Key)
	}
}

func TestInformationalFieldsMayHoldClojureCode(t *testing.T) {
	for _, code := range []string{
		`#(+ % 1)`, `#object[java.lang.Thread 0x1f "Thread[\"a\",5]"]`, `#"a\"[b"`, `#_ :dropped 5`, `#<IOException java.io.IOException: can't read "x" -> [y>`,
		`'(a b)`, `@(promise)`, `#'core/x`, `#=(+ 1 2)`, `#:ns{:a 1}`, `\[`, `^{:a 1} [2]`, `#?(:clj 1)`, `##NaN`, `#error {:cause "a" :via [{:type java.lang.X}]}`,
	} {
		event := `{:process 0, :type :invoke, :f :write, :value 1, :debug ` + code + `}` + "\n"
		var text strings.Builder
		for i := range 3000 { // many chunks, each of which must end between events
			text.WriteString(strings.Replace(event, "0", fmt.Sprint(i), 1))
		}
		h, err := edn.Decode(strings.NewReader(text.String()), edn.Options{})
		require.NoError(t, err, code)
		require.Len(t, h.Ops, 3000, code)
	}
}

func TestDecodePastedText(t *testing.T) {
	const plain = "2\t:invoke\t:write\t[7 8]\n:nemesis\t:info\t:start\tnil\n2\t:fail\t:write\t[7 8]\tjava.io.IOException: \"x\n\tat core.clj\n4\t:invoke\t:read\tnil\n4\t:ok\t:read\t\"a b\"\n"
	want, err := edn.DecodeText(strings.NewReader(plain), edn.Options{})
	require.NoError(t, err)
	require.Equal(t, history.Value(`"a b"`), want.Ops[1].Out.Value)
	require.Equal(t, `java.io.IOException: "x`, want.Ops[0].Err)
	golden.Says(t, want.Notes[0])
	each := func(prefix string) string {
		return prefix + strings.ReplaceAll(strings.TrimSuffix(plain, "\n"), "\n", "\n"+prefix) + "\n"
	}
	for name, text := range map[string]string{
		"blanks":           strings.ReplaceAll(plain, "\t", "       "),
		"blanks of a page": strings.ReplaceAll(plain, "\t", "\u00a0 "),
		"no last newline":  strings.TrimSuffix(plain, "\n"),
		"Windows":          strings.ReplaceAll(plain, "\n", "  \r\n"),
		"numbered":         each("  12  "),
		"numbered :":       each("12: "),
		"quoted":           each("> "),
		"jepsen.log":       each("2019-02-11 09:12:01,100{GMT}\tINFO\t[jepsen worker 1] jepsen.util: "),
		"a spreadsheet":    strings.ReplaceAll(plain, `"a b"`, `"""a b"""`),
		"all in quotes":    "\"" + strings.NewReplacer(`"a b"`, `""a b""`, "\t", "\"\t\"", "\"x\n\tat", "\"\"x\"\nat", "\n", "\"\n\"").Replace(strings.TrimSuffix(plain, "\n")) + "\"",
		"semicolons":       strings.NewReplacer(`"a b"`, `"""a b"""`, "\t", ";").Replace(plain),
		"a terminal":       each("\x1b[32mINFO [2023-05-02 10:00:01,001]\x1b[0m jepsen worker 0 - jepsen.util "),
		"a newer one":      each("INFO\t[jepsen worker nemesis] jepsen.print: "),
		"an old one":       each("INFO  jepsen.util - "),
		"a log of compose": each("control  | 2019-02-11 09:12:01,100{GMT}\tINFO\t[jepsen worker 1] jepsen.util: "),
	} {
		require.True(t, edn.BeginsText(text), name)
		h, err := edn.DecodeText(strings.NewReader(text), edn.Options{})
		require.NoError(t, err, name)
		require.Equal(t, want.Ops, h.Ops, name)
	}
}

func TestDecodeJepsenLog(t *testing.T) {
	const text = `2019-02-11 09:12:01,300{GMT}	INFO	[main] jepsen.core: Test: {:name "x", :ok :fail :nodes [1 2]}
 {:process 1 :type :invoke :f :read}
2019-02-11 09:12:01,400{GMT}	INFO	[jepsen worker 1] jepsen.util: 1	:invoke	:add	1
2019-02-11 09:12:01,399{GMT}	INFO	[jepsen worker 2] jepsen.util: 2	:invoke	:read	nil
2019-02-11 09:12:01,500{GMT}	WARN	[jepsen worker 1] jepsen.core: Process 1 crashed
java.lang.RuntimeException: :info :read 4
2019-02-11 09:12:01,600{GMT}	INFO	[jepsen worker 2] jepsen.util: 2	:ok	:re`
	h, err := edn.DecodeText(strings.NewReader(text), edn.Options{})
	require.NoError(t, err)
	require.Len(t, h.Ops, 2)
	require.Equal(t, history.Unknown, h.Ops[1].Outcome)
	golden.Says(t, h.Notes)
	require.Zero(t, h.Ops[1].Start) // a timestamp that goes backwards is raised to the previous one
}

func TestOtherMessagesOfALogAreNoOperations(t *testing.T) {
	const begin = "2019-02-11 09:12:01,300{GMT}\t"
	const operations = begin + "INFO\t[jepsen worker 1] jepsen.util: 1\t:invoke\t:write\t1\n" +
		begin + "INFO\t[jepsen worker 1] jepsen.util: 1\t:ok\t:write\t1\n"
	for _, message := range []string{
		"INFO\t[main] jepsen.core: Running test:\n{:nodes 3\n :limit 2 :generator\n ({:type :info,\n   :f :start})}",
		"WARN\t[jepsen worker 3] jepsen.store.client: 3 :invoke :write 2",
		"INFO\t[jepsen worker 3] jepsen.store.client: will retry 3 :invoke :write [2",
	} {
		line := begin + message + "\n"
		for _, text := range []string{line + operations, operations + line} {
			h, err := edn.DecodeText(strings.NewReader(text), edn.Options{})
			require.NoError(t, err, text)
			require.Len(t, h.Ops, 1, text)
			require.Len(t, h.Ignored, 1, text)
			require.False(t, h.Ignored[0].Decisive, text)
		}
	}
}

func TestTextThatWasCutOrWrappedIsRefused(t *testing.T) {
	for text, says := range map[string]string{
		"1 :invoke\n":                                  "line 1: no event of the form",
		"1 :invoke :append [1 2\n3]\n":                 "line 1: the value [1 2 is not complete; if the line was wrapped, join it",
		"1 :invoke :read nil\n1 :ok :read\n":           "line 2: the ok of a read has no value",
		"1 :invoke :write 5\n\n1 :ok :write \"a b\n\n": "line 3: the value \"a b is not complete",
	} {
		_, err := edn.DecodeText(strings.NewReader(text), edn.Options{})
		require.ErrorContains(t, err, says, text)
	}
}

func TestACompletionMayLackTheKeyOfItsInvocation(t *testing.T) {
	for _, c := range []struct {
		f, asks, answers string
		want             history.Value
	}{
		{":read", "[5 nil]", "7", "7"},
		{":read", "[5 nil]", "nil", ""},
		{":read", "[5 nil]", "[5 7]", "7"},
		{":read", "[5 nil]", "#{1 2}", `{"#set":[1,2]}`},
		{":read", "[5 nil]", "(1 2 3)", "[1,2,3]"},
		{":write", "[5 7]", "7", ""},
		{":txn", "[5 [[:r :x] [:r :y]]]", "[[:r :x 1] [:r :y 2]]", `[["r",":x",1],["r",":y",2]]`},
	} {
		text := fmt.Sprintf(`{:process 0, :type :invoke, :f %[1]s, :value %[2]s} {:process 0, :type :ok, :f %[1]s, :value %[3]s}`, c.f, c.asks, c.answers)
		h, err := edn.Decode(strings.NewReader(text), edn.Options{Keyed: true})
		require.NoError(t, err, text)
		require.Equal(t, "5", h.Ops[0].In.Key)
		require.Equal(t, c.want, h.Ops[0].Out.Value, text)
	}
	h, err := edn.Decode(strings.NewReader(`{:process 0, :type :invoke, :f :read, :value [5 nil]} {:process 0, :type :ok, :f :read, :value [1 2]}
		{:process 0, :type :invoke, :f :read, :value [5 nil]} {:process 0, :type :ok, :f :read, :value [1 2 3]}`), edn.Options{})
	require.NoError(t, err)
	require.Equal(t, history.Value("[1,2]"), h.Ops[0].Out.Value)
	_, err = edn.Decode(strings.NewReader(`{:process 0, :type :invoke, :f :read, :value [5 nil]} {:process 0, :type :ok, :f :read, :value [1 2]}`), edn.Options{})
	golden.Says(t, err)
	_, err = edn.Decode(strings.NewReader(`{:process 0, :type :invoke, :f :txn, :value [[:r :x]]} {:process 0, :type :ok, :f :txn, :value [[:r :x]]}`), edn.Options{})
	golden.Says(t, err)
}

// In Jepsen, only numbered processes are clients. Other tools name their clients, so a named process is
// a client unless its first event is an info.
func TestInfoOnlyProcessIsNotAClient(t *testing.T) {
	h, err := edn.Decode(strings.NewReader(`{:process :admin, :type :info, :f :compact, :value nil}
		{:process :c0, :type :invoke, :f :write, :value 1}
		{:process :admin, :type :info, :f :compact, :value :done}
		{:process :c0, :type :info, :f :write, :value 1}`), edn.Options{})
	require.NoError(t, err)
	require.Len(t, h.Ops, 1)
	golden.Says(t, h.Notes)
}

func TestResultInSeparateField(t *testing.T) {
	for _, told := range []string{":value nil, :result 1", ":value nil, :output 1", ":result 1", ":value 1, :output :ok"} {
		h, err := edn.Decode(strings.NewReader("{:process 0, :type :invoke, :f :read, :value nil}\n{:process 0, :type :ok, :f :read, "+told+"}"), edn.Options{})
		require.NoError(t, err, told)
		require.Equal(t, history.Value("1"), h.Ops[0].Out.Value, told)
	}
}

func TestDeniedCASHasNoEffect(t *testing.T) {
	for _, told := range []string{":swapped false", ":rows-affected 0"} {
		h, err := edn.Decode(strings.NewReader("{:process 0, :type :invoke, :f :cas, :value [1 2]}\n{:process 0, :type :ok, :f :cas, :value [1 2], "+told+"}"), edn.Options{})
		require.NoError(t, err, told)
		require.Equal(t, history.Failed, h.Ops[0].Outcome, told)
	}
}

func TestNumbersAreCanonical(t *testing.T) {
	for text, want := range map[string]history.Value{
		"0x1": "1", "1/1": "1", "-4/2": "-2", "017": "15", "0xFFN": "255", "2/4": history.Symbol("1/2"), "1/0": history.Symbol("1/0"), "08": history.Symbol("08"),
	} {
		h, err := edn.Decode(strings.NewReader("{:process 0, :type :invoke, :f :write, :value "+text+"}"), edn.Options{})
		require.NoError(t, err, text)
		require.Equal(t, want, h.Ops[0].In.Value, text)
	}
}

func TestAmbiguousKeysGetTheirOwnField(t *testing.T) {
	h, err := history.Decode(strings.NewReader(`{"process":0,"type":"invoke","f":"append","key":3,"value":1}
		{"process":0,"type":"ok","f":"append","key":3,"value":1,"result":0}`))
	require.NoError(t, err)
	var text strings.Builder
	require.NoError(t, edn.Encode(&text, h))
	again, err := edn.Decode(strings.NewReader(text.String()), edn.Options{})
	require.NoError(t, err)
	require.Equal(t, h, again)
}

func TestKeyFieldOverridesKeyedOption(t *testing.T) {
	h, err := edn.Decode(strings.NewReader("{:process 0, :type :invoke, :f :add, :key 3, :value 1}"), edn.Options{Keyed: true})
	require.NoError(t, err)
	require.Equal(t, "add of 1 to key 3", h.Ops[0].In.String())
}

func TestCompletionKeyDoesNotDecideLayout(t *testing.T) {
	h, err := edn.Decode(strings.NewReader(`{:process 0, :type :invoke, :f :write, :value [1 0]}
{:process 0, :type :info, :f :write, :value [1 0], :key 1}
{:process 1, :type :invoke, :f :read, :value [1 nil]}
{:process 1, :type :ok, :f :read, :value [1 0]}`), edn.Options{})
	require.NoError(t, err)
	require.Equal(t, history.Input{F: history.Write, Key: "1", Value: history.Int(0)}, h.Ops[0].In)
}
