//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness/serve"
)

const leakyStore = "testdata/leakystore/leakystore.yaml"

// givenCredentials adds to those in the description of leakystore. Its password "1" must garble nothing.
var givenCredentials = []string{
	"--set=password=zq7-set", "--set", "login=zq7-set-header", "--set=dsn=db://me:zq7-url@host", "--set=pin_token=1",
}

// forgetGivenCredentials empties the variables in which Senkei keeps them, as a new process finds them.
func forgetGivenCredentials(t *testing.T) {
	for _, name := range []string{"PASSWORD", "LOGIN", "DSN", "PIN_TOKEN"} {
		t.Setenv("SENKEI_SET_"+name, "")
	}
}

func TestNoFileHoldsACredential(t *testing.T) {
	s := newSimulator(t)
	t.Setenv("LEAKY_TOKEN", "zq7-variable")
	forgetGivenCredentials(t)
	in := func(name string) string { return filepath.Join(s.store, name) }
	require.NoError(t, os.WriteFile(in("kill.yaml"), []byte("- {at: 1s, for: 100ms, targets: all, fault: kill}"), 0o644))

	fail := func(args ...string) string {
		t.Helper()
		output := s.run(cli.ExitInvalid, slices.Concat(args, givenCredentials)...)
		require.NotContains(t, output, "zq7")
		return s.latest()
	}
	run := []string{"run", leakyStore, "--set=mode=strings", "--schedule", in("kill.yaml"), "--time=2s", "--rate=50", "--seed=1"}
	local := fail(append(run, "--runtime=local", "--junit", in("local.xml"))...)
	simulated := fail(append(run, "--runtime=sim")...)
	fail("sim", leakyStore, "--seeds=1-2", "--time=3s", "--schedule", in("kill.yaml"), "--junit", in("sim.xml"))
	fail("hunt", leakyStore, "--runtime=sim", "--budget=20s", "--seed=1", "--junit", in("hunt.xml"))
	fail("replay", local, "--tries=1")
	s.run(0, "why", simulated, "--time=1h")
	s.run(cli.ExitInvalid, "replay", simulated, "--seeds=2", "--save", in("scenario.yaml"))

	// The other settings, and the evidence without credentials, stay as they are.
	for _, dir := range []string{local, simulated} {
		require.Contains(t, s.read(dir, "bug-report.md"), "mode=strings")
		require.Contains(t, s.read(dir, "bug-report.md"), "ADMIN_PASSWORD: $ADMIN_PASSWORD")
		require.Regexp(t, `1 node starts with .*"--mode=strings".*"PIN_TOKEN=\$PIN_TOKEN"`, s.read(dir, "nodes/n1.log"))
		require.Contains(t, s.read(dir, "history.jsonl"), `"node":"n1"`)
		require.Equal(t, "term 1\n", s.read(dir, "data/n1/journal"))
	}

	// A replay names the value that it lacks, and repeats the run once it has that.
	forgetGivenCredentials(t)
	require.Contains(t, s.run(cli.ExitUsage, "replay", simulated), "pass --set password=VALUE again")
	require.Contains(t, s.run(cli.ExitInvalid, append([]string{"replay", simulated}, givenCredentials...)...), "repeated exactly")

	requireNoCredential(t, os.DirFS(s.store))
	requireNoCredential(t, downloadArchive(t, s.store, local))
}

// downloadArchive returns the ZIP file that "senkei serve" offers for a run.
func downloadArchive(t *testing.T, store, run string) fs.FS {
	runs, err := serve.Open(store)
	require.NoError(t, err)
	defer runs.Close()

	path := filepath.Base(filepath.Dir(run)) + "/" + filepath.Base(run)
	response := httptest.NewRecorder()
	runs.Handler().ServeHTTP(response, httptest.NewRequest(http.MethodGet, "http://127.0.0.1/archive/"+path, nil))
	archive, err := zip.NewReader(bytes.NewReader(response.Body.Bytes()), int64(response.Body.Len()))
	require.NoError(t, err)
	require.NotEmpty(t, archive.File)
	return archive
}

// requireNoCredential searches all files, also unpacked.
func requireNoCredential(t *testing.T, files fs.FS) {
	var leaks []string
	require.NoError(t, fs.WalkDir(files, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		content, err := fs.ReadFile(files, path)
		if unpacker, notPacked := gzip.NewReader(bytes.NewReader(content)); notPacked == nil {
			content, err = io.ReadAll(unpacker)
		}
		if before, after, found := strings.Cut(string(content), "zq7-"); found {
			leaks = append(leaks, path+": "+before[max(0, len(before)-30):]+"zq7-"+after[:min(len(after), 30)])
		}
		return err
	}))
	require.Empty(t, leaks)
}
