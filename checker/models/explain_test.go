package models_test

import (
	"context"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
)

// namedOps returns the operations whose processes the sentences mention. Each process has one
// operation.
func namedOps(sentences []string) map[int]bool {
	ids := map[int]bool{}
	for _, some := range regexp.MustCompile(`[Pp]rocess(?:es)? (\d+(?:(?:, | and )\d+)*)`).FindAllStringSubmatch(strings.Join(sentences, "\n"), -1) {
		for _, id := range regexp.MustCompile(`\d+`).FindAllString(some[1], -1) {
			n, _ := strconv.Atoi(id)
			ids[n] = true
		}
	}
	return ids
}

// contradict reports whether the results of some operations contradict each other regardless of the
// rest, which may or may not have taken effect and may have returned anything.
func (s subject) contradict(ops []history.Op, some map[int]bool) bool {
	return !s.reconciled(slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool { return op.Outcome == history.Failed }), some, s.start)
}

func (s subject) reconciled(ops []history.Op, some map[int]bool, now object) bool {
	told := func(op history.Op) bool { return some[op.ID] && op.Outcome == history.OK }
	if !slices.ContainsFunc(ops, told) {
		return true
	}
	for _, op := range ops {
		if slices.ContainsFunc(ops, func(other history.Op) bool { return told(other) && other.Complete < op.Invoke }) {
			continue
		}
		rest := slices.DeleteFunc(slices.Clone(ops), func(other history.Op) bool { return other.ID == op.ID || other.Complete < op.Invoke })
		for _, o := range now.after(op.In) {
			if (!told(op) || s.same(o.out, op.Out)) && s.reconciled(rest, some, o.next) {
				return true
			}
		}
	}
	return false
}

// manyOutcomeObjects lists the objects with so many possible results that trying them all takes ten
// times as long.
var manyOutcomeObjects = []string{
	"unique names", "lease", "versioned register", "versioned register without deletes", "watched register",
	"versioned register with many deletes",
}

// storylessObjects mix deletes, lists and scalars on a key, so most of their violations have no named anomaly.
var storylessObjects = []string{
	"store with one mixed key", "store with mixed keys", "store with deletes and appends", "store with deletes",
}

func TestExplanationFollowsFromNamedOps(t *testing.T) {
	for _, s := range subjects() {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			violations, plain, seeds := 0, 0, *histories
			if slices.Contains(manyOutcomeObjects, s.name) {
				seeds /= 10
			}
			for seed := range uint64(seeds) {
				r := rand.New(rand.NewPCG(seed, 21))
				var ops []history.Op
				if seed%2 == 0 {
					ops = s.random(r, 2+r.IntN(5), true)
				} else {
					ops = s.sequential(r, 2+r.IntN(5))
					if len(ops) == 0 {
						continue
					}
					s.change(r, ops)
				}
				v := s.model.pruned.CheckKey(context.Background(), "k1", history.History{Ops: ops}, checker.Limits{})
				if v.Status != checker.Invalid {
					continue
				}
				violations++
				core := checker.CoreOf(v.Evidence)
				if strings.HasPrefix(core.Sentences[0], "No order") || strings.HasPrefix(core.Sentences[0], "These results") {
					plain++
				}
				known := make([]history.Op, 0, len(ops))
				for _, op := range ops {
					if op, may := op.KnownAt(core.Culprit.Complete); may {
						known = append(known, op)
					}
				}
				if by := namedOps(core.Sentences); !s.contradict(known, by) && !s.contradict(ops, by) {
					t.Fatalf("seed %d: %s\ndoes not follow from these alone: %s", seed, strings.Join(core.Sentences, "\n"), dump(known))
				}
			}
			t.Logf("of %d violations %d have no story", violations, plain)
			require.Greater(t, violations, seeds/15, "too few violations to explain")
			if !slices.Contains(storylessObjects, s.name) {
				require.Less(t, plain, violations/2, "too few have a story")
			}
		})
	}
}
