package pipeline

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
)

func loneInfo(f, value string) string {
	return fmt.Sprintf(`{"process":9,"type":"info","f":%q,"value":%s}`+"\n", f, value)
}

func TestAViolationThatASkippedEventMayExplainIsUnknown(t *testing.T) {
	write := eventPair(0, "write", "1", "1")
	read := func(result string) string { return eventPair(1, "read", "null", result) }
	for _, c := range []struct{ model, before, f, value, after string }{
		{"", write, "put", "2", read("2")},
		{"", write + read("2"), "poke", "2", ""},
		{"", write, "poke", "[1,2]", read("2")},
		{"", write, "poke", `{"to":2}`, read("2")},
		{"", write, "poke", "2", eventPair(1, "cas", "[2,3]", "[2,3]")},
		{"", write, "del", "null", read("null")},
		{"counter", eventPair(0, "add", "1", "1"), "bump", "2", read("3")},
		{"set", eventPair(0, "add", `"a"`, `"a"`), "poke", `"b"`, read(`["a","b"]`)},
		{"key-value", eventPair(0, "append", `"a"`, `"a"`), "poke", `"b"`, read(`"ab"`)},
		{"", "", "poke", "2", eventPair(0, "txn", `[["r","x",null]]`, `[["r","x",2]]`)},
	} {
		for _, threshold := range []int64{0, 1} {
			text := c.before + loneInfo(c.f, c.value) + c.after
			req := Request{Model: c.model, Read: ReadOptions{StreamAbove: threshold}}
			v := checkText(t, text, req).Verdict
			require.Equal(t, checker.Unknown, v.Status, text)
			require.Contains(t, v.Reason, "--ignore "+c.f, text)

			req.Read.Ignore = []string{c.f}
			require.Equal(t, checker.Invalid, checkText(t, text, req).Verdict.Status, text)
		}
	}
}

func TestHousekeepingChangesNoVerdict(t *testing.T) {
	writes := eventPair(0, "write", "1", "1") + eventPair(0, "write", "2", "2")
	for _, value := range []string{"null", `"done"`, "7", `{"file":"a.pcap","port":80}`} {
		text := writes + loneInfo("trace", value) + eventPair(1, "read", "null", "1")
		require.Equal(t, checker.Invalid, checkText(t, text, Request{}).Verdict.Status, value)
	}

	// An operation of unknown outcome need not have happened, so it cannot make a valid history invalid.
	r := checkText(t, writes+loneInfo("trace", "2")+eventPair(1, "read", "null", "2"), Request{})
	require.Equal(t, checker.Valid, r.Verdict.Status)
	require.Empty(t, r.Reservation)
}

func TestTheValueOfASkippedEventCountsInEDNToo(t *testing.T) {
	const text = `{:process 0 :type :invoke :f :write :value 1} {:process 0 :type :ok :f :write :value 1}
		{:process 2 :type :info :f :poke :value %d}
		{:process 1 :type :invoke :f :read :value nil} {:process 1 :type :ok :f :read :value 9}`
	require.Equal(t, checker.Unknown, checkText(t, fmt.Sprintf(text, 9), Request{}).Verdict.Status)
	require.Equal(t, checker.Invalid, checkText(t, fmt.Sprintf(text, 8), Request{}).Verdict.Status)
}
