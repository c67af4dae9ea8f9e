package harness

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/harness/verdict/expect"
	"senkei/history"
	"senkei/nemesis"
	"senkei/workloads"
)

func TestRecordedCachesFiles(t *testing.T) {
	dir := Dir(t.TempDir())
	step := nemesis.Step{At: time.Second, For: time.Second, Fault: nemesis.Kill{Targets: nemesis.Targets{Names: []history.NodeID{"n1"}}}}
	require.NoError(t, dir.files().WriteSchedule(nemesis.Schedule{step}))
	require.NoError(t, os.WriteFile(dir.files().Observations(), nil, 0o600))
	kinds := nemesis.Kinds()
	r, alone := dir.recorded(Test{}, workloads.Register()), Recorded{Dir: dir}
	for range 2 {
		applied, err := r.applied(kinds)
		require.NoError(t, err)
		require.Len(t, applied, 1)
		_, err = r.observations()
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(dir.files().Schedule(), []byte("damaged"), 0o600))
		require.NoError(t, os.WriteFile(dir.files().Observations(), []byte("damaged\n{}\n"), 0o600))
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
	test := Test{Nodes: []history.NodeID{"n1"}, Started: began, Began: began, Ended: began.Add(time.Minute)}
	dir := Dir(t.TempDir())
	require.NoError(t, os.MkdirAll(dir.NodeLogs(), 0o755))
	require.NoError(t, os.WriteFile(dir.files().NodeLog("n1"), []byte("2026-12-24 10:00:09 started\n"), 0o600))
	core := &checker.Core{Culprit: history.Op{End: 10 * time.Second}}
	require.Equal(t, []string{"n1  2026-12-24 10:00:09 started"}, dir.logExcerpt(test, core))
	test.Began = time.Time{} // as in files written by older versions
	require.Empty(t, dir.logExcerpt(test, core))
}

func TestWaitingForASilentNodeIsNoStall(t *testing.T) {
	test := Test{Healed: Duration(10 * time.Second), OpTimeout: Duration(2 * time.Second)}
	longestGap := func(asked, took time.Duration, isSilent bool) (gap time.Duration) {
		polls := test.splitLongPolls([]expect.Observation{
			{Asked: asked, Told: asked + took, Silent: isSilent},
			{Asked: asked, Told: asked + took},
			{Asked: asked + took},
		})
		for i := 1; i < len(polls); i++ {
			require.GreaterOrEqual(t, polls[i].Asked, polls[i-1].Asked)
			gap = max(gap, polls[i].Asked-polls[i-1].Asked)
		}
		return gap
	}

	const late, early = 20 * time.Second, 5 * time.Second
	require.Equal(t, pollTimeout, longestGap(late, 2*time.Second, true))
	require.Equal(t, 7*time.Second+pollTimeout, longestGap(late, 9*time.Second, true), "it outlasted its timeout")
	require.Equal(t, 2*time.Second, longestGap(early, 2*time.Second, true), "its timeout was short")
	require.Equal(t, 2*time.Second, longestGap(late, 2*time.Second, false), "the machine may have been slow")
}

func TestAnOutageIsExplainedWithoutSenkeisOwnErrors(t *testing.T) {
	const symptom, own = "the final reads did not end", "cannot connect to the daemon"
	test := Test{Ended: time.Now(), Healed: Duration(2 * time.Second)}
	test = test.withNotes([]note{{Kind: symptomNote, Text: symptom}, {Kind: problemNote, Text: own}})

	property, err := servedAfterHealing(Recorded{Dir: Dir(t.TempDir()), Test: test, Workload: workloads.Register()})
	require.NoError(t, err)
	require.Equal(t, []string{symptom}, property.(checker.Scanned).Scanner.(expect.Served).Notes)
}
