package sums_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/checkertest"
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/sums"
	"senkei/checker/model"
	"senkei/history"
)

// counterHistory lets clients add amounts up to most to a counter, and read it. The given percentage
// of the adds crash, and half of those take effect.
func counterHistory(r *rand.Rand, n, clients, crashPercent int, most uint64) (ops []history.Op, s model.Sums) {
	s.Known, s.Plain = true, true
	var open []int
	applied := make([]bool, n)
	sum := uint64(0)
	for position := 0; len(ops) < n || len(open) > 0; position++ {
		at := r.IntN(clients)
		if at >= len(open) {
			if len(ops) < n {
				open = append(open, len(ops))
				ops = append(ops, history.Op{ID: len(ops), Invoke: position, Complete: history.Never})
				s.Terms = append(s.Terms, model.Term{Reads: r.IntN(2) == 0, Sum: r.Uint64N(most + 1)})
			}
			continue
		}
		i := open[at]
		switch t := &s.Terms[i]; {
		case applied[i]:
			ops[i].Outcome, ops[i].Complete = history.OK, position
			open = slices.Delete(open, at, at+1)
		case t.Reads:
			t.Sum, applied[i] = sum, true
		case r.IntN(100) < crashPercent:
			sum += t.Sum * r.Uint64N(2)
			open = slices.Delete(open, at, at+1)
		default:
			sum, applied[i] = sum+t.Sum, true
		}
	}
	return ops, s
}

// requireLegalOrder verifies an order against the sums and real time.
func requireLegalOrder(t *testing.T, ops []history.Op, s model.Sums, order []int) {
	sum, latest, seen := s.Start, -1, make([]bool, len(ops))
	for _, i := range order {
		if seen[i] || ops[i].Complete < latest || s.Terms[i].Reads && s.Terms[i].Sum != sum {
			t.Fatalf("operation %d is out of place in %v of %v %v", i, order, ops, s)
		}
		if !s.Terms[i].Reads {
			sum += s.Terms[i].Sum
		}
		seen[i], latest = true, max(latest, ops[i].Invoke)
	}
	for i, op := range ops {
		if op.Outcome == history.OK && !seen[i] {
			t.Fatalf("operation %d is missing in %v of %v %v", i, order, ops, s)
		}
	}
}

func TestRisingCountersAgreeWithBruteForce(t *testing.T) {
	legal, illegal := 0, 0
	for seed := range uint64(checkertest.Cases(20_000)) {
		r := rand.New(rand.NewPCG(seed, 12))
		ops, s := counterHistory(r, 1+r.IntN(11), 1+r.IntN(5), 20*r.IntN(3), 1+r.Uint64N(4))
		all := make([]int, len(ops))
		for i := range all {
			all[i] = i
			if s.Terms[i].Reads && r.IntN(3) == 0 {
				s.Terms[i].Sum += r.Uint64N(5) - 2
			}
		}
		counter := sums.New(t.Context(), ops, s, 1<<20)
		answer, order := counter.DecideRising(1 << 20)
		general, _, _ := sums.New(t.Context(), ops, s, 1<<20).Decide(1 << 20)
		require.Equal(t, answer, general, "seed %d", seed)
		if answer == engine.Legal {
			legal++
			requireLegalOrder(t, ops, s, order)
			continue
		}
		illegal++
		require.Equal(t, engine.Illegal, answer, "seed %d", seed)
		require.False(t, bruteForce(ops, s, all, 0, true), "seed %d", seed)
		proof := counter.RefuteRising(1 << 20)
		require.False(t, bruteForce(ops, s, proof.Ops, 0, proof.First == sums.Nowhere), "seed %d", seed)
		earlier := slices.DeleteFunc(all, func(i int) bool {
			return s.Terms[i].Reads && ops[i].Complete >= ops[proof.Culprit].Complete
		})
		require.True(t, bruteForce(ops, s, earlier, 0, true), "seed %d: an earlier read is at fault", seed)
	}
	require.Greater(t, legal, illegal/10)
	require.Greater(t, illegal, legal/10)
}

func TestALongCounterWithManyCrashesIsDecided(t *testing.T) {
	const n, steps = 2_000, 1 << 26
	ops, s := counterHistory(rand.New(rand.NewPCG(1, 13)), n, 15, 4, 5)
	answer, order := sums.New(t.Context(), ops, s, 1<<28).DecideRising(steps)
	require.Equal(t, engine.Legal, answer)
	requireLegalOrder(t, ops, s, order)

	stale := n/4 + slices.IndexFunc(s.Terms[n/4:], func(t model.Term) bool { return t.Reads })
	s.Terms[stale].Sum -= 60
	counter := sums.New(t.Context(), ops, s, 1<<28)
	answer, _ = counter.DecideRising(steps)
	require.Equal(t, engine.Illegal, answer)
	proof := counter.RefuteRising(steps)
	require.Equal(t, stale, proof.Culprit)
	require.Less(t, len(proof.Ops), 100)
}
