package tally

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"senkei/checker"
	"senkei/harness/report/junit"
)

func tallyOf(outcomes ...Outcome) *Tally {
	t := &Tally{}
	for _, o := range outcomes {
		t.Add("", o)
	}
	return t
}

func TestOnlyALackOfEvidenceStarvesARun(t *testing.T) {
	valid := checker.Verdict{Status: checker.Valid}
	thin := checker.Verdict{Kind: checker.InsufficientCoverage, Reason: "hardly served"}
	interrupted := checker.Verdict{Kind: checker.Interrupted}
	exited := checker.Verdict{Reason: "n1 exited"}
	require.Equal(t, Inconclusive, OutcomeOf(checker.Merge("run", valid, thin, interrupted)))
	require.Equal(t, Undecided, OutcomeOf(checker.Merge("run", thin, interrupted, exited)))
	require.Equal(t, Undecided, OutcomeOf(checker.Verdict{}))
	require.Equal(t, "n1 exited", Reason(checker.Merge("run", thin, exited)))
}

func TestAQuarterOfEachSeriesMayStarve(t *testing.T) {
	require.Zero(t, tallyOf(Inconclusive, Passed, Passed, Passed).ExitCode())
	require.Equal(t, 2, tallyOf(Inconclusive, Passed, Passed).ExitCode())

	diluted := tallyOf(slices.Repeat([]Outcome{Passed}, 100)...)
	diluted.Add("other", Inconclusive)
	require.Equal(t, "1 of 1 run of other tested too little", diluted.Verdict().Reason)
}

func TestNoRunErasesAnother(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		mostlyPassed := append(slices.Repeat([]Outcome{Passed}, 8), Inconclusive, Inconclusive, Undecided, Violated)
		outcomes := rapid.SliceOf(rapid.SampledFrom(mostlyPassed)).Draw(t, "outcomes")
		all := tallyOf(outcomes...)
		v := all.Verdict()
		require.Equal(t, v, tallyOf(rapid.Permutation(outcomes).Draw(t, "order")...).Verdict())
		require.Equal(t, slices.Contains(outcomes, Violated), v.Status == checker.Invalid)
		if slices.Contains(outcomes, Undecided) {
			require.NotEqual(t, checker.Valid, v.Status)
		}
		anyCaseFails := slices.ContainsFunc(outcomes, func(o Outcome) bool {
			var c junit.Case
			all.Grade(&c, "", o)
			return c.Status == junit.Failed || c.Status == junit.Errored
		})
		require.Equal(t, v.Status != checker.Valid, anyCaseFails)
	})
}

func TestOnlyAViolationOutranksAnError(t *testing.T) {
	full := errors.New("the disk is full")
	passed := tallyOf(Passed)
	require.ErrorIs(t, passed.Abort(full), full)
	require.Equal(t, 2, passed.ExitCode())

	violated := tallyOf(Violated)
	require.NoError(t, violated.Abort(full))
	require.Equal(t, 1, violated.ExitCode())
	require.Equal(t, []string{"Warning: The work ended early: the disk is full"}, violated.WarningLines())
}

func TestWarningsThatDifferInNumbersAreMerged(t *testing.T) {
	var all Tally
	all.Add("", Passed, "n3 was not compared.", "Stood still for 2.5 s.")
	all.Add("", Inconclusive, "Stood still for 1,000 s.", "Stood still for 3 s.")
	require.Equal(t, []string{"In 2 runs: Stood still for 1,000 s.", "In 1 run: n3 was not compared."}, all.WarningLines())
}

func TestWarningsAreMergedByTopicAndNotByWording(t *testing.T) {
	opening := strings.Repeat("the same words ", 10)
	var all Tally
	all.AddWarning(Warning{Topic: "start", Text: "n1 did not start."})
	all.AddWarning(Warning{Topic: "start", Text: "One node stayed down."})
	all.AddWarning(Warning{Text: opening + "on pauses"})
	all.AddWarning(Warning{Text: opening + "on kills"})
	require.Len(t, all.Warnings(), 3)
}
