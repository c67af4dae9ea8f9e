package docker

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/base/dockerapi"
	"senkei/internal/base/testscope"
)

// imageFor provides a tiny image to a run that has started no node yet. end ends that run.
func (r *runs) imageFor(t *testing.T, content string) (id string, end func()) {
	path := filepath.Join(t.TempDir(), "program")
	require.NoError(t, os.WriteFile(path, []byte(content), 0o700))
	c := &Cluster{cli: r.cli, run: r.options().Run}
	labels := c.labels()
	end = func() {
		_, err := remove(context.Background(), r.cli, labels, func(map[string]string) bool { return true }, func(string) {})
		require.NoError(t, err)
	}
	t.Cleanup(end)
	id, err := c.ensureImage(t.Context(), agentRecipe(path), func(string) {})
	require.NoError(t, err)
	return id, end
}

func TestACachedImageThatARunIsAboutToUseIsNotRemoved(t *testing.T) {
	r := newRuns(t)
	testscope.Enter(t)
	var ids []string
	for i := range dockerapi.MaxOldImages + 1 {
		id, end := r.imageFor(t, fmt.Sprint(i))
		end()
		cached, _ := r.imageFor(t, fmt.Sprint(i))
		require.Equal(t, id, cached)
		ids = append(ids, id)
	}
	r.imageFor(t, "one too many")
	for _, id := range ids {
		require.Equal(t, id, ImageID(t.Context(), id))
	}
}
