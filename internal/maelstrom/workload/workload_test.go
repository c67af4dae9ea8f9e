package workload

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/maelstrom/protocol"
	"senkei/workloads"
)

var testOptions = Options{
	Nodes: []history.NodeID{"n0", "n1"}, Rate: 100, Settle: time.Second, Topology: "grid",
	KeyCount: 3, TxnLength: 4, WritesPerKey: 5,
}

func named(t *testing.T, name string) Workload {
	w, err := New(name, testOptions)
	require.NoError(t, err)
	return w
}

// scripted returns a session that gets the given replies, and appends its requests to sent.
func scripted(t *testing.T, sent *[]string, replies ...string) *Session {
	return &Session{Exchange: func(_ context.Context, request protocol.Fields) (protocol.Message, error) {
		*sent = append(*sent, string(protocol.NewMessage("c0", "n0", request).Body))
		require.GreaterOrEqual(t, len(replies), len(*sent), "an unexpected request: %v", *sent)
		return new(protocol.Parser).Parse([]byte(`{"src":"n0","dest":"c0","body":` + replies[len(*sent)-1] + "}"))
	}}
}

func TestRepliesDecideTheOutcome(t *testing.T) {
	read := history.Input{F: history.Read, Key: "7"}
	cas := history.Input{F: history.CAS, Key: "7", Expect: "1", Value: "2"}
	txn := history.Input{F: history.Txn, Value: `[["r",1,null],["append",1,2]]`}
	for _, c := range []struct {
		workload    string
		in          history.Input
		reply, want string
	}{
		{Broadcast, read, `{"type":"read_ok","messages":[1, 2],"msg_id":3}`, "ok [1,2]"},
		{Broadcast, read, `{"type":"read_ok","messages":null}`, "ok "},
		{Broadcast, read, `{"type":"read_ok","messages":3}`, "malformed"},
		{Broadcast, read, `{"type":"read_ok"}`, "malformed"},
		{Broadcast, read, `{"type":"read_ok","messages":[],"extra":1}`, "malformed"},
		{Broadcast, read, `{"type":"read","messages":[]}`, "malformed"},
		{GCounter, read, `{"type":"read_ok","value":1.5}`, "malformed"},
		{GCounter, read, `{"type":"read_ok","value":-3}`, "ok -3"},
		{LinKV, read, `{"type":"error","code":20}`, "ok "},
		{LinKV, read, `{"type":"error","code":11,"more":1}`, "fail"},
		{LinKV, cas, `{"type":"cas_ok"}`, "ok swapped"},
		{LinKV, cas, `{"type":"error","code":20}`, "ok "},
		{LinKV, cas, `{"type":"error","code":22}`, "fail"},
		{LinKV, cas, `{"type":"error","code":13}`, "info"},
		{LinKV, cas, `{"type":"error"}`, "info"},
		{TxnListAppend, txn, `{"type":"txn_ok","txn":[["r",1,[1]],["append",1,2]]}`, `ok [["r",1,[1]],["append",1,2]]`},
		{TxnListAppend, txn, `{"type":"txn_ok","txn":[["r",1,1],["append",1,2]]}`, "malformed"},
		{TxnListAppend, txn, `{"type":"txn_ok","txn":[["r",1,[1]],["append",1,3]]}`, "malformed"},
		{TxnListAppend, txn, `{"type":"txn_ok","txn":[["r",1,[1]]]}`, "malformed"},
		{TxnListAppend, txn, `{"type":"txn_ok","txn":null}`, "malformed"},
	} {
		out, err := named(t, c.workload).Perform(t.Context(), scripted(t, new([]string), c.reply), c.in)
		got := cluster.OutcomeOf(err).String()
		switch {
		case err == nil && out.Swapped:
			got += " swapped"
		case err == nil:
			got += " " + string(out.Value)
		case got == "info" && errors.Is(err, cluster.ErrMayServe):
			got = "malformed"
		}
		require.Equal(t, c.want, got, "%s: %s", c.workload, c.reply)
	}
}

func TestAPollListsNewKeysAndCommits(t *testing.T) {
	var sent []string
	s := scripted(t, &sent, `{"type":"list_committed_offsets_ok","offsets":{}}`,
		`{"type":"poll_ok","msgs":{"1":[[4,1],[9,2]],"2":[]}}`, `{"type":"commit_offsets_ok"}`,
		`{"type":"poll_ok","msgs":{}}`, `{"type":"poll_ok","msgs":{"1":[5]}}`)
	poll := history.Input{F: history.Poll, Value: offsets{"1": 4, "2": 0}.value()}
	for _, want := range []error{nil, nil, cluster.ErrMayServe} {
		_, err := named(t, Kafka).Perform(t.Context(), s, poll)
		require.ErrorIs(t, err, want)
	}
	const request = `{"offsets":{"1":4,"2":0},"type":"poll"}`
	require.Equal(t, []string{`{"keys":["1","2"],"type":"list_committed_offsets"}`, request,
		`{"offsets":{"1":9},"type":"commit_offsets"}`, request, request}, sent)
}

