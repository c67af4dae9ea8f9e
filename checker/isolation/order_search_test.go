package isolation

import (
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
	"senkei/history/txn"
)

// concurrent returns a history of committed transactions that all overlap, each in its own session.
func concurrent(txns [][]history.Micro) *txn.History {
	var o oracle
	for i, ops := range txns {
		o.txs = append(o.txs, tx{client: i, end: 1, outcome: txn.Committed, ops: ops})
	}
	return o.history()
}

// entangledWrites returns a history whose reads say nothing about the order of its writes. Each key has
// two or three blind writers, each with a reader that writes nothing, so only a search can decide it.
func entangledWrites(rng *rand.Rand) *txn.History {
	writers, readers := 8+rng.IntN(10), 8+rng.IntN(10)
	txns := make([][]history.Micro, writers+readers)
	for key := range 6 + rng.IntN(10) {
		from := rng.Perm(readers)
		for n, writer := range rng.Perm(writers)[:2+rng.IntN(2)] {
			op := history.Micro{F: history.Write, Key: strconv.Itoa(key), Value: history.Int(int64(n + 1))}
			txns[writer] = append(txns[writer], op)
			op.F = history.Read
			txns[writers+from[n]] = append(txns[writers+from[n]], op)
		}
	}
	txns = slices.DeleteFunc(txns, func(ops []history.Micro) bool { return ops == nil })
	rng.Shuffle(len(txns), func(i, j int) { txns[i], txns[j] = txns[j], txns[i] })
	return concurrent(txns)
}

// hasAcyclicChoice tries both orders of each pair of write sequences, and rebuilds the graph for each.
func hasAcyclicChoice(t *testing.T, r record, shape graphShape, pairs [][2]writeSequence) bool {
	if _, cycle := newGraph(&r, shape).into.topologicalSort(t.Context()); cycle != nil {
		return false
	}
	if len(pairs) == 0 {
		return true
	}
	with := func(a, b writeSequence) record {
		r := r
		r.assumed = append(slices.Clip(r.assumed), [2]keyVersion{a.last, b.first})
		return r
	}
	// A pair that has at most one possible order comes first, or this would take too long.
	at := max(0, slices.IndexFunc(pairs, func(p [2]writeSequence) bool {
		return !hasAcyclicChoice(t, with(p[0], p[1]), shape, nil) || !hasAcyclicChoice(t, with(p[1], p[0]), shape, nil)
	}))
	a, b, rest := pairs[at][0], pairs[at][1], slices.Delete(slices.Clone(pairs), at, at+1)
	return hasAcyclicChoice(t, with(a, b), shape, rest) || hasAcyclicChoice(t, with(b, a), shape, rest)
}

// requireReadsFit replays an order of starts and commits on registers.
func requireReadsFit(t *testing.T, g *graph, order []int32) {
	t.Helper()
	h := g.r.h
	store := slices.Repeat([]int32{txn.Nothing}, len(h.Keys))
	for _, node := range order {
		i := g.txn(node)
		if i == none {
			continue
		}
		for _, op := range h.OpsOf(i) {
			if op.Kind() == txn.Write && node == g.commit(i) {
				store[op.Key()] = op.Version
			} else if op.Kind() == txn.Read && node == g.start(i) {
				require.Equal(t, op.Version, store[op.Key()])
			}
		}
	}
}

func TestSearchAgreesWithTryingEveryChoice(t *testing.T) {
	var valid, refutedBySearch, refutedByPruning, learned int
	for seed := *firstSeed; seed < *firstSeed+*histories/10; seed++ {
		r := newRecord(entangledWrites(rand.New(rand.NewPCG(seed, 9))))
		for _, l := range []Level{SnapshotIsolation, Serializable} {
			want := hasAcyclicChoice(t, *r, shapes[l], r.unorderedSequences())
			for _, prunes := range []bool{false, true} {
				g := newGraph(r, shapes[l])
				start, _ := g.into.topologicalSort(t.Context())
				s := newOrderSearch(t.Context(), newPolygraph(g, start))
				var order, suspects []int32
				if prunes {
					suspects = s.prune()
				}
				if suspects != nil {
					refutedByPruning++
				} else {
					s.budget = 20 + int(seed%200) // stop midway, so that a restart has something to retract
					var possible bool
					if order, possible = s.run(); order == nil && possible {
						s.budget = math.MaxInt
						s.prepare()
						s.restart()
						order, possible = s.run()
					}
					if !possible {
						suspects = s.suspects(s.conflict)
						refutedBySearch++
					}
				}
				learned += s.conflicts
				require.Equal(t, want, order != nil, "seed %d, %s, pruning %v", seed, l, prunes)
				if want {
					valid++
					requireReadsFit(t, g, order)
					continue
				}
				part := newRecord(Part(r.h, suspects))
				require.False(t, hasAcyclicChoice(t, *part, shapes[l], part.unorderedSequences()),
					"seed %d, %s, pruning %v: the suspects violate nothing", seed, l, prunes)
			}
		}
	}
	t.Log(valid, "valid,", refutedBySearch, "refuted by search,", refutedByPruning, "by pruning;", learned, "clauses")
	require.Positive(t, min(valid, refutedBySearch, refutedByPruning, learned))
}

