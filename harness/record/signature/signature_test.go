package signature_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/durability"
	"senkei/checker/specs"
	"senkei/harness/record/signature"
	"senkei/history"
)

// op returns an operation that succeeds within the given second.
func op(second int, key string, f history.Func, value history.Value) history.Op {
	start := time.Duration(second) * time.Second
	o := history.Op{
		ID: second, Node: "n1", In: history.Input{F: f, Key: key}, Outcome: history.OK,
		Invoke: 2 * second, Complete: 2*second + 1, Start: start, End: start + time.Millisecond,
	}
	if f == history.Read {
		o.Out.Value = value
	} else {
		o.In.Value = value
	}
	return o
}

func write(second int, key string, v history.Value) history.Op {
	return op(second, key, history.Write, v)
}
func read(second int, key string, v history.Value) history.Op {
	return op(second, key, history.Read, v)
}

func swap(second int, key string, v history.Value) history.Op {
	o := op(second, key, history.CAS, v)
	o.Out.Swapped = true
	return o
}

func crash(second int, fault signature.Fault) signature.Crash {
	at := time.Duration(second) * time.Second
	return signature.Crash{Fault: fault, From: at, To: at, Nodes: []history.NodeID{"n1"}}
}

func TestRefusedWriteThatTookEffectKeepsItsFormerLine(t *testing.T) {
	const neverWritten = "linearizability: read of a value that nobody wrote"
	refused := func(second, complete int) history.Op {
		op := write(second, "a", "7")
		op.Outcome, op.Complete = history.Failed, complete
		return op
	}
	failuresOf := func(ops ...history.Op) signature.Failures {
		v := specs.KV.Property.CheckKey(t.Context(), "a", history.History{Ops: ops}, checker.Limits{})
		return signature.Run{Ops: func(string) []history.Op { return ops }}.Failures(v)
	}

	for _, complete := range []int{3, 9} { // before the read, and after it
		all := failuresOf(refused(1, complete), read(2, "a", "7"))
		require.Equal(t, "linearizability: a refused write took effect", all.First().String())
		_, isKnown := all.Find(neverWritten)
		require.True(t, isKnown)
	}
	require.Equal(t, neverWritten, failuresOf(read(1, "a", "7"), refused(2, 5)).First().String(), "the write came too late")
}

func TestFailuresOfAHistory(t *testing.T) {
	const (
		stale     = "linearizability: stale read, of an earlier state"
		vanished  = "linearizability: stale read, of keys that vanished"
		powerLoss = "durability: missing writes, across a power cut"
		killLoss  = "durability: missing writes, across a kill"
	)
	crashes := []signature.Crash{crash(10, signature.PowerCut), crash(20, signature.Kill)}
	for name, c := range map[string]struct {
		keys [][]history.Op
		want []string
	}{
		"a valid history has none": {keys: [][]history.Op{{write(1, "a", "1"), read(30, "a", "1")}}},
		"a loss is no stale read as well": {
			[][]history.Op{{write(1, "a", "1"), write(2, "a", "2"), read(11, "a", "1"), read(30, "a", "1")}},
			[]string{powerLoss},
		},
		"a key that comes back has lost its delete": {
			[][]history.Op{{write(1, "a", "1"), op(2, "a", history.Delete, ""), read(11, "a", "1"), write(12, "a", "3"), read(30, "a", "3")}},
			[]string{powerLoss},
		},
		"an overwritten loss is the same failure": {
			[][]history.Op{{write(1, "a", "1"), write(2, "a", "2"), read(11, "a", "1"), write(12, "a", "3"), read(30, "a", "3")}},
			[]string{powerLoss},
		},
		"a certain stale read comes before a possible loss": {
			[][]history.Op{
				{write(1, "a", "1"), write(2, "a", "2"), read(11, "a", "1"), write(12, "a", "3"), read(30, "a", "3")},
				{write(3, "b", "4"), write(4, "b", "5"), read(5, "b", "4"), read(31, "b", "5")},
			},
			[]string{stale, powerLoss},
		},
		"a write that shows later was not missing": {
			[][]history.Op{{write(1, "a", "1"), write(2, "a", "2"), read(11, "a", "1"), read(30, "a", "2")}},
			[]string{stale},
		},
		"the key that was written last dates a loss": {
			[][]history.Op{{write(1, "a", "1"), read(30, "a", history.Absent)}, {write(19, "b", "2"), read(31, "b", history.Absent)}},
			[]string{killLoss},
		},
		"losses at different crashes stay apart": {
			[][]history.Op{{write(1, "a", "1"), read(11, "a", history.Absent)}, {write(19, "b", "2"), read(31, "b", history.Absent)}},
			[]string{powerLoss, killLoss},
		},
		"a loss is not blamed on a crash before its write": {
			[][]history.Op{{write(9, "a", "1"), read(13, "a", history.Absent)}, {write(12, "b", "2"), read(31, "b", history.Absent)}},
			[]string{powerLoss, killLoss},
		},
		"a loss hides no earlier stale read of its key": {
			[][]history.Op{{write(1, "a", "1"), read(2, "a", history.Absent), write(9, "a", "2"), read(11, "a", "1")}},
			[]string{powerLoss, stale},
		},
		"two swaps of one value are the same failure with or without a final read": {
			[][]history.Op{{swap(1, "a", "1"), swap(2, "a", "2"), read(5, "a", "2")}, {swap(6, "b", "3"), swap(7, "b", "4")}},
			[]string{"linearizability: wrong compare-and-set"},
		},
		"keys that are empty at once until the next write have vanished": {
			[][]history.Op{
				{write(1, "a", "1"), read(4, "a", history.Absent), read(6, "a", history.Absent), write(7, "a", "2"), read(30, "a", "2")},
				{write(2, "b", "3"), read(5, "b", history.Absent), write(8, "b", "4"), read(31, "b", "4")},
			},
			[]string{vanished},
		},
		"empty reads at different times are only stale": {
			[][]history.Op{
				{write(1, "a", "1"), read(2, "a", history.Absent), read(3, "a", history.Absent), write(4, "a", "2"), read(30, "a", "2")},
				{write(5, "b", "3"), read(6, "b", history.Absent), write(8, "b", "4"), read(31, "b", "4")},
			},
			[]string{stale},
		},
		"a key that was written after a crash is not lost to it": {
			[][]history.Op{
				{write(19, "b", "2"), write(21, "b", "3"), read(22, "b", history.Absent), write(23, "b", "4"), read(31, "b", "4")},
			},
			[]string{stale},
		},
		"a foreign value is not stale": {
			[][]history.Op{{write(1, "a", "1"), read(2, "a", "7")}},
			[]string{"linearizability: read of a value that nobody wrote"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			byKey := map[string][]history.Op{}
			var verdicts []checker.Verdict
			for _, ops := range c.keys {
				key, h, p := ops[0].In.Key, history.History{Ops: ops}, specs.KV.Property
				byKey[key] = ops
				verdicts = append(verdicts, p.CheckKey(t.Context(), key, h, checker.Limits{}),
					durability.Replicas{}.Check(t.Context(), p, key, h, checker.Limits{}))
			}
			run := signature.Run{Nodes: 1, Crashes: crashes, Ops: func(key string) []history.Op { return byKey[key] }}
			var got []string
			for _, f := range run.Failures(verdicts...) {
				got = append(got, f.Signature.String())
			}
			require.Equal(t, c.want, got)
		})
	}
}