// drive runs a generator with one client of n0 until it is exhausted, or the time is up. Operations take no time.
func drive(g workloads.Generator, from, until time.Duration, answer func(history.Op) history.Value) (ops []history.Op) {
	v := workloads.View{Now: from, Free: []workloads.Client{{Node: "n0"}}, Rand: rand.New(rand.NewPCG(1, 1))}
	for v.Now < until {
		next := g.Next(v)
		switch next.Status {
		case workloads.Exhausted:
			return ops
		case workloads.Pending:
			v.Now = next.At
		case workloads.Ready:
			op := history.Op{Node: next.Client.Node, In: next.Input, Outcome: history.OK, Start: v.Now, End: v.Now}
			op.Out.Value = answer(op)
			g.Done(op)
			ops = append(ops, op)
		}
	}
	return ops
}

func nothing(history.Op) history.Value { return history.Absent }

func TestRequestsComeAtTheRate(t *testing.T) {
	for _, name := range Names() {
		ops := drive(named(t, name).Phases(workloads.Options{Clients: 1}).Main, 0, 10*time.Second, nothing)
		require.InDelta(t, 1000, len(ops), 70, name)
	}
}

func TestTransactionsWriteEachValueOnce(t *testing.T) {
	seen := map[history.Micro]bool{}
	for _, op := range drive(named(t, TxnRWRegister).Phases(workloads.Options{}).Main, 0, time.Second, nothing) {
		for m := range op.In.Value.Micros() {
			if m.F == history.Write {
				require.False(t, seen[m], m)
				require.Contains(t, []history.Value{"1", "2", "3", "4", "5"}, m.Value)
				seen[m] = true
			}
		}
	}
	require.Greater(t, len(seen), 50)
}

func TestFinalReadsWaitAndReachNodesWithoutAClient(t *testing.T) {
	phases := named(t, GSet).Phases(workloads.Options{Clients: 1})
	var reads []string
	for _, op := range drive(phases.Final(), time.Minute, time.Hour, nothing) {
		reads = append(reads, fmt.Sprint(op.Node, " ", op.Start))
	}
	require.Equal(t, []string{"n0 1m1s", "n1 1m1s"}, reads)
	require.Empty(t, drive(phases.Final(), time.Minute, time.Hour, nothing))
}

func TestASilentNodeIsAskedUntilItHasHadTimeToSettle(t *testing.T) {
	o := testOptions
	o.Nodes, o.Settle = o.Nodes[:1], 10*time.Second
	w, err := New(LinKV, o)
	require.NoError(t, err)

	for outcome, want := range map[history.Outcome]int{history.Unknown: 10, history.Failed: finalAttemptsMax} {
		g := w.Phases(workloads.Options{Clients: 1}).Final()
		v := workloads.View{Now: time.Minute, Free: []workloads.Client{{Node: "n0"}}, Rand: rand.New(rand.NewPCG(1, 1))}
		requests := 0
		for next := g.Next(v); next.Status == workloads.Ready; next = g.Next(v) {
			g.Done(history.Op{Node: "n0", In: next.Input, Outcome: outcome, Start: v.Now, End: v.Now + time.Second})
			v.Now += time.Second
			requests++
		}
		require.Equal(t, want, requests, outcome)
	}
}

func TestFinalPollsEndAtTheLastOffsetOrTheDeadline(t *testing.T) {
	l := &logs{ends: offsets{"1": 3}}
	answer := func(op history.Op) history.Value {
		from := op.In.Value[len(`{"1":`) : len(op.In.Value)-1]
		if op.Node == "n1" && from == "2" { // it has lost the last message
			return "{}"
		}
		return `{"1":[[` + from + `,0]]}`
	}
	byNode := map[history.NodeID][]history.Op{}
	for _, op := range drive(newFinalPolls(l, testOptions), time.Minute, time.Hour, answer) {
		byNode[op.Node] = append(byNode[op.Node], op)
	}
	require.Len(t, byNode["n0"], 3)
	last := byNode["n1"][len(byNode["n1"])-1]
	require.Equal(t, history.Value("{}"), last.Out.Value)
	require.Equal(t, time.Minute+testOptions.Settle, last.Start)
}

func TestTopologies(t *testing.T) {
	nodes := []history.NodeID{"a", "b", "c", "d", "e"}
	for name, want := range map[string]string{
		"grid":  "map[a:[d b] b:[e c a] c:[b] d:[a e] e:[b d]]",
		"line":  "map[a:[b] b:[a c] c:[b d] d:[c e] e:[d]]",
		"total": "map[a:[b c d e] b:[a c d e] c:[a b d e] d:[a b c e] e:[a b c d]]",
		"tree":  "map[a:[b c] b:[a d e] c:[a] d:[b] e:[b]]",
		"tree3": "map[a:[b c d] b:[a e] c:[a] d:[a] e:[b]]",
		"tree4": "map[a:[b c d e] b:[a] c:[a] d:[a] e:[a]]",
	} {
		require.Equal(t, want, fmt.Sprint(neighbours(name, nodes)), name)
		require.Equal(t, "map[a:[]]", fmt.Sprint(neighbours(name, nodes[:1])), name)
	}
}
