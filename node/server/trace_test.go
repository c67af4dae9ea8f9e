package server

import (
	"encoding/json"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/raft"
	"senkei/node/replica"
)

func TestTraceHasOneLinePerChange(t *testing.T) {
	for says, c := range map[string]struct {
		change func(*replica.Status)
		want   string // how the line differs from the previous status; empty for no line
	}{
		"the role":   {func(s *replica.Status) { s.Role = raft.Leader }, `{"role":"leader"}`},
		"the term":   {func(s *replica.Status) { s.Term++ }, `{"term":3}`},
		"the leader": {func(s *replica.Status) { s.Leader = "n3" }, `{"leader":"n3"}`},
		"the commit": {func(s *replica.Status) { s.Commit++ }, `{"commit":8}`},
		"the members": {
			func(s *replica.Status) { s.ConfigurationIndex++ }, `{"configuration_index":5,"configuration":[{"id":"n1","voter":true}]}`,
		},
		"the log": {func(s *replica.Status) { s.LastIndex++; s.Applied++ }, ""},
	} {
		t.Run(says, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var out lines
				before := replica.Status{ID: "n1", Role: raft.Follower, Term: 2, Leader: "n2", Commit: 7, ConfigurationIndex: 4, Configuration: voters("n1")}
				now := before
				c.change(&now)
				newTrace(&out, nil).recordChange(before, now)
				if c.want == "" {
					require.Empty(t, out.String())
					return
				}
				want := map[string]any{
					"time": time.Now(), "node": "n1", "role": "follower", "term": 2, "leader": "n2", "commit": 7, "configuration_index": 4,
				}
				require.NoError(t, json.Unmarshal([]byte(c.want), &want))
				text, err := json.Marshal(want)
				require.NoError(t, err)
				require.JSONEq(t, string(text), out.String())
			})
		})
	}
}

func TestTraceWriteErrorIsLoggedOnce(t *testing.T) {
	var log lines
	r, closed := io.Pipe()
	require.NoError(t, r.Close())
	trace := newTrace(closed, log.logger())
	for range 2 {
		trace.recordChange(replica.Status{}, replica.Status{Term: 1})
	}
	require.Equal(t, 1, strings.Count(log.String(), "the trace ends here"))
}
