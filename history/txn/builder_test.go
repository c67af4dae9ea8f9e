package txn_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/history/txn"
)

// newEvent returns an event, given its type (invoke, ok, fail or info) and its operations as JSON.
func newEvent(t *testing.T, client, kind, ops string) txn.Event {
	v, err := history.ParseTransaction([]byte(ops))
	require.NoError(t, err)
	e := txn.Event{Client: client, Begins: kind == "invoke", Outcome: map[string]txn.Outcome{"ok": txn.Committed, "fail": txn.Aborted}[kind]}
	for m := range v.Micros() {
		e.Ops = append(e.Ops, m)
	}
	return e
}

func tryBuild(events ...txn.Event) (*txn.History, error) {
	var b txn.Builder
	for i := range events {
		events[i].Line = i + 1
		if err := b.Add(&events[i]); err != nil {
			return nil, err
		}
	}
	return b.History()
}

func build(t *testing.T, events ...txn.Event) *txn.History {
	t.Helper()
	h, err := tryBuild(events...)
	require.NoError(t, err)
	return h
}

func TestListReadCountsOtherAppends(t *testing.T) {
	h := build(t,
		newEvent(t, "0", "invoke", `[["append","x",7]]`),
		newEvent(t, "0", "ok", `[["append","x",7]]`),
		newEvent(t, "1", "invoke", `[["r","x",null],["append","x",8],["r","x",null]]`),
		newEvent(t, "1", "ok", `[["r","x",[7]],["append","x",8],["r","x",[7,8]]]`),
	)
	require.True(t, h.Lists)
	require.True(t, h.Timed)
	require.Equal(t, []txn.Version{{Key: 0, Writer: 0, Value: 7}, {Key: 0, Writer: 1, Value: 8}}, h.Versions)
	require.Equal(t, []txn.Op{txn.OpOf(txn.Read, 0, 1), txn.OpOf(txn.Write, 0, 1), txn.OpOf(txn.Read, 0, 1)}, h.OpsOf(1))
	require.Equal(t, [][]int32{{0}}, h.Orders)
	require.Empty(t, h.Flaws)
}

func TestUnknownOutcomeEndsSession(t *testing.T) {
	h := build(t,
		newEvent(t, "0", "invoke", `[["w","x",1],["r","x",null]]`),
		newEvent(t, "0", "info", `[["w","x",1],["r","x",null]]`),
		newEvent(t, "0", "invoke", `[["r","x",null]]`),
		newEvent(t, "0", "ok", `[["r","x",1]]`),
		newEvent(t, "0", "invoke", `[["r","x",null]]`),
	)
	require.Equal(t, []string{"0", "0"}, h.Sessions)
	require.Equal(t, []txn.Txn{
		{First: 0, Session: 0, Began: 0, Line: 2, Outcome: txn.Unknown},
		{First: 1, Session: 1, Began: 1, Line: 4, Outcome: txn.Committed},
		{First: 2, Session: 1, Began: 2, Line: 5, Outcome: txn.Unknown},
	}, h.Txns)
	require.Equal(t, []txn.Op{txn.OpOf(txn.Write, 0, 0), txn.OpOf(txn.Read, 0, 0)}, h.Ops, "an unknown outcome says nothing of reads")
}

func TestRepeatedValueHasSeveralWriters(t *testing.T) {
	writer := func(ends ...string) int32 {
		var events []txn.Event
		for i, end := range ends {
			client := string(rune('a' + i))
			events = append(events, newEvent(t, client, "invoke", `[["append","x",1]]`), newEvent(t, client, end, `[["append","x",1]]`))
		}
		return build(t, events...).Versions[0].Writer
	}
	require.EqualValues(t, 0, writer("ok"))
	require.EqualValues(t, 0, writer("ok", "fail"))
	require.EqualValues(t, 1, writer("fail", "info"))
	require.EqualValues(t, 0, writer("fail", "fail"))
	require.Equal(t, txn.Several, writer("ok", "info"))
	require.Equal(t, txn.Several, writer("ok", "ok", "fail"))
}

func TestListReadFlaws(t *testing.T) {
	append1, append2 := newEvent(t, "0", "ok", `[["append","x",1]]`), newEvent(t, "0", "ok", `[["append","x",2]]`)
	flaws := func(events ...txn.Event) []txn.Flaw { return build(t, events...).Flaws }
	require.Equal(t, []txn.Flaw{{Kind: txn.Incompatible, Op: 3, Other: 2, Element: 1, Instead: 0, Rest: "[2,1]"}},
		flaws(append1, append2, newEvent(t, "1", "ok", `[["r","x",[1,2]]]`), newEvent(t, "1", "ok", `[["r","x",[2,1]]]`)))
	require.Equal(t, []txn.Flaw{{Kind: txn.Duplicate, Op: 1, Other: -1, Element: 0, Instead: -1}},
		flaws(append1, newEvent(t, "1", "ok", `[["r","x",[1,1]]]`)))
	require.Equal(t, []txn.Flaw{{Kind: txn.Internal, Op: 2, Other: 1, Element: 0, Instead: 1}},
		flaws(append1, newEvent(t, "1", "ok", `[["append","x",2],["r","x",[1]]]`)))
	require.Equal(t, []txn.Flaw{{Kind: txn.Duplicate, Op: 1, Other: -1, Element: 0, Instead: -1}},
		flaws(newEvent(t, "1", "ok", `[["append","x",2],["r","x",[2,2]]]`)))
	require.Empty(t, flaws(append1, append1, newEvent(t, "1", "ok", `[["r","x",[1,1]]]`)), "it was appended twice")
}

func TestBuilderErrors(t *testing.T) {
	for want, events := range map[string][]txn.Event{
		"line 2: this transaction works on lists, but those before it on registers; check a history of both with --model store": {newEvent(t, "0", "ok", `[["w","x",1]]`), newEvent(t, "0", "ok", `[["append","x",1]]`)},
		"line 2: this transaction works on registers, but those before it on lists; check a history of both with --model store": {newEvent(t, "0", "ok", `[["append","x",1]]`), newEvent(t, "0", "ok", `[["r","y",1]]`)},
		"line 2: process 0 begins a transaction while its transaction of line 1 is open; if the client gave that up, end it with an event of type info, else give each concurrent transaction a client of its own": {
			newEvent(t, "0", "invoke", `[["w","x",1]]`), newEvent(t, "0", "invoke", `[["w","x",2]]`)},
		"line 2: process 0 ends a transaction that differs from the one that it began on line 1; make both the same": {
			newEvent(t, "0", "invoke", `[["w","x",1]]`), newEvent(t, "0", "ok", `[["w","x",2]]`)},
		"line 2: process 1 ends a transaction that it did not begin; add its invocation before this line, or take the whole file if this is a part of one": {
			newEvent(t, "0", "invoke", `[["w","x",1]]`), newEvent(t, "1", "ok", `[["w","x",2]]`)},
		"line 2: process 0 begins a transaction, but the earlier ones have only their ends; add their invocations, or leave out all invocations": {
			newEvent(t, "0", "ok", `[["w","x",1]]`), newEvent(t, "0", "invoke", `[["w","x",2]]`)},
	} {
		_, err := tryBuild(events...)
		require.EqualError(t, err, want)
	}
}
