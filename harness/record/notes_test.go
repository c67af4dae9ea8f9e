package record

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record/recovery"
	"senkei/history"
)

func TestANoteAppearsOnce(t *testing.T) {
	r := Result{
		Checks: checker.Verdict{Status: checker.Invalid, Reason: "It stopped. The nodes did not agree."},
		Notes:  []string{"n1 is slow", "the nodes did not agree", "n1 is slow", "n2 is slow"},
	}
	r.SortNotes(Record{})
	require.Equal(t, []string{"n1 is slow", "n2 is slow"}, r.Warnings())
}

func TestSymptomsAreWarningsUnlessTheVerdictExplainsThem(t *testing.T) {
	const stopped, exit, other = "n1 was stopped by 4s", "n1 server exited on its own", "the run was interrupted"
	test := Record{
		Test:    Test{Nodes: []history.NodeID{"n1"}},
		Outcome: Outcome{Symptoms: []string{stopped}},
	}
	warnings := func(kind checker.Kind) []string {
		r := Result{Notes: []string{stopped, exit, other}}
		r.Checks = checker.Merge("run", checker.Verdict{Status: checker.Invalid, Kind: kind})
		r.SortNotes(test)
		require.Len(t, r.Notes, 3)
		return r.Warnings()
	}
	require.Equal(t, []string{other}, warnings(recovery.Crashed))
	require.Equal(t, []string{stopped, exit, other}, warnings(checker.LostForGood))
}
