//go:build linux && (amd64 || arm64) && !portable

package main

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/serve"
)

const leakyStore = "testdata/leakystore/leakystore.yaml"

// givenCredentials adds to those in the description of leakystore. Its password "1" must garble nothing.
var givenCredentials = []string{
	"--set=password=zq7-set", "--set", "login=zq7-set-header", "--set=dsn=db://me:zq7-url@host", "--set=pin_token=1",
}

// forgetGivenCredentials empties the variables in which Senkei keeps them, as a new process finds them.
func forgetGivenCredentials(t *testing.T) {
	for _, name := range []string{"PASSWORD", "LOGIN", "DSN", "PIN_TOKEN", "TOKEN", "JOIN"} {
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
	s.run(0, "why", simulated, "--budget=1h")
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

// The reference store has no flag for a credential, so its nodes fail to start. Such runs are stored too.
func TestNoFileHoldsACredentialFromNodeFlags(t *testing.T) {
	s := newSimulator(t)
	forgetGivenCredentials(t)

	// The nodes log the address that they refuse.
	const join = "--node-arg=--join=http://me:zq7-url@127.0.0.1:1"
	for i, args := range [][]string{
		{"run", "--runtime=local", "--nodes=1", "--time=1s", "--node-arg=--password=zq7-flag"},
		{"run", "--runtime=local", "--nodes=1", "--time=1s", "--node-arg", "--token", "--node-arg", "zq7-word"},
		{"run", "--runtime=local", "--nodes=1", "--time=1s", join},
		{"sim", "node", "--seeds=1", "--time=1s", join},
		{"hunt", "--runtime=sim", "--budget=10s", "--seed=1", join},
	} {
		junit := filepath.Join(s.store, fmt.Sprint(i, ".xml"))
		_, stdout, stderr := senkei(append(args, "--node-arg=--client-token-file=/x/y", "--results", s.store, "--junit", junit)...)
		assert.NotContains(t, stdout+stderr, "zq7")
	}
	requireNoCredential(t, os.DirFS(s.store))

	require.Contains(t, s.read(s.latest(), "test.json"), "--node-arg=--join=env:SENKEI_SET_JOIN --node-arg=--client-token-file=/x/y")
	forgetGivenCredentials(t)
	require.Contains(t, s.run(cli.ExitUsage, "replay", s.latest()), "set the environment variable SENKEI_SET_JOIN")
}

func TestNoFileHoldsACredentialFromTheArgumentsOfAMatrixOrACampaign(t *testing.T) {
	store, err := filepath.Abs(leakyStore)
	require.NoError(t, err)
	s, file := newSimulator(t), filepath.Join(t.TempDir(), "runs.yaml")
	t.Setenv("LEAKY_TOKEN", "zq7-variable")
	forgetGivenCredentials(t)

	schedule := filepath.Join(t.TempDir(), "kill.yaml")
	require.NoError(t, os.WriteFile(schedule, []byte("- {at: 1s, for: 100ms, targets: all, fault: kill}"), 0o644))
	arguments := append([]string{"--set=mode=strings", "--rate=50", "--schedule=" + schedule}, givenCredentials...)
	runs := fmt.Sprintf(`{systems: [%q], runtimes: [local], time: 2s, arguments: ["%s"]}`, store, strings.Join(arguments, `", "`))

	for text, command := range map[string][]string{runs: {"matrix"}, "{name: runs, runs: " + runs + "}": {"campaign", "run"}} {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o644))
		results := filepath.Join(s.store, command[0])
		code, stdout, stderr := senkei(append(command, file, "--results", results, "--junit", results+".xml")...)
		require.Equal(t, cli.ExitInvalid, code, stdout+stderr)
		require.NotContains(t, stdout+stderr, "zq7")
	}

	requireNoCredential(t, os.DirFS(s.store))
	require.Contains(t, s.read(s.store, "campaign/campaign.yaml"), "--set=mode=strings")
}

