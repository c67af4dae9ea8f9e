package models_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/certificate"
	"senkei/checker/model"
	"senkei/history"
)

// This file compares each shortcut with brute force on its own. A test of the whole checker can miss a wrong
// shortcut, because another algorithm often answers first.

var shortcuts = flag.Int("shortcuts", 1000, "random histories of each mixed subject on which to test each shortcut")

func loseOutcome(op *history.Op) {
	op.Outcome, op.Out, op.Complete = history.Unknown, history.Output{}, history.Never
}

// mustTakeEffect reports whether op was acknowledged, or got a deadline from a Prune hint.
func mustTakeEffect(op history.Op) bool {
	return op.Outcome == history.OK || op.Outcome == history.Unknown && op.Complete != history.Never
}

// mustWait reports whether one of the remaining operations has to take effect before op.
func mustWait(op history.Op, remaining []history.Op) bool {
	return slices.ContainsFunc(remaining, func(other history.Op) bool {
		return other.Complete < op.Invoke && mustTakeEffect(other)
	})
}

// uncertain returns a short history in which many operations took effect although their outcome is unknown. It
// is legal unless lie is set. Most are nearly sequential, because overlap lets a reordering stand in for an
// operation that was wrongly dropped.
func (s subject) uncertain(r *rand.Rand, lie bool) []history.Op {
	ops := s.sequential(r, 3+r.IntN(4))
	if len(ops) == 0 || r.IntN(4) == 0 {
		ops = s.random(r, 3+r.IntN(4), false)
	}
	var events []*int
	for i := range ops {
		op := &ops[i]
		if r.IntN(5) == 0 {
			loseOutcome(op)
			op.Invoke = pick(r, op.Invoke, r.IntN(op.Invoke+1)) // it may take effect long after it began
		}
		events = append(events, &op.Invoke)
		if op.Complete != history.Never {
			events = append(events, &op.Complete)
		}
	}
	slices.SortStableFunc(events, func(a, b *int) int { return *a - *b })
	for position, event := range events {
		*event = position
	}
	if lie {
		s.change(r, ops)
	}
	return inOrder(model.Relevant(ops))
}

// forMixedHistories calls check with random histories of each mixed subject, and with the verdict of brute force.
func forMixedHistories(t *testing.T, check func(t *testing.T, s subject, ops []history.Op, legal bool)) {
	for _, s := range mixedSubjects() {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			var seed uint64
			var ops []history.Op
			defer func() {
				if t.Failed() {
					t.Logf("seed %d, repeat with -run '%s' -shortcuts %d: %s", seed, t.Name(), seed+1, dump(ops))
				}
			}()
			for seed = range uint64(*shortcuts) {
				ops = s.uncertain(rand.New(rand.NewPCG(seed, 11)), seed%2 == 1)
				if len(ops) > 0 {
					check(t, s, ops, s.oracle(ops))
				}
			}
		})
	}
}

// subsets returns every subset of items.
func subsets[T any](items []T) [][]T {
	all := [][]T{nil}
	for _, item := range items {
		for _, some := range all {
			all = append(all, append(slices.Clone(some), item))
		}
	}
	return all
}

// accusation returns a certificate that claims the violation v of h's only key.
func accusation(id string, h history.History, v certificate.Violation) certificate.Certificate {
	return certificate.Certificate{
		Model: id, History: certificate.Digest(h),
		Keys: []certificate.Key{{Status: certificate.Invalid, Violation: &v}},
	}
}

