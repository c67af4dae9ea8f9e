package verdict

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/record"
	"senkei/harness/record/polling"
	"senkei/harness/verdict/internal/liveness"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

func TestRecordedCachesFiles(t *testing.T) {
	dir := record.Dir(t.TempDir())
	step := nemesis.Step{At: time.Second, For: time.Second, Fault: nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{"n1"}}}}
	require.NoError(t, dir.Files().WriteSchedule(nemesis.Schedule{step}))
	require.NoError(t, os.WriteFile(dir.Files().Observations(), nil, 0o600))
	kinds := nemesis.Kinds()
	r, alone := newRecorded(dir, record.Record{}, workloads.Register()), Recorded{Dir: dir}
	for range 2 {
		applied, err := r.applied(kinds)
		require.NoError(t, err)
		require.Len(t, applied, 1)
		_, err = r.observations()
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(dir.Files().Schedule(), []byte("damaged"), 0o600))
		require.NoError(t, os.WriteFile(dir.Files().Observations(), []byte("damaged\n{}\n"), 0o600))
	}
	_, err := r.applied(slices.Clone(kinds))
	require.Error(t, err, "another table may know other faults")
	_, err = alone.applied(kinds)
	require.Error(t, err, "one that a caller made reads for itself")
	_, err = alone.observations()
	require.Error(t, err)
}

func TestRunWithoutStartTimeHasNoLogExcerpt(t *testing.T) {
	began := time.Date(2026, 12, 24, 10, 0, 0, 0, time.UTC)
	test := record.Record{
		Test:    record.Test{Nodes: []history.NodeID{"n1"}, Started: began},
		Outcome: record.Outcome{Began: began, Ended: began.Add(time.Minute)},
	}
	dir := record.Dir(t.TempDir())
	require.NoError(t, os.MkdirAll(dir.NodeLogs(), 0o755))
	require.NoError(t, os.WriteFile(dir.Files().NodeLog("n1"), []byte("2026-12-24 10:00:09 started\n"), 0o600))
	core := &checker.Core{Culprit: history.Op{End: 10 * time.Second}}
	require.Equal(t, []string{"n1  2026-12-24 10:00:09 started"}, logExcerpt(dir, test, core))
	test.Began = time.Time{} // as in files written by older versions
	require.Empty(t, logExcerpt(dir, test, core))
}

func TestWaitingForASilentNodeIsNoStall(t *testing.T) {
	test := record.Record{
		Test:    record.Test{OpTimeout: record.Duration(2 * time.Second)},
		Outcome: record.Outcome{Healed: record.Duration(10 * time.Second)},
	}
	longestGap := func(asked, took time.Duration, isSilent bool) (gap time.Duration) {
		polls := splitLongPolls(test, []polling.Observation{
			{SentAt: asked, ReceivedAt: asked + took, Unresponsive: isSilent},
			{SentAt: asked, ReceivedAt: asked + took},
			{SentAt: asked + took},
		})
		for i := 1; i < len(polls); i++ {
			require.GreaterOrEqual(t, polls[i].SentAt, polls[i-1].SentAt)
			gap = max(gap, polls[i].SentAt-polls[i-1].SentAt)
		}
		return gap
	}

	const late, early = 20 * time.Second, 5 * time.Second
	require.Equal(t, polling.Timeout, longestGap(late, 2*time.Second, true))
	require.Equal(t, 7*time.Second+polling.Timeout, longestGap(late, 9*time.Second, true), "it outlasted its timeout")
	require.Equal(t, 2*time.Second, longestGap(early, 2*time.Second, true), "its timeout was short")
	require.Equal(t, 2*time.Second, longestGap(late, 2*time.Second, false), "the machine may have been slow")
}

func TestAnOutageIsExplainedWithoutSenkeisOwnErrors(t *testing.T) {
	const symptom, own = "the final reads did not end", "cannot connect to the daemon"
	test := record.Record{Outcome: record.Outcome{Ended: time.Now(), Healed: record.Duration(2 * time.Second)}}
	test = test.WithNotes([]record.Note{{Kind: record.SymptomNote, Text: symptom}, {Kind: record.ProblemNote, Text: own}})

	property, err := servedAfterHealing(Recorded{Dir: record.Dir(t.TempDir()), Test: test, Workload: workloads.Register()})
	require.NoError(t, err)
	require.Equal(t, []string{symptom}, property.(checker.Scanned).Scanner.(liveness.Served).Notes)
}
