package server

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
	"senkei/node/api"
	"senkei/node/replica"
)

func TestAWatchStreamsChangesAndGoesOnAtAnotherNode(t *testing.T) {
	c := startCluster(t, memories(3)...)
	ctx := t.Context()
	writer := c.leader().client(t, api.Options{Forward: true, Retries: 20})
	first, err := writer.Put(ctx, "a/1", "é\n")
	require.NoError(t, err)
	second, err := writer.Delete(ctx, "a/1")
	require.NoError(t, err)
	require.True(t, second.Found)
	after, got := first.Revision-1, []api.Event(nil)
	for _, n := range c.nodes {
		_, err := writer.Put(ctx, "b", "not watched")
		require.NoError(t, err)
		_, err = writer.Put(ctx, "a/2", string(n.id))
		require.NoError(t, err)
		for changes, err := range n.client(t, api.Options{}).Watch(ctx, api.Prefix("a/"), after) {
			require.NoError(t, err)
			got, after = append(got, changes.Events...), changes.Revision
			if len(got) > 0 && got[len(got)-1].Value == string(n.id) {
				break
			}
		}
	}
	require.Len(t, got, 5)
	require.Equal(t, api.Event{Key: "a/1", Value: "é\n", Revision: first.Revision}, got[0])
	require.True(t, got[1].Deleted)
	for i, n := range c.nodes {
		require.Equal(t, string(n.id), got[2+i].Value)
	}
}

func TestWatchOfCompactedRevisionIsRefused(t *testing.T) {
	testlevel.Slow(t, testlevel.Cluster)
	c := startCluster(t, memories(1)...)
	client := c.leader().client(t, api.Options{})
	for _, err := range client.Watch(t.Context(), api.Prefix(""), 0) {
		require.Equal(t, replica.Compacted, api.CodeOf(err), "a cluster begins with a snapshot")
	}
	page, err := client.Range(t.Context(), api.Prefix(""))
	require.NoError(t, err)
	require.NotZero(t, page.Revision)
	for changes, err := range client.Watch(t.Context(), api.Prefix(""), page.Revision) {
		require.NoError(t, err)
		require.GreaterOrEqual(t, changes.Revision, page.Revision)
		break
	}
}

func TestALockWhoseHolderIsSilentIsFreeAgain(t *testing.T) {
	c := startCluster(t, memories(1)...)
	client := c.leader().client(t, api.Options{})
	held, err := client.Acquire(t.Context(), "lock", "me", 100*time.Millisecond)
	require.NoError(t, err)
	require.True(t, held.Swapped)
	renewed, err := client.Renew(t.Context(), "lock", held.Revision)
	require.NoError(t, err)
	require.True(t, renewed.Found)
	require.Eventually(t, func() bool {
		again, err := client.Acquire(t.Context(), "lock", "other", time.Minute)
		return err == nil && again.Swapped && again.Revision > held.Revision
	}, waitMax, 10*time.Millisecond)
	renewed, err = client.Renew(t.Context(), "lock", held.Revision)
	require.NoError(t, err)
	require.False(t, renewed.Found)
}