func TestNormalizeKeepsOnlyTheWordsOfAMessage(t *testing.T) {
	for message, want := range map[string]string{
		"2026/01/02 15:04:05.123 MANIFEST-1767 is missing":                      "MANIFEST-N is missing",
		"[41] 2026/01/02 15:04:05 [FTL] open /tmp/run-x/n2/data/wal: I/O error": "[FTL] open wal: I/O error",
		"Mon Jan  2 15:04:05 \x1b[31mlost\x1b[0m alpha at 10.0.0.1:80, #3":      "lost N at N",
		`{"ts":17.2,"caller":"a/b.go:7","msg":"cannot open","error":"bad crc"}`: "cannot open: bad crc",
		"index out of range [-1] after 1.5µs":                                   "index out of range [N] after N",
	} {
		require.Equal(t, want, signature.Normalize(message, []history.NodeID{"alpha"}))
	}
}

func TestASignatureNamesItsPropertyOnce(t *testing.T) {
	v := checker.Verdict{
		Status: checker.Invalid, Property: "serializability", Kind: "isolation-anomaly", Subject: "serializability: lost update",
	}
	require.Equal(t, "serializability: lost update", signature.Run{}.Failures(v).First().String())
}

func TestASignatureOutlivesTheRewordingOfASummary(t *testing.T) {
	for want, v := range map[string]checker.Verdict{
		"revisions: a watch went back": {Property: "renamed", Kind: "watch-went-back"},
		"my check: overdraft":          {Property: "my check", Kind: "mine", Subject: "overdraft"},
	} {
		v.Status = checker.Invalid
		v.Summary = "reworded"
		require.Equal(t, want, signature.Run{}.Failures(v).First().String())
	}
}

func TestAStaleReadMatchesTheLossThatAReleaseTookItFor(t *testing.T) {
	ops := []history.Op{write(19, "a", "1"), read(21, "a", "1"), read(22, "a", history.Absent), write(23, "a", "2")}
	v := specs.KV.Property.CheckKey(t.Context(), "a", history.History{Ops: ops}, checker.Limits{})
	checker.CoreOf(v.Evidence).Named = ops[:1] // a proof need not cite the latest witness
	run := signature.Run{Nodes: 1, Crashes: []signature.Crash{crash(20, signature.Kill)}, Ops: func(string) []history.Op { return ops }}
	all := run.Failures(v)
	require.Equal(t, signature.StaleRead, all.First().Symptom)

	known := signature.Known{"durability: missing writes, across a kill"}
	require.Empty(t, known.New(all))
	require.NotEmpty(t, known.New(all.With(signature.Failure{Signature: all.First()})), "that line hid no other stale read")
}
