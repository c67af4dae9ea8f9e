package server

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/node/kv"
	"senkei/node/raft"
	"senkei/node/replica"
	"senkei/node/storage/storagetest"
	"senkei/node/transport"
)

// requireMetrics requires that the metrics contain these whole lines, which are given without the
// common name prefix.
func requireMetrics(t *testing.T, s *Server, want ...string) {
	t.Helper()
	w := httptest.NewRecorder()
	s.metrics.handler().ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
	for _, line := range want {
		require.Contains(t, strings.Split(w.Body.String(), "\n"), "senkei_"+line)
	}
}

func TestEveryMetricHasItsOwnNumber(t *testing.T) {
	runVirtual(t, 2, func(t *testing.T, v *virtualCluster) {
		n2, _ := v.startBareTransport(transport.Config{ID: "n2", Peers: map[raft.ID]string{"n1": "n1"}})
		v.adjust = func(cfg *Config) { cfg.Storage = newVirtualDisk() }
		s := v.idle("n1")
		advanceTime(time.Second)
		n2.Send("n1", nil)
		s.peers.Send("n2", nil)
		s.peers.Send("n2", nil)
		members := voters("n1", "n2", "n3")
		members.Servers[2].Learner = true
		s.status.Store(&replica.Status{
			Role: raft.Leader, Term: 3, Commit: 10, Applied: 9, FirstIndex: 4, LastIndex: 11, Open: 5, Lease: true, Configuration: members,
			SnapshotsSent: 6, SnapshotsInstalled: 7, Peers: []raft.PeerStatus{{ID: "n2", Match: 8, InflightBytes: 12}},
		})
		s.inbox.dropped.Store(13)
		require.NoError(t, s.disk.writer.Persist([]replica.Persist{{Entries: storagetest.Entries(2, 1, 2)}, {Entries: storagetest.Entries(4, 1, 3)}}))
		requireMetrics(t, s,
			`role{role="leader"} 1`, `role{role="follower"} 0`, "term 3", "commit_index 10", "applied_index 9", "first_index 4", "last_index 11",
			"open_requests 5", "lease_held 1", `members{voter="true"} 2`, `members{voter="false"} 1`,
			"snapshots_sent_total 6", "snapshots_installed_total 7", `peer_match_index{peer="n2"} 8`, `peer_inflight_bytes{peer="n2"} 12`,
			`frames_sent_total{peer="n2"} 2`, `frames_received_total{peer="n2"} 1`, `frames_dropped_total{peer="n2"} 0`, "frames_overrun_total 13",
			"persist_batch_entries_sum 5", "persist_batch_entries_count 1", "persist_duration_seconds_sum 0.005",
		)
	})
}

func TestRequestsAreCountedByKindAndOutcome(t *testing.T) {
	runVirtual(t, 1, func(t *testing.T, v *virtualCluster) {
		s := v.startAll()[0]
		key := kv.Query{Key: "k"}
		for _, r := range []replica.Request{
			{Command: kv.Command{Op: kv.Put, Key: "k"}}, {Read: &replica.Read{Query: key}}, {Read: &replica.Read{Query: key, Consistency: replica.Stale}},
			{Watch: &kv.Watch{Query: key}}, {Change: &raft.Change{Kind: raft.RemoveServer, Server: raft.Server{ID: "n1"}}}, {Transfer: &replica.Transfer{}},
		} {
			s.Do(t.Context(), r)
		}
		requireMetrics(t, s.Server,
			`requests_total{code="ok",kind="put"} 1`, `requests_total{code="ok",kind="read"} 1`, `requests_total{code="ok",kind="stale-read"} 1`,
			`requests_total{code="compacted",kind="watch"} 1`, `requests_total{code="last_voter",kind="change"} 1`,
			`requests_total{code="no_transferee",kind="transfer"} 1`, `request_duration_seconds_sum{kind="put"} 0.005`,
		)
	})
}

func TestAChangeOfTheLeaderOrOfItsTermIsCountedOnce(t *testing.T) {
	runVirtual(t, 3, func(t *testing.T, v *virtualCluster) {
		s := v.start("n1", newVirtualDisk())
		for _, c := range []struct {
			m    raft.Message
			want string
		}{
			{raft.Message{Type: raft.Vote, From: "n2", Term: 2, Transfer: true}, "0"},
			{raft.Message{Type: raft.Append, From: "n2", Term: 2}, "1"},
			{raft.Message{Type: raft.Append, From: "n2", Term: 2}, "1"},
			{raft.Message{Type: raft.Append, From: "n2", Term: 3}, "2"},
			{raft.Message{Type: raft.Vote, From: "n3", Term: 4, Transfer: true}, "2"},
		} {
			c.m.Index, c.m.LogTerm = 1, 1
			s.receive(c.m)
			requireMetrics(t, s.Server, "leader_changes_total "+c.want)
		}
	})
}
