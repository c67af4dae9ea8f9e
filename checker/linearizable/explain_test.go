package linearizable_test

import (
	"encoding/json"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/linearizable/secondopinion"
	"senkei/checker/violation"
	"senkei/history"
)

// forRandomViolations calls test on the illustrated violations among n small histories. Each operation has a process of
// its own, so that a sentence identifies it.
func forRandomViolations(t *testing.T, n uint64, test func(ops []history.Op, core *checker.Core, about string)) {
	for seed := range n {
		r := rand.New(rand.NewPCG(seed, 2))
		ops := randomOps(r, 2+r.IntN(5), seed%4 > 0, true)
		for i := range ops {
			op, other := &ops[i], ops[r.IntN(len(ops))]
			op.Process = history.Process(i)
			switch {
			case op.Outcome != history.OK || r.IntN(2) == 0:
			case op.In.F == history.CAS:
				op.Out = history.Output{Swapped: true}
			case op.In.F == history.Read:
				op.Out.Value = other.In.Value
			}
		}

		v := register.CheckKey(t.Context(), "", history.History{Ops: ops}, checker.Limits{})
		if core := checker.CoreOf(v.Evidence); core != nil {
			core.Picture = violation.Illustrate(core, nil, func(string) ([]history.Op, error) { return ops, nil })
			test(ops, core, v.Reason+dump(ops))
		}
	}
}

func TestAHeadlineNamesOnlyListedOperationsWithTheirFinalOutcomes(t *testing.T) {
	names := regexp.MustCompile(`rocess (\d+)`)
	bystanders := 0
	forRandomViolations(t, 10_000, func(ops []history.Op, core *checker.Core, about string) {
		listed := violation.Listed(core)
		for _, op := range listed {
			require.Equal(t, ops[op.ID], op, about)
		}
		for _, name := range names.FindAllStringSubmatch(core.Sentences[0], -1) {
			id, _ := strconv.Atoi(name[1])
			require.True(t, slices.Contains(listed, ops[id]), about)
		}
		require.False(t, oracle(listed), about)

		if listed[0].ID != core.Culprit.ID {
			bystanders++
			unanswered := slices.Clone(ops)
			unanswered[core.Culprit.ID].Outcome = history.Unknown
			require.False(t, oracle(unanswered), "the culprit was no bystander: %s", about)
		}
	})
	require.Greater(t, bystanders, 10)
}

func TestPorcupinesPageMarksEveryViolation(t *testing.T) {
	forRandomViolations(t, 1000, func(_ []history.Op, core *checker.Core, about string) {
		var page strings.Builder
		paint := secondopinion.PainterOf(register, core, violation.Listed(core))
		require.NoError(t, paint(t.Context(), history.History{Ops: secondopinion.Proof(core)}, checker.Limits{}, &page))

		var data struct {
			Partitions []struct {
				History               []any
				PartialLinearizations [][]any
			}
		}
		_, script, _ := strings.Cut(page.String(), "const data = ")
		require.NoError(t, json.NewDecoder(strings.NewReader(script)).Decode(&data))

		// Porcupine draws an error after an order that is neither empty nor complete.
		drawn := data.Partitions[0]
		require.NotEmpty(t, drawn.PartialLinearizations[0], about)
		require.Less(t, len(drawn.PartialLinearizations[0]), len(drawn.History), about)

		require.Equal(t, 1, strings.Count(script, `"IsCulprit":true`), about)
		for _, op := range violation.Listed(core) {
			require.True(t, strings.Contains(script, strconv.Quote(op.String())), "%s is missing: %s", op, about)
			require.True(t, strings.Contains(script, strconv.Quote(op.ClientName())), about)
		}
	})
}
