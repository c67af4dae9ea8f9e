package declared

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/harness/systems/declared/internal/protocol"
	"senkei/harness/systems/declared/known"
	"senkei/history"
)

func TestOnlyAClearAnswerIsAReplicaState(t *testing.T) {
	const rules = `, answers: [{where: {ready: "true"}, is: ok}]`
	for _, row := range []struct {
		rules  string
		status int
		body   string
		ok     bool
	}{
		{"", 200, `{"i": "7", "h": 12}`, true},
		{"", 500, `{"i": 7, "h": 12}`, false},
		{"", 200, `{"h": 12}`, false},
		{"", 200, `{"i": -1, "h": 12}`, false},
		{"", 200, `{"i": 7}`, false},
		{"", 200, `{"i": 7, "h": null}`, false},
		{"", 200, `{"i": 7, "h": ""}`, false},
		{"", 200, `{"i": 7, "h": 11, "h": 12}`, false},
		{rules, 200, `{"i": 7, "h": 12, "ready": true}`, true},
		{rules, 200, `{"i": 7, "h": 12, "ready": false}`, false},
	} {
		d := read(t, declaredtest.FakeStoreDescription+"replicas: {http: GET /hash, index: i, hash: h"+row.rules+"}\n")
		view, err := cluster.SystemAs[cluster.ReplicaView](New(d, Options{}))
		require.NoError(t, err)
		state, err := view.ReplicaState(t.Context(), fixedServer(t, row.status, row.body, nil))
		require.Equal(t, row.ok, err == nil, "%+v: %v", row, err)
		if row.ok {
			require.Equal(t, cluster.ReplicaState{Index: 7, Hash: "12"}, state)
		}
	}
}

func TestEtcdIsComparedOnlyBeforeItsFirstCompaction(t *testing.T) {
	s := New(read(t, "like: etcd"), Options{}).(leaderSystem)
	for compacted, want := range map[string]error{"-1": nil, "5": ErrNotComparable} {
		a := protocol.Response{Code: "OK"}
		a.Doc, _ = protocol.ParseBody([]byte(`{"header": {"revision": "9"}, "hash": 1, "compact_revision": "` + compacted + `"}`))
		_, err := s.parseReplicaState(a, description.RequestData{})
		require.ErrorIs(t, err, want)
	}
	require.NotNil(t, known.Method(s.d.Replicas.GRPC.String()))
}

func TestNATSReplicasDifferIfOneLacksAMessage(t *testing.T) {
	s := New(read(t, "like: nats"), Options{}).(leaderSystem)
	stateOf := func(counts string) cluster.ReplicaState {
		a := protocol.Response{Status: 200}
		a.Doc, _ = protocol.ParseBody([]byte(`{"account_details": [{"stream_detail": [{"name": "KV_senkei", "state": {` + counts +
			`, "last_seq": 9, "last_ts": "2026-01-01T00:00:00Z"}}]}]}`))
		state, err := s.parseReplicaState(a, s.templateData(cluster.Node{}, history.Input{}))
		require.NoError(t, err)
		return state
	}
	whole := stateOf(`"messages": 3, "bytes": 90, "consumer_count": 0`)
	require.Equal(t, whole, stateOf(`"messages": 3, "bytes": 90, "consumer_count": 1`))
	require.NotEqual(t, whole, stateOf(`"messages": 2, "bytes": 90`))
	require.NotEqual(t, whole, stateOf(`"messages": 3, "bytes": 89`))
}