// This is the example of orderSearch.
func TestSuspectsAreTheTransactionsOfTheConflict(t *testing.T) {
	w := func(key string, v history.Value) history.Micro {
		return history.Micro{F: history.Write, Key: key, Value: v}
	}
	r := func(key string, v history.Value) history.Micro {
		return history.Micro{F: history.Read, Key: key, Value: v}
	}
	h := concurrent([][]history.Micro{
		{w("x", "1")}, {w("x", "2")},
		{w("y", "1"), r("x", "1")}, {w("y", "2"), r("x", "1")},
		{r("y", "1"), r("x", "2")}, {r("y", "2"), r("x", "2")},
		{w("z", "1")}, {w("z", "2")}, {r("z", "1")},
	})
	v := CheckLevels(t.Context(), h, Serializable)[0]
	require.Equal(t, checker.Invalid, v.Status)
	require.Equal(t, []int32{0, 1, 2, 3, 4, 5}, v.Suspects)
}

// snapshotsBySession runs transactions under snapshot isolation, on snapshots that may be old. It returns
// them without times, one session after another.
func snapshotsBySession(rng *rand.Rand, txns, keys int) *txn.History {
	const sessions = 20
	e := engineFor(SnapshotIsolation)
	var o oracle
	for value := 1; len(o.txs) < txns; {
		t := request{session: rng.IntN(sessions), wrote: map[string]history.Value{}}
		for range 6 {
			op := history.Micro{F: history.Read, Key: strconv.Itoa(rng.IntN(keys))}
			if rng.IntN(2) == 0 {
				op.F, op.Value = history.Write, history.Int(int64(value))
				value++
			}
			t.ops = append(t.ops, op)
		}
		e.step(rng, &t)
		if e.step(rng, &t) == txn.Committed {
			at := 2 * (t.session*txns + len(o.txs))
			o.txs = append(o.txs, tx{client: t.session, begin: at, end: at + 1, outcome: txn.Committed, ops: t.ops})
		}
	}
	h := o.history()
	h.Timed = false
	return h
}

func TestHistoryListedBySessionNeedsNoLongSearch(t *testing.T) {
	h := snapshotsBySession(rand.New(rand.NewPCG(1, 11)), 1500, 200)
	e := Examine(h)
	require.Equal(t, checker.Valid, e.checkLevel(t.Context(), SnapshotIsolation, boundedSearch).Status)
	v := e.checkLevel(t.Context(), Serializable, boundedSearch)
	require.Equal(t, checker.Invalid, v.Status)
	require.NotEmpty(t, e.Explain(t.Context(), v).anomaly())
}

func TestPruningWithLittleMemoryKeepsTheOrders(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+*runs/4; seed++ {
		r := newRecord(snapshotsBySession(rand.New(rand.NewPCG(seed, 12)), 200, 40))
		r.memoryBytes = 1
		g := newGraph(r, shapes[SnapshotIsolation])
		start, _ := g.into.topologicalSort(t.Context())
		s := newOrderSearch(t.Context(), newPolygraph(g, start))
		require.Nil(t, s.prune(), "seed %d", seed)
		require.NotEmpty(t, s.forced)
		s.budget = math.MaxInt
		order, _ := s.run()
		require.NotNil(t, order, "seed %d", seed)
	}
}

func TestClosureIsExactAsFarAsItGoes(t *testing.T) {
	for seed := range uint64(4) {
		r := newRecord(runClients(rand.New(rand.NewPCG(seed, 10)), engineFor(StrongSnapshotIsolation), false, 400))
		r.memoryBytes = int64(seed % 2) // one byte cuts the rows short
		g := newGraph(r, shapes[StrongSnapshotIsolation])
		order, _ := g.into.topologicalSort(t.Context())
		c := newClosure(g)
		c.compute(&g.into, order)
		tooFar := 0
		for _, from := range order {
			reached := make([]bool, g.nodes)
			for _, to := range order {
				reached[to] = slices.ContainsFunc(g.into.of(to), func(n int32) bool { return n == from || reached[n] })
				if c.isTooFar(from, to) {
					tooFar++
				} else if g.txn(to) != none && reached[to] != c.reaches(from, to) {
					t.Fatalf("seed %d: node %d reaches %d: want %v", seed, from, to, reached[to])
				}
			}
		}
		require.Equal(t, r.memoryBytes > 0, tooFar > 0)
	}
}
