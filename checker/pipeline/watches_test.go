package pipeline

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
)

// answered returns the two events of a successful operation.
func answered(f, key, asked, got string) string {
	key = `,"key":"` + key + `"`
	return event(0, "invoke", f, key, asked) + event(0, "ok", f, key, got)
}

func TestFilesWithWatchesAndDeletesAreJudged(t *testing.T) {
	updates := answered("write", "k1", "1", `1,"revision":2`) + answered("delete", "k1", "null", `null,"revision":3`) +
		answered("write", "k2", "2", `2,"revision":4`) + answered("read", "k2", "null", "2")
	follow := func(events string) string { return answered("follow", "k", "[1,2]", `[1,2],"result":`+events) }
	complete := follow(`[[3,"k1",null],[4,"k2",2]]`)

	batch := answered("batch", "k", `[["ka",3],["kb",3]]`, `[["ka",3],["kb",3]],"revision":5`)
	rangeRead := func(found string) string { return answered("range", "k", `["k",5]`, `["k",5],"result":`+found) }

	path := filepath.Join(t.TempDir(), "history.jsonl")
	for rest, want := range map[string]checker.Status{
		complete:               checker.Valid,
		follow(`[[4,"k2",2]]`): checker.Invalid,
		follow(`[]`):           checker.Unknown,
		complete + answered("read", "k1", "null", "1"): checker.Invalid,

		complete + follow(`[[4]]`): checker.Invalid,
		complete + batch + rangeRead(`[[4,"k2",2],[5,"ka",3],[5,"kb",3]]`): checker.Valid,
		complete + batch + rangeRead(`"compacted"`):                        checker.Valid,
		complete + batch + rangeRead(`[[4,"k2",2],[5,"ka",3]]`):            checker.Invalid,
		complete + batch + answered("read", "ka", "null", "3"):             checker.Unknown,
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

// checkWatched checks a file in which the given events follow a write of k1, and its delivery by a watch.
func checkWatched(t *testing.T, events string) (checker.Verdict, error) {
	start := answered("write", "k1", "1", `1,"revision":2`) + answered("follow", "k", "[1,1]", `[1,1],"result":[[2,"k1",1]]`)
	path := filepath.Join(t.TempDir(), "history.jsonl")
	require.NoError(t, os.WriteFile(path, []byte(start+events), 0o600))

	r, err := Check(t.Context(), path, Request{Watched: true})
	if err != nil {
		return checker.Verdict{}, err
	}
	require.NoError(t, r.Close())
	return r.Verdict, nil
}

func TestAReadThatMissesABatchIsNotValid(t *testing.T) {
	const updates = `[["k1",2],["k2",2]]`
	v, err := checkWatched(t, answered("batch", "k", updates, updates+`,"revision":3`)+answered("read", "k1", "null", "1"))
	require.NoError(t, err)
	require.Equal(t, checker.Invalid, v.Status)
}

func TestAMalformedBatchIsNotHeldAgainstTheStore(t *testing.T) {
	const updates = `[["k1",2],["k1",3]]`
	_, err := checkWatched(t, answered("batch", "k", updates, updates+`,"revision":3`)+answered("read", "k1", "null", "3"))
	require.ErrorContains(t, err, "with each key once")
}
