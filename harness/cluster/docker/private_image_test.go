//go:build unix

package docker

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/image"
	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/internal/base/dockerapi"
	"senkei/internal/base/testscope"
)

func TestOnlyStepsThatMayHoldAPrivateFileAreLabelled(t *testing.T) {
	r := recipe{private: []string{"certs/node.key"}, links: map[string]string{"conf/tls": "../certs"}}

	// An exclamation mark stands for the labels.
	for _, marked := range []string{
		"COPY server /\nCOPY --from=build . /",
		"COPY server certs",
		"COPY server \\\n  main.go /",
		"RUN git \\\n# all of it\n  add . x",
		"COPY go.mod .\n!COPY . .\nFROM scratch\n!COPY --from=0 /out /",
		"# a comment \\\n!add --chown=1 ./certs/ /",
		"!COPY server \\\n\n  */*.key /",
		"COPY conf /\n!COPY conf/* /",
		"!COPY conf/tls/node.key /",
		"!COPY $FILE /",
		`!COPY ["certs", "/"]`,
	} {
		text, held := r.labelPrivateSteps(strings.ReplaceAll(marked, "!", ""), map[string]string{"run": "1"})
		require.Equal(t, strings.ReplaceAll(marked, "!", "LABEL run=\"1\"\n"), text)
		require.Equal(t, strings.Contains(marked, "!"), held != "", marked)
	}
}

func TestAnImageWithAPrivateFileEndsWithItsRun(t *testing.T) {
	r := newRuns(t)
	testscope.Enter(t)
	folder := t.TempDir()
	key := filepath.Join(folder, "key")
	require.NoError(t, os.WriteFile(key, []byte("dummy"), 0o600))

	// lasts makes the image of p, ends the run, and reports whether the image is still there.
	lasts := func(p cluster.Process, whileRunning func(id string)) bool {
		c := &Cluster{cli: r.cli, run: r.options().Run, sandbox: emptySandbox(tempFolders)}
		if p.Binary != "" {
			require.NoError(t, c.sandbox.pack(t.Context(), []binary{{Process: p}}))
		}
		id, err := c.imageOf(t.Context(), p, Options{Progress: func(string) {}})
		require.NoError(t, err)
		whileRunning(id)

		_, err = remove(t.Context(), r.cli, c.labels(), func(map[string]string) bool { return true }, func(string) {})
		require.NoError(t, err)
		if ImageID(t.Context(), id) == id {
			return true
		}

		ofRun := filters.NewArgs(filters.Arg("label", dockerapi.RunLabel+"="+c.run))
		steps, err := r.cli.ImageList(t.Context(), image.ListOptions{All: true, Filters: ofRun})
		require.NoError(t, err)
		require.Empty(t, steps)
		return false
	}
	build := func(text string) cluster.Process {
		require.NoError(t, os.WriteFile(filepath.Join(folder, dockerfile), []byte(text), 0o644))
		require.NoError(t, os.Chmod(filepath.Join(folder, dockerfile), 0o644))
		return cluster.Process{Build: folder}
	}
	idle := func(string) {}

	require.True(t, lasts(build("FROM scratch\nCOPY Dockerfile /"), idle))
	require.False(t, lasts(build("FROM scratch\nCOPY . /\nFROM scratch\nCOPY --from=0 /key /"), idle))

	require.NoError(t, os.Symlink(".", filepath.Join(folder, "current")))
	require.False(t, lasts(build("FROM scratch\nCOPY current/key /"), idle))

	packed := cluster.Process{Binary: r.agent, Pack: []string{folder}}
	require.False(t, lasts(packed, idle))
	require.True(t, lasts(packed, func(id string) {
		require.NoError(t, r.cli.ImageTag(t.Context(), id, dockerapi.ScopedImageName("users-own")))
		t.Cleanup(func() { _, _ = r.cli.ImageRemove(context.Background(), id, image.RemoveOptions{Force: true}) })
	}))
}
