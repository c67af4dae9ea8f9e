package description

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/internal/declaredtest"
)

func TestAnEmptyReplicasSectionBorrowsNone(t *testing.T) {
	require.True(t, read(t, "like: etcd").HasReplicas())
	require.False(t, read(t, "like: etcd\nreplicas: {}").HasReplicas())
}

func TestReplicasNeedAnIndexAndAHash(t *testing.T) {
	for fields, want := range map[string]string{
		"http: GET /, hash: h": "replicas.index is missing", "http: GET /, index: i": "replicas.hash is missing",
		"index: i, hash: h": "exactly one of", "tcp: client, index: i, hash: h": "tells no state",
	} {
		_, err := Read([]byte(declaredtest.FakeStoreDescription+"replicas: {"+fields+"}\n"), "shelf.yaml", ".", nil)
		require.ErrorContains(t, err, want)
	}
}
