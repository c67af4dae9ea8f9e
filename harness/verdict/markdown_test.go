package verdict

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/history"
	"senkei/internal/dev/golden"
)

func TestMarkdownOfHistoryFileNamesNoRun(t *testing.T) {
	stale := history.Op{In: history.Input{F: history.Read, Key: "x"}, Outcome: history.OK, Complete: 1}
	r := record.Result{Checks: checker.Verdict{Status: checker.Invalid, Reason: "It is stale.", Evidence: &checker.Core{Key: "x", Sentences: []string{"It is stale."}, Culprit: stale, Ops: []history.Op{stale}}}}
	text, err := Markdown(r, "")
	require.NoError(t, err)
	golden.Says(t, text)
}

func TestMarkdownCountsAValidRun(t *testing.T) {
	r := record.Result{Checks: checker.Verdict{Status: checker.Valid}, Faults: map[string]int{"pause": 1, "kill": 2}}
	r.Counts.OK, r.Counts.Failed, r.Counts.Unknown = 90, 7, 3
	text, err := Markdown(r, "")
	require.NoError(t, err)
	require.Contains(t, text, "100 operations: 90 ok, 7 failed, 3 unknown. Faults: 2 kill, 1 pause.")
}

func TestMarkdownDoesNotCallAnOpenWriteUnknown(t *testing.T) {
	write := history.Op{In: history.Input{F: history.Write, Value: "1"}, Outcome: history.Unknown, Complete: history.Never}
	read := history.Op{ID: 1, Process: 1, In: history.Input{F: history.Read}, Outcome: history.OK, Invoke: 1, Complete: 2}
	core := &checker.Core{Sentences: []string{"It is stale."}, Culprit: read, Ops: []history.Op{write, read}}
	text, err := Markdown(record.Result{Checks: checker.Verdict{Status: checker.Invalid, Evidence: core}}, "")
	require.NoError(t, err)
	require.Contains(t, text, "not answered before the violation")
	require.NotContains(t, text, "unknown")
}
