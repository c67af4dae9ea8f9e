package isolation

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
	"senkei/history/txn"
)

func TestRefutationsAreShownByCycles(t *testing.T) {
	shown, bare := 0, map[Level]int{}
	for seed := range uint64(2000) {
		e := Examine(randomHistory(rand.New(rand.NewPCG(seed, 4)), seed%2 == 0).history())
		for _, v := range e.CheckLevels(t.Context(), Levels...) {
			if v.Status != checker.Invalid || v.Flaw != nil {
				continue
			}
			f := e.Explain(t.Context(), v)
			require.NotEmpty(t, f.Core)
			require.NotEmpty(t, e.Describe(f).Sentences)
			if f.Cycle == nil && f.Either == nil && f.Flaw == nil {
				bare[v.Level]++
				continue
			}
			shown++
		}
	}
	require.Empty(t, bare)
	require.Greater(t, shown, 100)
}

// Under read committed, other writes may fall between a transaction's read and its write. A read of
// the initial state therefore proves nothing about the order of writes.
func TestAnomaliesAgreeWithValidLevels(t *testing.T) {
	named := map[Anomaly]int{}
	for seed := range uint64(4000) {
		o := randomHistory(rand.New(rand.NewPCG(seed, 7)), seed%2 == 0)
		if seed == 0 {
			o = oracle{txs: []tx{
				{client: 1, begin: 1, end: 2, outcome: txn.Committed, ops: []history.Micro{{F: history.Write,
					Key: "x", Value: "2"}, {F: history.Write, Key: "y", Value: "2"}}},
				{client: 2, begin: 0, end: 3, outcome: txn.Committed, ops: []history.Micro{{F: history.Read,
					Key: "x"}, {F: history.Read, Key: "y", Value: "2"}, {F: history.Write, Key: "x", Value: "1"}}},
			}}
		}
		report := Examine(o.history()).Report(t.Context(), "")
		var names []Anomaly
		for _, f := range report.Anomalies {
			names = append(names, f.Anomaly)
		}
		for _, s := range report.Why {
			name := s.Name
			require.Equal(t, strings.HasPrefix(name, longFork),
				strings.HasPrefix(name, longFork+" ("+string(GNonadjacent)), "seed %d: %s", seed, name)
			if _, inner, ok := strings.Cut(name, " ("); ok {
				name = strings.TrimSuffix(inner, ")")
			}
			names = append(names, Anomaly(name))
		}
		for _, a := range names {
			if !strings.HasPrefix(string(a), "G") || a == AbortedRead || a == Intermediate {
				continue
			}
			named[a]++
			for _, answer := range report.Levels {
				if answer.Verdict == checker.Valid && !answer.Level.isRegistersOnly() {
					require.False(t, answer.Level.forbidsCycle(Cycle{Anomaly: a}), "seed %d: %s, but %s holds: %+v",
						seed, a, answer.Level, o.txs)
				}
			}
		}
	}
	require.Greater(t, len(named), 8)
}

func TestMissedAppendIsExplained(t *testing.T) {
	add := func(key, v string) history.Micro {
		return history.Micro{F: history.Append, Key: key, Value: history.Value(v)}
	}
	o := oracle{lists: true, txs: []tx{
		{client: 1, begin: 0, end: 1, outcome: txn.Committed,
			ops: []history.Micro{add("y", "1"), add("y", "2"), add("x", "3"), add("x", "4")}},
		{client: 2, begin: 2, end: 3, outcome: txn.Committed,
			ops: []history.Micro{{F: history.Read, Key: "x", Value: "[4]"}}},
	}}
	report := Examine(o.history()).Report(t.Context(), PL2)
	require.Equal(t, []string{"T2 read [4] from x, where 4 does not follow 3, although T1 had appended 3 first."},
		report.Why[0].Sentences)
}

func TestReadAtomicSaysHowItDiffersFromElles(t *testing.T) {
	o := oracle{txs: []tx{
		{client: 1, begin: 0, end: 1, outcome: txn.Committed, ops: []history.Micro{{F: history.Write, Key: "x", Value: "1"}}},
		{client: 1, begin: 2, end: 3, outcome: txn.Committed, ops: []history.Micro{{F: history.Read, Key: "x"}}},
	}}
	report := Examine(o.history()).Report(t.Context(), ReadAtomic)
	require.Equal(t, checker.Invalid, report.Verdict)
	require.Contains(t, strings.Join(report.Notes, " "), "Elle's read-atomic does not")
}

