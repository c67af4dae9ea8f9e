package harness

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/checker/linearizable"
	"senkei/checker/models"
	"senkei/history"
	"senkei/history/formats"
	"senkei/internal/check/pipeline"
	"senkei/internal/dev/testlevel"
	"senkei/nemesis"
	"senkei/workloads"
)

func TestStreamedFileGetsSameVerdict(t *testing.T) {
	m := models.Register{}
	property := linearizable.Of(m)
	admit := func(op *history.Op) error { return m.Admit(op.In) }
	for name, stale := range map[string]bool{"valid": false, "stale read": true} {
		var text strings.Builder
		for i := range 500 {
			for _, kind := range []string{"invoke", "ok"} {
				fmt.Fprintf(&text, `{"process":1,"type":%q,"f":"write","key":"k%d","value":%d}`+"\n", kind, i%3, i)
			}
			value := i
			if stale && i == 400 {
				value = 1
			}
			fmt.Fprintf(&text, `{"process":2,"type":"invoke","f":"read","key":"k%d"}`+"\n"+`{"process":2,"type":"ok","f":"read","key":"k%d","value":%d}`+"\n", i%3, i%3, value)
		}
		path := filepath.Join(t.TempDir(), "history.jsonl")
		require.NoError(t, os.WriteFile(path, []byte(text.String()), 0o600))
		require.False(t, IsLong(path))
		h, err := formats.All().ReadFile(path, formats.Options{})
		require.NoError(t, err)
		want := JudgeHistory(t.Context(), h, property, checker.Limits{})
		FindLines(t.Context(), path, formats.Options{}, want.Checks)
		got, notes, err := JudgeLong(t.Context(), path, formats.Options{}, property, admit, checker.Limits{}, nil)
		require.NoError(t, err)
		require.Empty(t, notes)
		require.Equal(t, want, got, name)
		require.Equal(t, stale, got.ExitCode == 1)
	}
	lost := filepath.Join(t.TempDir(), "lost.jsonl")
	require.NoError(t, os.WriteFile(lost, []byte(`{"process":1,"type":"invoke","f":"write","value":1}`), 0o600))
	r, _, err := JudgeLong(t.Context(), lost, formats.Options{}, property, admit, checker.Limits{}, nil)
	require.NoError(t, err)
	require.Equal(t, checker.Unknown, r.Checks.Status, "no operation succeeded, so nothing is proved")
	path := filepath.Join(t.TempDir(), "named.jsonl")
	require.NoError(t, os.WriteFile(path, []byte(`{"process":"a","type":"invoke","f":"read"}`), 0o600))
	_, _, err = JudgeLong(t.Context(), path, formats.Options{}, property, admit, checker.Limits{}, nil)
	require.ErrorIs(t, err, ErrNotLong)
	_, _, err = JudgeLong(t.Context(), path, formats.Options{}, property, func(*history.Op) error { return os.ErrInvalid }, checker.Limits{}, nil)
	require.ErrorIs(t, err, ErrNotLong)
}

// padHistory appends blank lines to the history until it is too long to be held in memory.
func padHistory(t *testing.T, dir Dir) {
	f, err := os.OpenFile(dir.History(), os.O_WRONLY|os.O_APPEND, 0)
	require.NoError(t, err)
	_, err = f.Write(bytes.Repeat([]byte("\n"), pipeline.StreamAbove+1))
	require.NoError(t, errors.Join(err, f.Close()))
	require.True(t, IsLong(dir.History()))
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