// leakyMaelstromNode logs its arguments, and puts them in every second reply. The other replies repeat an ID.
const leakyMaelstromNode = `#!/bin/sh
echo "starts with $*" >&2
test "$2" = --password=zq7-flag || exit 1
while read -r line; do
	client=$(echo "$line" | sed 's/.*"src":"\([^"]*\)".*/\1/')
	request=$(echo "$line" | sed 's/.*"msg_id":\([0-9]*\).*/\1/')
	case "$line" in
	*'"init"'*) body='"type":"init_ok"' ;;
	*'"msg_id":'*[02468][,}]*) body='"type":"error","code":11,"text":"'"$*"'"' ;;
	*) body='"type":"generate_ok","id":42' ;;
	esac
	echo '{"src":"n0","dest":"'"$client"'","body":{'"$body"',"in_reply_to":'"$request"'}}'
done
`

func TestNoFileHoldsACredentialFromAMaelstromProgramsArguments(t *testing.T) {
	s := simulator{t, t.TempDir()}
	forgetGivenCredentials(t)
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("node", []byte(leakyMaelstromNode), 0o755))
	test := func(want int, args string) string {
		t.Helper()
		command := "maelstrom test -w unique-ids --bin node --node-count 1 --time-limit 1 --rate 20 --results " + s.store
		code, stdout, stderr := senkei(strings.Fields(command + " -- " + args)...)
		require.Equal(t, want, code, stdout+stderr)
		assert.NotContains(t, stdout+stderr, "zq7")
		return stdout + stderr
	}

	const stored = "--mode=fast --password=env:SENKEI_SET_PASSWORD --token env:SENKEI_SET_TOKEN --dsn=env:SENKEI_SET_DSN"
	output := test(cli.ExitInvalid, "--mode=fast --password=zq7-flag --token zq7-word --dsn=db://host?token=zq7-query")
	requireNoCredential(t, os.DirFS(s.store))
	require.Contains(t, output, " -- "+stored)
	require.Contains(t, s.read(s.latest(), "nodes/n0.log"), "starts with --mode=fast --password=$PASSWORD --token $TOKEN")
	require.Contains(t, s.read(s.latest(), "history.jsonl"), "--mode=fast --password=$PASSWORD")

	// The stored command repeats the run, or names the value that it lacks.
	test(cli.ExitInvalid, stored)
	requireNoCredential(t, os.DirFS(s.store))
	forgetGivenCredentials(t)
	require.Contains(t, test(cli.ExitUsage, stored), "set the environment variable SENKEI_SET_PASSWORD")
}

// leakyNode answers its first event, and then fails with its arguments in its log.
const leakyNode = `test "$2" = --password=zq7-flag || exit 1
read -r event; echo '[]'; read -r event || exit 0
echo "fails with $*" >&2; exit 1
`

func TestNoFileHoldsACredentialFromTheCommandOfASimulatedNode(t *testing.T) {
	s := simulator{t, t.TempDir()}
	forgetGivenCredentials(t)
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("node.sh", []byte(leakyNode), 0o644))

	const command = "sh node.sh 'two words' --password=zq7-flag"
	output := s.run(cli.ExitInvalid, "sim", "--node", command, "--nodes=1", "--profile=write", "--seeds=1",
		"--junit", filepath.Join(s.store, "sim.xml"))
	requireNoCredential(t, os.DirFS(s.store))
	require.Contains(t, s.read(s.latest(), "failure.json"), "fails with two words --password=$PASSWORD")
	failed := s.latest()
	output += s.run(cli.ExitInvalid, "replay", failed)

	forgetGivenCredentials(t)
	require.Contains(t, s.run(cli.ExitUsage, "replay", failed), "set the environment variable SENKEI_SET_PASSWORD")
	output += s.run(cli.ExitInvalid, "replay", failed, "--node", command)
	require.NotContains(t, output, "zq7")
	requireNoCredential(t, os.DirFS(s.store))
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
