package workloads

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func emptyKeyOptions(with ...history.Func) Options {
	return Options{Clients: 10, Nodes: 5, Keys: 2, OpsPerKey: 400, Rate: 50, With: with}
}

// countOnEmptyKeys counts the acknowledged deletes, and the compare-and-sets that expected a value and found none.
func countOnEmptyKeys(ops []history.Op) (deletes, refusals int) {
	for _, op := range ops {
		switch {
		case op.Outcome != history.OK:
		case op.In.F == history.Delete:
			deletes++
		case op.In.F == history.CAS && !op.Out.Swapped && op.Out.Value == history.Absent:
			refusals++
		}
	}
	return deletes, refusals
}

func TestKeysEndDeletedEvenIfFollowersRefuse(t *testing.T) {
	o := emptyKeyOptions(history.CAS, history.Delete)
	s, p := simulate(o, 1), Register().Phases(o)
	s.ending = func(rng *rand.Rand, c Client, in history.Input, now time.Duration) (history.Outcome, time.Duration) {
		if c.Node != "n2" {
			return history.Failed, time.Millisecond
		}
		return perfect(rng, c, in, now)
	}

	main := s.run(p.Main).ops
	deletes, refusals := countOnEmptyKeys(main)
	require.Positive(t, deletes)
	require.Positive(t, refusals)

	s.ending = perfect
	final := map[string]history.Value{}
	for _, op := range s.spend(time.Second).run(p.Final()).ops[len(main):] {
		final[op.In.Key] = op.Out.Value
	}
	require.Subset(t, final, map[string]history.Value{"k3": history.Absent})
	require.Contains(t, s.registers, "k3", "it had a value")
}

func TestEmptyKeysGetOnlyTheNamedOperations(t *testing.T) {
	for _, with := range [][]history.Func{nil, {history.CAS}, {history.Delete}} {
		o := emptyKeyOptions(with...)
		s := simulate(o, 1).run(Register().Phases(o).Main)

		deletes, refusals := countOnEmptyKeys(s.ops)
		require.Equal(t, o.has(history.Delete), deletes > 0)
		require.Equal(t, o.has(history.CAS), refusals > 0)
	}
}

func TestNoKeyIsDeletedIfEmptyKeysCannotBeRead(t *testing.T) {
	o := emptyKeyOptions(history.CAS, history.Delete)
	s := simulate(o, 1)
	s.ending = func(rng *rand.Rand, c Client, in history.Input, now time.Duration) (history.Outcome, time.Duration) {
		if in.F == history.Read && s.registers[in.Key] == history.Absent {
			return history.Failed, time.Millisecond
		}
		return perfect(rng, c, in, now)
	}

	deletes, _ := countOnEmptyKeys(s.run(Register().Phases(o).Main).ops)
	require.Zero(t, deletes)
}

func TestEmptyKeysGetFewCASIfNoAnswerIsUnderstood(t *testing.T) {
	for first, continues := range map[history.Outcome]bool{history.OK: true, history.Failed: false} {
		e := &emptyKeyPhase{register: newRegister(emptyKeyOptions(history.CAS)), roundKeys: [2]string{"k3", "k4"}}
		cas := history.Input{F: history.CAS, Key: "k3", Expect: "1", Value: "2"}
		e.Done(history.Op{In: cas, Outcome: first})

		for range unclearCASMax {
			require.True(t, e.canSend(history.CAS))
			e.Done(history.Op{In: cas, Outcome: history.Unknown, ErrKind: history.ReplyUnclear})
		}
		require.Equal(t, continues, e.canSend(history.CAS))
	}
}
