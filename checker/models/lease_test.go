package models_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/linearizable"
	"senkei/checker/models"
	"senkei/history"
)

func TestLeaseDecideAgreesWithBruteForce(t *testing.T) {
	all := subjects()
	s := all[slices.IndexFunc(all, func(s subject) bool { return s.name == "lease" })]
	s.guess = func(r *rand.Rand, in history.Input) history.Output {
		return history.Output{Value: history.Int(1 + r.Int64N(4))}
	}
	applied, illegal, proofs := 0, 0, 0
	for seed := range uint64(4 * *histories) {
		r := rand.New(rand.NewPCG(seed, 9))
		ops := s.random(r, 1+r.IntN(6), seed%2 == 1)
		if seed%4 < 2 {
			ops = s.sequential(r, 2+r.IntN(5))
			if len(ops) > 0 {
				s.change(r, ops)
			}
		}
		d, applies := models.Lease{}.Decide(ops)
		if !applies {
			continue
		}
		applied++
		require.Equal(t, s.oracle(ops), d.Legal, "seed %d: %s%s", seed, d.Why, dump(ops))
		if d.Legal {
			require.Empty(t, s.model.replay(ops, models.Lease{}.Order(ops)), "seed %d: %s", seed, dump(ops))
			continue
		}
		illegal++
		if d.Proof == nil {
			continue
		}
		proofs++
		stays := make([]bool, len(ops))
		for _, i := range d.Proof {
			stays[i] = true
		}
		require.False(t, s.oracle(keptOps(ops, stays)), "seed %d: %v is no proof of %s", seed, d, dump(ops))
		for i, op := range ops {
			require.True(t, stays[i] || op.Outcome == history.Failed || leaseRule(ops, stays, i), "seed %d: %v leaves out %d of %s", seed, d, i, dump(ops))
		}
	}
	t.Logf("%d were decided, %d of them illegal, %d with a proof", applied, illegal, proofs)
	require.Greater(t, applied, *histories)
	require.Greater(t, illegal, *histories/10)
	require.Greater(t, proofs, illegal/5)
}

// leaseRule restates which operations lock.DecideLease may omit from a proof, given that the marked
// ones stay.
func leaseRule(ops []history.Op, stays []bool, i int) bool {
	if ops[i].In.F == history.Release {
		return true
	}
	for j, op := range ops {
		if !stays[j] || op.Outcome != history.OK || op.In.F != history.Release {
			continue
		}
		given := slices.ContainsFunc(ops, func(a history.Op) bool {
			return a.In.F == history.Acquire && a.Outcome == history.OK && a.Out.Value == op.In.Value
		})
		if ops[i].Outcome == history.OK && ops[i].Out.Value == op.In.Value || ops[i].Outcome == history.Unknown && !given {
			return false
		}
	}
	return true
}

func TestALongHistoryOfALeaseIsDecided(t *testing.T) {
	const clients, operations = 15, 2000
	r := rand.New(rand.NewPCG(1, 1))
	var ops []history.Op
	var open []int
	token, last := int64(0), history.Value("")
	for position := 0; len(ops) < operations || len(open) > 0; position++ {
		if len(ops) < operations && len(open) < clients {
			in := history.Input{F: history.Acquire}
			if last != "" && r.IntN(2) == 0 {
				in, last = history.Input{F: history.Release, Value: last}, ""
			} // a release takes effect at once, like an acquire
			op := history.Op{ID: len(ops), Process: history.Process(len(ops)), In: in, Invoke: position, Complete: history.Never}
			if in.F == history.Acquire {
				token++
				last = history.Int(token)
				op.Out.Value = last
			}
			open, ops = append(open, len(ops)), append(ops, op)
			continue
		}
		at := r.IntN(len(open))
		op := &ops[open[at]]
		open = slices.Delete(open, at, at+1)
		if r.IntN(50) == 0 {
			op.Out = history.Output{}
			continue
		}
		op.Outcome, op.Complete = history.OK, position
	}
	judge := func() checker.Verdict {
		began := time.Now()
		v := linearizable.Of(models.Lease{}).CheckKey(t.Context(), "", history.History{Ops: ops}, checker.Limits{Algorithm: checker.Direct})
		t.Log(v.Status, v.Reason, time.Since(began))
		return v
	}
	require.Equal(t, checker.Valid, judge().Status)
	at := slices.IndexFunc(ops[operations/2:], func(op history.Op) bool { return op.In.F == history.Acquire && op.Outcome == history.OK })
	ops[operations/2+at].Out.Value = "1"
	require.Equal(t, checker.Invalid, judge().Status)
}
