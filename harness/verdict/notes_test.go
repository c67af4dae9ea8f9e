package verdict

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/record"
	"senkei/harness/record/recovery"
	"senkei/history"
)

// twoNodes is the test on whose run the notes are taken.
var twoNodes = record.Test{Nodes: []history.NodeID{"n1", "n2"}}

// storeNotes returns the test.json of a run that began with the warnings, and took the notes.
func storeNotes(t *testing.T, warnings []string, notes ...record.Note) record.Record {
	ended := record.Record{Test: twoNodes, Outcome: record.Outcome{Ended: time.Now(), Notes: warnings}}

	dir := record.Dir(t.TempDir())
	require.NoError(t, dir.WriteTest(ended.WithNotes(notes)))
	stored, err := dir.ReadTest()
	require.NoError(t, err)
	return stored
}

// warningsAfterCrash returns the warnings that go with the verdict that a node crashed.
func warningsAfterCrash(test record.Record) []string {
	r := record.Result{Checks: checker.Merge("run", checker.Verdict{Status: checker.Invalid, Kind: recovery.Crashed})}
	r.Notes = slices.Concat(test.ProblemNotes(r.Checks), test.Notes)
	r.SortNotes(test)
	return r.Warnings()
}

func TestRewordingANoteChangesNoVerdict(t *testing.T) {
	for kind, want := range map[record.NoteKind]struct {
		status   checker.Status
		warnings int
	}{
		record.ProblemNote:   {checker.Unknown, 1},
		record.SymptomNote:   {checker.Unknown, 0},
		record.EarlyStopNote: {checker.Unknown, 0},
		record.WarningNote:   {checker.Valid, 1},
		record.RemarkNote:    {checker.Valid, 0},
	} {
		for _, text := range []string{"something happened", "n1 exited on its own", record.EarlyStopText} {
			test := storeNotes(t, nil, twoNodes.NewNote(kind, text))
			health, err := harnessHealth(Recorded{Test: test})
			require.NoError(t, err)

			v := health.Check(t.Context(), history.History{}, checker.Limits{})
			require.Equal(t, want.status, v.Status, "%s: %s", kind, text)
			require.Len(t, warningsAfterCrash(test), want.warnings, "%s: %s", kind, text)
			require.Empty(t, summarizeExits(test))
		}
	}
}

func TestAnExitIsKnownByItsTypeOrByTheReleasedPhrase(t *testing.T) {
	for summary, exit := range map[string]error{
		"on n1: died:":              cluster.ExitError{Node: "n1", Text: "n1 died:\n  no space"},
		"on n2: the server is gone": cluster.ExitError{Node: "n2", Text: "the server is gone"},
		"on n1: exited on its own":  errors.New("n1 exited on its own"),
	} {
		test := storeNotes(t, nil, twoNodes.NewProblem(errors.Join(exit, exit, errors.New("a volume is left"))))
		require.Equal(t, summary, summarizeExits(test))
		require.Equal(t, []string{"a volume is left"}, warningsAfterCrash(test))
	}
}

func TestAProgramMayFillAndEditTheListsOfNotes(t *testing.T) {
	test := storeNotes(t, []string{"given"},
		twoNodes.NewNote(record.SymptomNote, "no leader"),
		twoNodes.NewProblem(cluster.ExitError{Node: "n1", Text: "n1 died"}),
	)
	require.Equal(t, []string{"given"}, warningsAfterCrash(test))

	test.Problems = append(test.Problems, "n2 exited on its own")
	test.Remarks, test.Symptoms = []string{"given"}, nil
	require.Equal(t, []string{"no leader"}, warningsAfterCrash(test))
	require.Equal(t, "on n1: died; also ended: n2", summarizeExits(test))

	test.Problems = nil
	require.Empty(t, summarizeExits(test))
}
