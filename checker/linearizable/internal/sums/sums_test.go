package sums_test

import (
	"context"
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

// randomOps returns a few adds and reads. The reads return plausible sums, some of them illegal.
func randomOps(r *rand.Rand) (ops []history.Op, s model.Sums) {
	n := 1 + r.IntN(7)
	positions := r.Perm(2 * n)
	s.Terms = make([]model.Term, n)
	for i := range s.Terms {
		a, b := positions[2*i], positions[2*i+1]
		ops = append(ops, history.Op{ID: i, Invoke: min(a, b), Complete: max(a, b), Outcome: history.OK})
	}
	slices.SortFunc(ops, func(a, b history.Op) int { return a.Invoke - b.Invoke })
	for i := range s.Terms {
		s.Terms[i] = model.Term{Reads: r.IntN(2) == 0, Sum: uint64(r.IntN(4))}
		if !s.Terms[i].Reads && r.IntN(5) == 0 {
			ops[i].Outcome, ops[i].Complete = history.Unknown, history.Never
		}
	}
	s.Known = r.IntN(2) == 0
	return ops, s
}

// bruteForce tries every order of the operations in left.
func bruteForce(ops []history.Op, s model.Sums, left []int, sum uint64, known bool) bool {
	if !slices.ContainsFunc(left, func(i int) bool { return ops[i].Outcome == history.OK }) {
		return true
	}
	for at, i := range left {
		if slices.ContainsFunc(left, func(j int) bool { return ops[j].Complete < ops[i].Invoke }) {
			continue
		}
		rest := slices.Delete(slices.Clone(left), at, at+1)
		t := s.Terms[i]
		switch {
		case t.Reads && (!known || sum == t.Sum):
			if bruteForce(ops, s, rest, t.Sum, true) {
				return true
			}
		case !t.Reads && bruteForce(ops, s, rest, sum+t.Sum, known):
			return true
		}
	}
	return false
}

func TestAnEndedContextRefutesNoLegalHistory(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for seed := range uint64(2000) {
		ops, s := randomOps(rand.New(rand.NewPCG(seed, 12)))
		whole, _, _ := sums.New(t.Context(), ops, s, 1<<20).Decide(1 << 20)
		cut, _, _ := sums.New(ended, ops, s, 1<<20).Decide(1 << 20)
		require.Contains(t, []engine.Answer{whole, engine.Undecided}, cut, "seed %d", seed)
	}
}

func TestSumsAgreeWithBruteForce(t *testing.T) {
	legal, illegal := 0, 0
	for seed := range uint64(checkertest.Cases(20_000)) {
		ops, s := randomOps(rand.New(rand.NewPCG(seed, 11)))
		all := make([]int, len(ops))
		for i := range all {
			all[i] = i
		}
		answer, order, proof := sums.New(t.Context(), ops, s, 1<<20).Decide(1 << 20)
		if !bruteForce(ops, s, all, 0, s.Known) {
			illegal++
			require.Equal(t, engine.Illegal, answer, "seed %d: %v %v", seed, ops, s)
			require.NotNil(t, proof)
			require.False(t, bruteForce(ops, s, proof.Ops, 0, s.Known && proof.First == sums.Nowhere), "seed %d: %v of %v %v", seed, proof, ops, s)
			continue
		}
		legal++
		require.Equal(t, engine.Legal, answer, "seed %d: %v %v", seed, ops, s)
		require.Subset(t, all, order)
	}
	require.Greater(t, legal, illegal/10)
	require.Greater(t, illegal, legal/10)
}
