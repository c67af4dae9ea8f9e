package harness

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/cluster"
	"senkei/harness/verdict/recovery"
	"senkei/history"
	"senkei/nemesis"
)

func TestANoteAppearsOnce(t *testing.T) {
	r := Result{
		Checks: checker.Verdict{Status: checker.Invalid, Reason: "It stopped. The nodes did not agree."},
		Notes:  []string{"n1 is slow", "the nodes did not agree", "n1 is slow", "n2 is slow"},
	}
	r.sortNotes(Test{})
	require.Equal(t, []string{"n1 is slow", "n2 is slow"}, r.Warnings())
}

func TestSymptomsAreWarningsUnlessTheVerdictExplainsThem(t *testing.T) {
	const stopped, exit, other = "n1 was stopped by 4s", "n1 server exited on its own", "the run was interrupted"
	test := Test{Nodes: []history.NodeID{"n1"}, Symptoms: []string{stopped}}
	warnings := func(kind checker.Kind) []string {
		r := Result{Notes: []string{stopped, exit, other}}
		r.Checks = checker.Merge("run", checker.Verdict{Status: checker.Invalid, Kind: kind})
		r.sortNotes(test)
		require.Len(t, r.Notes, 3)
		return r.Warnings()
	}
	require.Equal(t, []string{other}, warnings(recovery.Crashed))
	require.Equal(t, []string{stopped, exit, other}, warnings(checker.LostForGood))
}

func TestAStoreThatNeverRecoversGetsNoWarningsAboutThat(t *testing.T) {
	f := newFake()
	f.dies = true
	r, _ := simulate(t, t.Context(), f, nemesis.Schedule{killLeader(3*time.Second, 2*time.Second)})
	require.Equal(t, "invalid", r.Verdict)
	require.Empty(t, r.Warnings())
}

// storeNotes returns the test.json of a run that took the notes.
func storeNotes(t *testing.T, planned Test, takeNotes func(*run)) Test {
	planned.Nodes, planned.Ended = []history.NodeID{"n1", "n2"}, time.Now()
	r := &run{test: planned, outcome: newOutcome(planned)}
	takeNotes(r)

	dir := Dir(t.TempDir())
	require.NoError(t, dir.WriteTest(planned.withOutcome(r.outcome)))
	stored, err := dir.ReadTest()
	require.NoError(t, err)
	return stored
}

// warningsAfterCrash returns the warnings that go with the verdict that a node crashed.
func warningsAfterCrash(test Test) []string {
	r := Result{Checks: checker.Merge("run", checker.Verdict{Status: checker.Invalid, Kind: recovery.Crashed})}
	r.Notes = slices.Concat(test.problemNotes(r.Checks), test.Notes)
	r.sortNotes(test)
	return r.Warnings()
}

func TestRewordingANoteChangesNoVerdict(t *testing.T) {
	for kind, want := range map[noteKind]struct {
		status   checker.Status
		warnings int
	}{
		problemNote:   {checker.Unknown, 1},
		symptomNote:   {checker.Unknown, 0},
		earlyStopNote: {checker.Unknown, 0},
		warningNote:   {checker.Valid, 1},
		remarkNote:    {checker.Valid, 0},
	} {
		for _, text := range []string{"something happened", "n1 exited on its own", earlyStopText} {
			test := storeNotes(t, Test{}, func(r *run) { r.note(kind, text) })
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
		test := storeNotes(t, Test{}, func(r *run) { r.noteError(errors.Join(exit, exit, errors.New("a volume is left"))) })
		require.Equal(t, summary, summarizeExits(test))
		require.Equal(t, []string{"a volume is left"}, warningsAfterCrash(test))
	}
}

func TestAProgramMayFillAndEditTheListsOfNotes(t *testing.T) {
	test := storeNotes(t, Test{Notes: []string{"given"}}, func(r *run) {
		r.note(symptomNote, "no leader")
		r.noteError(cluster.ExitError{Node: "n1", Text: "n1 died"})
	})
	require.Equal(t, []string{"given"}, warningsAfterCrash(test))

	test.Problems = append(test.Problems, "n2 exited on its own")
	test.Remarks, test.Symptoms = []string{"given"}, nil
	require.Equal(t, []string{"no leader"}, warningsAfterCrash(test))
	require.Equal(t, "on n1: died; also ended: n2", summarizeExits(test))

	test.Problems = nil
	require.Empty(t, summarizeExits(test))
}
