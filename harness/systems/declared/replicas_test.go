package declared

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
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
		d := read(t, fakeStoreDescription+"replicas: {http: GET /hash, index: i, hash: h"+row.rules+"}\n")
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
	for compacted, want := range map[string]error{"-1": nil, "5": errNotComparable} {
		a := response{code: "OK"}
		a.doc, _ = parseBody([]byte(`{"header": {"revision": "9"}, "hash": 1, "compact_revision": "` + compacted + `"}`))
		_, err := s.parseReplicaState(a, asking{})
		require.ErrorIs(t, err, want)
	}
	require.NotNil(t, knownMethod(s.d.Replicas.GRPC.text))
}

func TestNATSReplicasDifferIfOneLacksAMessage(t *testing.T) {
	s := New(read(t, "like: nats"), Options{}).(leaderSystem)
	stateOf := func(counts string) cluster.ReplicaState {
		a := response{status: 200}
		a.doc, _ = parseBody([]byte(`{"account_details": [{"stream_detail": [{"name": "KV_senkei", "state": {` + counts +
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

func TestAnEmptyReplicasSectionBorrowsNone(t *testing.T) {
	require.True(t, read(t, "like: etcd").hasReplicas())
	require.False(t, read(t, "like: etcd\nreplicas: {}").hasReplicas())
}

func TestReplicasNeedAnIndexAndAHash(t *testing.T) {
	for fields, want := range map[string]string{
		"http: GET /, hash: h": "replicas.index is missing", "http: GET /, index: i": "replicas.hash is missing",
		"index: i, hash: h": "exactly one of", "tcp: client, index: i, hash: h": "tells no state",
	} {
		_, err := Read([]byte(fakeStoreDescription+"replicas: {"+fields+"}\n"), "shelf.yaml", ".", nil)
		require.ErrorContains(t, err, want)
	}
}

func TestTrialTriesTheReplicas(t *testing.T) {
	for fields, want := range map[string]string{
		"index: changes, hash: values":                          "",
		"index: changes, hash: vaules":                          "the answer has no vaules",
		"index: changes, hash: me":                              "the replicas differ at one index",
		"index: changes, hash: version":                         "the hash at version is still 1",
		"index: version, hash: values":                          "the index at version is still 1",
		"index: changes, hash: me, answers: [" + declines + "]": "",
	} {
		section := `replicas: {http: "GET /hash?{{.Node}}", ` + fields + "}\ntimes:"
		wrong, told := runTrial(t, &fakeStore{}, "times:", section)
		if want == "" {
			require.Empty(t, wrong, told)
			require.Equal(t, strings.Contains(fields, declines), strings.Contains(told, "may compare nothing"), told)
			continue
		}
		require.Len(t, wrong, 1, told)
		require.Contains(t, wrong[0], want)
	}
}

const declines = `{where: {version: "2"}, is: ok}, {status: 200, is: info}`
