package models_test

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/models"
	"senkei/checker/specs"
	"senkei/history"
)

// historyWithDeletes returns a linearizable history with unique values, in which some outcomes are unknown.
func historyWithDeletes(rng *rand.Rand, clients, length int) history.History {
	type call struct {
		process history.Process
		in      history.Input
		out     *history.Output
	}
	b, calls, state := history.NewBuilder(), make([]*call, clients), history.Absent
	for n := 0; n < length; {
		slot := rng.IntN(clients)
		switch c := calls[slot]; {
		case c == nil:
			n++
			v := history.Int(int64(n))
			in := []history.Input{
				{F: history.Read}, {F: history.Read}, {F: history.Write, Value: v}, {F: history.Delete},
				{F: history.CAS, Expect: state, Value: v},
			}[rng.IntN(5)]
			calls[slot] = &call{process: history.Process(n), in: in}
			b.Invoke(history.Process(n), "n1", in, 0)
		case rng.IntN(30) == 0:
			b.Complete(c.process, history.Output{}, history.Unknown, "timeout", 0)
			calls[slot] = nil
		case c.out != nil:
			b.Complete(c.process, *c.out, history.OK, "", 0)
			calls[slot] = nil
		case c.in.F == history.Read || c.in.F == history.CAS && c.in.Expect != state:
			c.out = &history.Output{Value: state}
		default:
			c.out, state = &history.Output{Swapped: c.in.F == history.CAS}, c.in.Value
		}
	}
	return b.History(0)
}

func TestDeletesAmongUniqueValuesNeedNoSearch(t *testing.T) {
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 0))
		d, applies := models.KV{}.Decide(historyWithDeletes(rng, 2<<rng.IntN(7), 300).Ops)
		require.True(t, applies && d.Legal, "seed %d", seed)
	}
}

func TestOrderWithDeletesAgreesWithTheSearch(t *testing.T) {
	decided := map[bool]int{}
	for seed := range uint64(1000) {
		rng := rand.New(rand.NewPCG(seed, 0))
		h := historyWithDeletes(rng, 4, 60)
		if op := &h.Ops[10+rng.IntN(50)]; op.Outcome == history.OK && op.WasReadOnly() {
			op.Out.Value = h.Ops[op.ID-rng.IntN(10)].In.Value
		}
		if op := &h.Ops[rng.IntN(60)]; op.In.F == history.Write { // repeat a value
			for i, from := 0, op.In.Value; i < len(h.Ops); i++ {
				for _, v := range []*history.Value{&h.Ops[i].In.Value, &h.Ops[i].In.Expect, &h.Ops[i].Out.Value} {
					if *v == from {
						*v = "5"
					}
				}
			}
		}
		d, applies := models.KV{}.Decide(h.Ops)
		searched := specs.VersionedRegister.Property.Check(t.Context(), h, checker.Limits{})
		require.Equal(t, searched.Status, specs.Register.Property.Check(t.Context(), h, checker.Limits{}).Status, "seed %d", seed)
		if applies {
			decided[d.Legal]++
			require.Equal(t, searched.Status == checker.Valid, d.Legal, "seed %d", seed)
		}
	}
	require.Len(t, decided, 2)
}
