package workloads

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func TestLastingWatchesStartEverywhereAndResume(t *testing.T) {
	g := LastingWatch().Phases(Options{Clients: 1, Nodes: 1, Keys: 1, OpsPerKey: 50}).Main
	v := View{Free: []Client{{Node: "n1"}}, Rand: rand.New(rand.NewPCG(1, 1))}
	revision, expected, seen := uint64(0), map[uint64]uint64{}, map[string]bool{}
	wasCompacted := map[uint64]bool{}
	for ; v.Now < 30*time.Second; v.Now += 10 * time.Millisecond {
		op := history.Op{In: g.Next(v).Input, Outcome: history.OK}
		if op.In.F == history.Write {
			revision++
			op.Out.Revision = revision
		}
		if c := op.In.Value.Cursor(); op.In.F == history.Follow {
			switch {
			case wasCompacted[c.Watch]:
				require.Equal(t, expected[c.Watch], c.After)
				seen["edge"] = true
			case c.After == expected[c.Watch]:
				seen["continued"] = true
			case c.After < revision:
				seen["past"] = true
			case c.After > revision:
				seen["future"] = true
			default:
				seen["current"] = true
			}
			oldest := revision / 100 * 100
			expected[c.Watch], wasCompacted[c.Watch] = max(c.After, revision), c.After+1 < oldest
			if wasCompacted[c.Watch] {
				op.Out.Revision, expected[c.Watch] = oldest, oldest-1
			} else if c.After < revision {
				op.Out.Value = history.Changes(history.Change{Revision: revision, Key: "k1"})
			}
		}
		g.Done(op)
	}
	require.Len(t, seen, 5)
}

func TestBatchesAndRangeReadsReplaceSomeWritesAndReads(t *testing.T) {
	count := func(with ...history.Func) map[history.Func]int {
		g := LastingWatch().Phases(Options{Clients: 1, Nodes: 1, Keys: 1, OpsPerKey: 3, With: with}).Main
		v := View{Free: []Client{{Node: "n1"}}, Rand: rand.New(rand.NewPCG(1, 1))}
		counts := map[history.Func]int{}
		for revision := range uint64(10_000) {
			in := g.Next(v).Input
			counts[in.F]++
			op := history.Op{In: in, Outcome: history.OK}
			if !in.F.IsRead() {
				op.Out.Revision = revision + 1
			}
			g.Done(op)
		}
		return counts
	}

	plain, full := count(), count(history.Batch, history.Range)
	require.Zero(t, plain[history.Batch]+plain[history.Range]+count(history.Batch)[history.Range])
	require.InDelta(t, 600, full[history.Batch], 150)
	require.InDelta(t, 1100, full[history.Range], 200)
	require.InEpsilon(t, plain[history.Delete], full[history.Delete], 0.1)
}

func TestAReplayEndsWithTheSameRangeReads(t *testing.T) {
	phases := LastingWatch().Phases(Options{Clients: 1, Nodes: 1, Keys: 1, OpsPerKey: 50, With: LastingWatch().Extras})
	v := View{Free: []Client{{Node: "n1"}}, Rand: rand.New(rand.NewPCG(1, 1))}
	issue := func(g Generator, limit uint64) (issued []history.Input) {
		for revision := range limit {
			next := g.Next(v)
			if next.Status != Ready {
				break
			}
			issued = append(issued, next.Input)
			g.Done(history.Op{In: next.Input, Outcome: history.OK, Out: history.Output{Revision: revision + 1}})
		}
		return issued
	}
	rangeReads := func(g Generator) []history.Input {
		return slices.DeleteFunc(issue(g, 1000), func(in history.Input) bool { return in.F != history.Range })
	}

	issued := issue(phases.Main, 1000)
	want := rangeReads(phases.Final())
	require.Greater(t, len(want), 2)
	require.ElementsMatch(t, want, rangeReads(phases.FinalAfter(issued)))
}
