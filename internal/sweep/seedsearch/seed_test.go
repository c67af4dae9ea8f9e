package seedsearch

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared"
	"senkei/harness/systems/declared/description"
	"senkei/internal/run/systems"
)

func TestSeedsDeleteKeysOnlyWhereTheChecksCanDecide(t *testing.T) {
	for promised, want := range map[string][]string{"linearizable": {"delete", "lasting-watch"}, "sequential": nil, "causal": nil} {
		d, err := description.Read([]byte("like: etcd\npromise: {consistency: "+promised+"}"), "x.yaml", ".", nil)
		require.NoError(t, err)
		require.Equal(t, want, FurtherWorkloads(systems.FromDescription(d, declared.Options{})), promised)
	}
}
