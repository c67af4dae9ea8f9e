package pipeline

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
)

func TestEventualModelsJudgeFiles(t *testing.T) {
	pair := func(f, key, asked, got string) string {
		return event(0, "invoke", f, key, asked) + event(0, "ok", f, key, got)
	}
	added := pair("add", "", "1", "1")
	sent := pair("append", `,"key":"k"`, "1", `1,"result":10`) + pair("append", `,"key":"k"`, "2", `2,"result":20`)
	poll := func(result string) string { return pair("poll", "", `{"k":0}`, `{"k":0},"result":`+result) }
	for model, c := range map[string]struct{ updates, stale, fresh string }{
		"eventual-set":     {added, pair("read", "", "null", "[]"), pair("read", "", "null", "[1]")},
		"eventual-counter": {added, pair("read", "", "null", "0"), pair("read", "", "null", "1")},
		"eventual-log":     {sent, poll("{}"), poll(`{"k":[[10,1],[20,2]]}`)},
	} {
		path := filepath.Join(t.TempDir(), "history.jsonl")
		status := func(text string, req Request) checker.Status {
			require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
			req.Model = model
			r, err := Check(t.Context(), path, req)
			require.NoError(t, err)
			require.NoError(t, r.Close())
			require.Equal(t, model, r.Model)
			return r.Verdict.Status
		}
		for _, read := range []ReadOptions{{}, {StreamAbove: 1}} {
			require.Equal(t, checker.Valid, status(c.updates+c.stale+c.fresh, Request{Read: read}), model)
			require.Equal(t, checker.Invalid, status(c.updates+c.stale, Request{Read: read}), model)
			require.Equal(t, checker.Unknown, status(c.updates+c.stale, Request{Read: read, Settle: time.Second}), model)
		}
		_, err := Check(t.Context(), path, Request{Model: model, Initial: history.Initial{Every: "1"}})
		require.ErrorAs(t, err, new(UsageError))

		require.NoError(t, os.WriteFile(path, []byte(pair("write", "", "1", "1")), 0o600))
		_, err = Check(t.Context(), path, Request{Model: model})
		require.ErrorAs(t, err, new(UsageError))
	}
}
