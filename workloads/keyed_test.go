package workloads

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func TestEveryNodeReadsAndWritesEveryKey(t *testing.T) {
	for _, o := range []Options{
		{Clients: 5, Nodes: 5, Keys: 1, OpsPerKey: 200}, {Clients: 10, Nodes: 5, Keys: 2, OpsPerKey: 200},
		{Clients: 12, Nodes: 3, Keys: 2, OpsPerKey: 200}, {Clients: 7, Nodes: 3, Keys: 2, OpsPerKey: 200},
	} {
		s := simulate(o, 1).spend(500 * time.Millisecond).run(newElements(o, history.Write, history.Read, history.Int))
		seen, keys := map[string]int{}, map[string]bool{}
		for _, op := range s.ops {
			keys[op.In.Key] = true
			seen[fmt.Sprintf("%s %s on %s", op.In.F, op.In.Key, op.Node)]++
		}
		require.Greater(t, len(keys), o.Keys)
		for key := range keys {
			if n := numberOf(key); n > len(keys)-2*o.Keys {
				continue // it started late
			}
			for node := range o.Nodes {
				for _, f := range []history.Func{history.Read, history.Write} {
					require.NotZero(t, seen[fmt.Sprintf("%s %s on n%d", f, key, node+1)], "%s of %s on n%d: %+v", f,
						key, node+1, o)
				}
			}
		}
	}
}

func numberOf(key string) (n int) {
	_, _ = fmt.Sscanf(key, "k%d", &n)
	return n
}

func TestKeysRetireAndGetFinalRequests(t *testing.T) {
	o := Options{Clients: 10, Nodes: 5, Keys: 2, OpsPerKey: 20}
	k := newElements(o, history.Write, history.Read, history.Int)
	phases := k.withFinalPhase(o, history.Input{F: history.Drain})
	s := simulate(o, 1).spend(500 * time.Millisecond)
	s.ending = imperfect
	s.run(phases.Main)
	counts := map[string]int{}
	for _, op := range s.ops {
		counts[op.In.Key]++
	}
	require.Greater(t, len(counts), 4)
	for key, n := range counts {
		require.LessOrEqual(t, n, o.OpsPerKey)
		require.Equal(t, n == o.OpsPerKey, phases.Retired(key), key)
	}
	s.ops, s.ending = nil, perfect
	s.spend(time.Minute).run(phases.Final())
	require.Len(t, s.ops, len(counts))
	for _, op := range s.ops {
		require.Equal(t, history.Drain, op.In.F)
		delete(counts, op.In.Key)
	}
	require.Empty(t, counts)
}

func TestOnlyHolderReleasesUnlessStuck(t *testing.T) {
	l := &lock{held: map[history.Process]history.Value{}}
	mine, other := Client{Process: 1}, Client{Process: 2}
	acquire := func(c Client, outcome history.Outcome) {
		in := l.next(nil, c, halfReads)
		require.Equal(t, history.Acquire, in.F)
		l.done(history.Op{Process: c.Process, In: in, Outcome: outcome, Out: history.Output{Value: "7"}})
	}
	acquire(mine, history.OK)
	for range 3 * stuckAfter {
		acquire(other, history.Failed)
	}
	require.Equal(t, history.Input{F: history.Release, Value: "7"}, l.next(nil, mine, halfReads))
	l.refused = 0
	acquire(mine, history.Unknown)
	for range stuckAfter - 1 {
		acquire(other, history.Failed)
	}
	require.Equal(t, history.Input{F: history.Release}, l.next(nil, other, halfReads), "whoever holds it does not know")
	acquire(other, history.OK)
}
