package pipeline

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
)

func TestFilesWithWatchesAndDeletesAreJudged(t *testing.T) {
	pair := func(f, key, asked, got string) string {
		key = `,"key":"` + key + `"`
		return event(0, "invoke", f, key, asked) + event(0, "ok", f, key, got)
	}
	updates := pair("write", "k1", "1", `1,"revision":2`) + pair("delete", "k1", "null", `null,"revision":3`) +
		pair("write", "k2", "2", `2,"revision":4`) + pair("read", "k2", "null", "2")
	follow := func(events string) string { return pair("follow", "k", "[1,2]", `[1,2],"result":`+events) }
	complete := follow(`[[3,"k1",null],[4,"k2",2]]`)

	path := filepath.Join(t.TempDir(), "history.jsonl")
	for rest, want := range map[string]checker.Status{
		complete:               checker.Valid,
		follow(`[[4,"k2",2]]`): checker.Invalid,
		follow(`[]`):           checker.Unknown,
		complete + pair("read", "k1", "null", "1"): checker.Invalid,
	} {
		require.NoError(t, os.WriteFile(path, []byte(updates+rest), 0o600))
		for _, read := range []ReadOptions{{}, {StreamAbove: 1}} {
			r, err := Check(t.Context(), path, Request{Read: read, Watched: true})
			require.NoError(t, err)
			require.NoError(t, r.Close())
			require.Equal(t, want, r.Verdict.Status, rest)
		}
	}

	_, err := Check(t.Context(), path, Request{})
	require.ErrorContains(t, err, "--workload lasting-watch")
	_, err = Check(t.Context(), path, Request{Watched: true, Initial: history.Initial{Every: "1"}})
	require.ErrorAs(t, err, new(UsageError))
}
