package main

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/record/rundir"
	"senkei/internal/campaign"
	"senkei/internal/campaign/matrix"
)

// unpackFirstRelease unpacks the files stored by the first release, commit 0ade458, and changes
// into their directory.
func unpackFirstRelease(t *testing.T) { unpackRelease(t, "../../internal/dev/released/stored.tar.gz") }

// unpackRelease unpacks an archive of stored files into a temporary directory, and changes into it.
func unpackRelease(t *testing.T, archive string) {
	file, err := os.Open(archive)
	require.NoError(t, err)
	defer file.Close()
	unpacked, err := gzip.NewReader(file)
	require.NoError(t, err)
	dir := t.TempDir()
	for files := tar.NewReader(unpacked); ; {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		require.NoError(t, err)
		path := filepath.Join(dir, filepath.FromSlash(h.Name))
		if h.Typeflag == tar.TypeDir {
			require.NoError(t, os.MkdirAll(path, 0o755))
			continue
		}
		if h.Typeflag == tar.TypeSymlink {
			require.NoError(t, os.Symlink(h.Linkname, path))
			continue
		}
		text, err := io.ReadAll(files)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(path, text, 0o644))
	}
	t.Chdir(dir)
}

// TestFilesOfTheFirstReleaseStillOpen reads each kind of file that commit 0ade458 wrote, and gets the same verdict.
func TestFilesOfTheFirstReleaseStillOpen(t *testing.T) {
	unpackFirstRelease(t)
	s := newTranscript(t)
	for _, c := range []struct {
		code int
		args []string
	}{
		{0, []string{"view", "runs/valid"}},
		{0, []string{"check", "runs/valid"}},
		{0, []string{"view", "runs/invalid"}},
		{1, []string{"check", "runs/invalid"}},
		{1, []string{"check", "simulated/shrunk"}},
		{0, []string{"verify", "runs/valid", "histories/run.cert"}},
		{0, []string{"verify", "histories/stale.jsonl", "histories/stale.cert"}},
		{0, []string{"verify", "histories/queue.jsonl", "histories/queue.cert"}},
		{0, []string{"verify", "histories/store.jsonl", "histories/store.cert"}},
		{0, []string{"verify", "--initial", "5", "histories/initial.jsonl", "histories/initial.cert"}},
		{1, []string{"campaign", "show", "campaign/out/result.json"}},
		{1, []string{"campaign", "merge", "campaign/out/shards", "-o", "merged.json"}},
	} {
		s.senkei(c.code, c.args...)
	}
	// The output of these commands depends on the current node.
	for _, args := range [][]string{
		{"replay", "plans/sequence-stale.json", "--results", "again"},
		{"sim", "--seeds", "1-4", "--jobs", "1", "--corpus", "plans", "--results", "again"},
		{
			"matrix", "matrix.yaml", "--results", "matrix", "--argument=--clients=3", "--argument=--rate=40",
			"--argument=--nodes=3",
		},
	} {
		code, stdout, stderr := senkei(args...)
		require.Zero(t, code, "%v: %s%s", args, stdout, stderr)
	}
}

// The first release treated every drain as atomic.
func TestFirstReleaseDrainCertificateVerifies(t *testing.T) {
	newTranscript(t).senkei(0, "verify", "../../internal/dev/released/drains/queue.jsonl", "../../internal/dev/released/drains/queue.cert")
}

func TestFirstReleaseCampaignAndMatrixAreRead(t *testing.T) {
	c, err := rundir.ReadFile("../../internal/dev/released/campaign.yaml", campaign.Read)
	require.NoError(t, err)
	require.Len(t, c.Shards(), 10)
	m, err := rundir.ReadFile("../../internal/dev/released/matrix.yaml", matrix.Read)
	require.NoError(t, err)
	require.NoError(t, m.Validate())
	require.Len(t, m.Cells(), 12)
}

func lines(t *testing.T, path string) []string {
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return strings.Split(strings.TrimSpace(string(text)), "\n")
}
