package verdict

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/dev/golden"
)

func TestExitSummaryListsEachNodeOnce(t *testing.T) {
	test := record.Record{Test: record.Test{Nodes: []history.NodeID{"n1", "n2", "n3"}}}
	require.Empty(t, summarizeExits(test))
	full := " server exited on its own: exit status 1; its last line: the disk is full\n"
	test.Problems = []string{"not every node served", strings.Repeat("n1"+full, 40) + strings.Repeat("n3"+full, 40)}
	golden.Says(t, summarizeExits(test))
	test.Problems = append(test.Problems, "n2 stopped on its own with exit code 2; its last log line: no quorum")
	golden.Says(t, summarizeExits(test))
}

func TestManyLongProblemsAreSummedUpWithoutACut(t *testing.T) {
	test := record.Record{Outcome: record.Outcome{Ended: time.Now()}}
	for _, n := range []string{"n1", "n2", "n3", "n4", "n5"} {
		test.Problems = append(test.Problems, n+" did not start; its log:"+strings.Repeat("\n  | loading a part", 40))
	}
	health, err := harnessHealth(Recorded{Test: test})
	require.NoError(t, err)
	v := health.Check(t.Context(), history.History{}, checker.Limits{})
	require.Equal(t, []string{"n1 did not start; its log; n2 did not start; its log; n3 did not start; its log; and 2 more"},
		v.Because())
	require.Len(t, test.ProblemNotes(v), 5)
}

func TestEachExitIsASentence(t *testing.T) {
	test := record.Record{Outcome: record.Outcome{Problems: []string{"n1 exited on its own:\n  no space\nn2 exited on its own"}}}
	require.Equal(t, "n1 exited on its own: no space. n2 exited on its own", summarizeProblems(test))
}
