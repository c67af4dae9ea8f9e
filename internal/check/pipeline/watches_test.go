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

	batch := pair("batch", "k", `[["ka",3],["kb",3]]`, `[["ka",3],["kb",3]],"revision":5`)
	rangeRead := func(found string) string { return pair("range", "k", `["k",5]`, `["k",5],"result":`+found) }

	path := filepath.Join(t.TempDir(), "history.jsonl")
	for rest, want := range map[string]checker.Status{
		complete:               checker.Valid,
		follow(`[[4,"k2",2]]`): checker.Invalid,
		follow(`[]`):           checker.Unknown,
		complete + pair("read", "k1", "null", "1"): checker.Invalid,

		complete + follow(`[[4]]`): checker.Invalid,
		complete + batch + rangeRead(`[[4,"k2",2],[5,"ka",3],[5,"kb",3]]`): checker.Valid,
		complete + batch + rangeRead(`"compacted"`):                        checker.Valid,
		complete + batch + rangeRead(`[[4,"k2",2],[5,"ka",3]]`):            checker.Invalid,
		complete + batch + pair("read", "ka", "null", "3"):                 checker.Unknown,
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
