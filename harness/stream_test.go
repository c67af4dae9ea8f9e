package harness

import (
	"bytes"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/pipeline"
	"senkei/history/formats"
	"senkei/internal/dev/testlevel"
	"senkei/nemesis"
	"senkei/workloads"
)

// padHistory appends blank lines to the history until it is too long to be held in memory.
func padHistory(t *testing.T, dir Dir) {
	f, err := os.OpenFile(dir.History(), os.O_WRONLY|os.O_APPEND, 0)
	require.NoError(t, err)
	_, err = f.Write(bytes.Repeat([]byte("\n"), pipeline.StreamAbove+1))
	require.NoError(t, errors.Join(err, f.Close()))
	require.Greater(t, formats.Weight(dir.History()), int64(pipeline.StreamAbove))
}

func TestStreamedRunGetsSameReport(t *testing.T) {
	testlevel.Slow(t, testlevel.Campaign)
	for name, forgetsAt := range map[string]time.Duration{"valid": forever, "stale reads": 5 * time.Second} {
		k := &detachableFake{fake: newFake(), forgetsAt: forgetsAt}
		dir := drive(t, t.Context(), k, Test{Time: Duration(10 * time.Second), Nemesis: []string{"kill"}},
			Parts{Schedule: nemesis.Schedule{killLeader(time.Second, time.Second)}}, nil)
		judge := func(lim checker.Limits) (Result, string) {
			r, err := Judge(t.Context(), dir, workloads.Register(), RunProperties(), lim)
			require.NoError(t, err)
			page, err := os.ReadFile(dir.Report())
			require.NoError(t, err)
			require.FileExists(t, dir.Timeline())
			return r, string(page)
		}
		want, page := judge(checker.Limits{})
		require.Equal(t, name != "valid", want.ExitCode == 1, want.Reason)
		padHistory(t, dir)
		got, same := judge(checker.Limits{})
		require.Equal(t, want, got, name)
		require.Equal(t, page, same, name)
		proved, _ := judge(checker.Limits{Orders: true})
		require.Nil(t, got.History)
		require.Len(t, proved.History.Ops, got.Counts.Total(), "what a certificate is made of")
	}
}