// falseDeadEnd walks through every legal order of ops. It describes a step that, according to m's Lookahead
// hint, ends a resource that a later step needs. It returns the empty string if there is none.
func falseDeadEnd[S comparable](m model.Model[S], ops []history.Op) string {
	hint := model.HintsOf(m).Lookahead
	if hint == nil {
		return ""
	}
	l := hint(ops)
	var walk func(s S, remaining []history.Op, ended []int32, fault string) string
	walk = func(s S, remaining []history.Op, ended []int32, fault string) string {
		if !slices.ContainsFunc(remaining, mustTakeEffect) {
			return fault
		}
		for i, op := range remaining {
			next, ok := m.Step(s, op)
			isIdle := op.Outcome == history.Unknown && next == s
			if !ok || isIdle || mustWait(op, remaining) {
				continue
			}
			fault := fault
			if slices.ContainsFunc(l.Needs[op.ID], func(n int32) bool { return slices.Contains(ended, n) }) {
				fault = fmt.Sprintf("%s needs a resource that has ended", op)
			}
			rest := slices.Delete(slices.Clone(remaining), i, i+1)
			if found := walk(next, rest, slices.Concat(ended, l.Ends(s, op.ID)), fault); found != "" {
				return found
			}
		}
		return ""
	}
	return walk(m.Init(), ops, nil, "")
}

func TestMixedPruneKeepsTheVerdict(t *testing.T) {
	forMixedHistories(t, func(t *testing.T, s subject, ops []history.Op, legal bool) {
		if s.model.prune != nil {
			pruned := s.model.prune(ops)
			require.Equal(t, legal, s.oracle(pruned), "pruned to %s", dump(pruned))
		}
	})
}

func TestMixedRemovableKeepsAHistoryLegal(t *testing.T) {
	forMixedHistories(t, func(t *testing.T, s subject, ops []history.Op, legal bool) {
		if !legal {
			return
		}
		removable := s.model.removable(ops)
		marked := slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool { return !removable[op.ID] })
		for _, dropped := range subsets(marked) {
			isDropped := func(op history.Op) bool { return slices.Contains(dropped, op) }
			rest := slices.DeleteFunc(slices.Clone(ops), isDropped)
			require.True(t, s.oracle(rest), "this was left: %s", dump(rest))
		}
	})
}

func TestMixedLookaheadAllowsEveryLegalOrder(t *testing.T) {
	forMixedHistories(t, func(t *testing.T, s subject, ops []history.Op, _ bool) {
		require.Empty(t, s.model.falseDeadEnd(ops))
	})
}

func TestMixedDecisionsAreRight(t *testing.T) {
	forMixedHistories(t, func(t *testing.T, s subject, ops []history.Op, legal bool) {
		if s.model.decider == nil {
			return
		}
		d, applies := s.model.decider.Decide(ops)
		if !applies {
			return
		}
		require.Equal(t, legal, d.Legal, d.Why)
		if legal {
			require.Empty(t, s.model.replay(ops, s.model.decider.Order(ops)))
		}
	})
}

func TestMixedVerdictsAndTheirEvidenceAreRight(t *testing.T) {
	forMixedHistories(t, func(t *testing.T, s subject, ops []history.Op, legal bool) {
		want := checker.Invalid
		if legal {
			want = checker.Valid
		}
		require.Empty(t, s.fault(ops, true, want))
		h := history.History{Ops: ops}
		c := s.certify(t, s.model, h)
		require.NotEqual(t, certificate.Unknown, c.Keys[0].Status)
		require.NoError(t, s.model.verify(h, c))
	})
}

func TestMixedLegalHistoryHasNoCertificateOfViolation(t *testing.T) {
	forMixedHistories(t, func(t *testing.T, s subject, ops []history.Op, legal bool) {
		if !legal {
			return
		}
		restrictions := [][]string{nil}
		if s.model.id == "store" {
			one, two := history.ElementOf("x", "1"), history.ElementOf("x", "2")
			restrictions = append(restrictions, []string{"x"}, []string{one}, []string{one, two, "y"})
		}
		var ids []int
		for _, op := range ops {
			ids = append(ids, op.ID)
		}
		h := history.History{Ops: ops}
		c := accusation(s.model.id, h, certificate.Violation{Cut: history.Never - 1})
		v := c.Keys[0].Violation
		for _, v.Parts = range restrictions {
			for _, v.Core = range subsets(ids) {
				require.Error(t, s.model.verify(h, c), "%+v", v)
			}
		}
	})
}