// Every read precedes every append to its key, so the graph is dense, and most classes of cycles are absent.
func TestCyclesAreFoundIfAStoreKeepsNothing(t *testing.T) {
	o := oracle{lists: true}
	for i := range 600 {
		micro := history.Micro{F: history.Read, Key: "x", Value: "[]"}
		if i%2 == 0 {
			micro = history.Micro{F: history.Append, Key: "x", Value: history.Int(int64(i))}
		}
		o.txs = append(o.txs, tx{client: 1, begin: 2 * i, end: 2*i + 1, outcome: txn.Committed, ops: []history.Micro{micro}})
	}
	_, count := Examine(o.history()).findCycles(t.Context())
	require.Equal(t, 1, count[GSingle+sessionSuffix])
}

func TestExplainedReadsIncludeOwnAppends(t *testing.T) {
	add := func(v string) history.Micro {
		return history.Micro{F: history.Append, Key: "x", Value: history.Value(v)}
	}
	read := func(v string) history.Micro { return history.Micro{F: history.Read, Key: "x", Value: history.Value(v)} }
	for _, c := range []struct {
		ops        []history.Micro
		did, tells string
	}{
		{[]history.Micro{add("2"), add("3"), read("[3]")},
			"appended 2 to x, appended 3 to x, read x = [3]",
			"T1 read [3] from x, which should end with [2 3], because T1 had appended that itself."},
		{[]history.Micro{add("2"), add("3"), read("[1,3]")},
			"appended 2 to x, appended 3 to x, read x = [1 3]",
			"T1 read [1 3] from x, which should end with [2 3], because T1 had appended that itself."},
		{[]history.Micro{add("2"), add("3"), read("[1,2]")},
			"appended 2 to x, appended 3 to x, read x = [1 … 2]",
			"T1 read [1 … 2] from x, which should end with [2 3], because T1 had appended that itself."},
		{[]history.Micro{read("[]"), add("2"), read("[1,2]")},
			"read x = [], appended 2 to x, read x = [1 2]",
			"T1 read [] from x and then [1 2], although it had appended only [2] itself in between."},
		{[]history.Micro{read("[]"), read("[1]")},
			"read x = [], read x = [1]", "T1 read [] from x and then [1], although it had not changed that " +
				"itself in between."},
		{[]history.Micro{read("[1]"), add("2"), read("[1,2]"), read("[7]")},
			"read x = [1], appended 2 to x, read x = [1 2], read x = [7 …]", ""},
	} {
		o := oracle{lists: true, txs: []tx{
			{client: 1, begin: 0, end: 2, outcome: txn.Committed, ops: []history.Micro{add("1")}},
			{client: 2, begin: 1, end: 3, outcome: txn.Committed, ops: c.ops},
		}}
		why := Examine(o.history()).Report(t.Context(), Serializable).Why[0]
		require.Equal(t, c.did, why.Cast[len(why.Cast)-1].Did)
		if c.tells != "" {
			require.Equal(t, []string{c.tells}, why.Sentences)
		}
	}
}

func TestAnIncompatibleReadHidesNoAbortedRead(t *testing.T) {
	add := func(v history.Value, outcome txn.Outcome) tx {
		return tx{outcome: outcome, ops: []history.Micro{{F: history.Append, Key: "x", Value: v}}}
	}
	read := func(v history.Value) tx {
		return tx{outcome: txn.Committed, ops: []history.Micro{{F: history.Read, Key: "x", Value: v}}}
	}

	for list, abortedReads := range map[history.Value]int{"[2]": 1, "[3,2]": 1, "[3]": 0} {
		o := oracle{lists: true, txs: []tx{
			add("1", txn.Committed), read("[1]"), add("2", txn.Aborted), add("3", txn.Committed), read(list),
		}}
		for i := range o.txs {
			o.txs[i].client, o.txs[i].begin, o.txs[i].end = 1, 2*i, 2*i+1
		}

		report := Examine(o.history()).Report(t.Context(), PL2)
		require.Equal(t, string(Incompatible), report.Why[0].Name, "the signature depends on it")
		require.Len(t, report.Why, 1+abortedReads, list)
		require.Equal(t, abortedReads > 0, slices.Contains(report.Anomalies, Finding{AbortedRead, 1}), list)
	}
}
