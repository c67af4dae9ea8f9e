package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness/cluster"
	"senkei/harness/cluster/live"
	"senkei/harness/systems/node"
	"senkei/internal/dev/testlevel"
	"senkei/nemesis"
)

// senkei runs one command line.
func senkei(args ...string) (code int, stdout, stderr string) {
	var out, err bytes.Buffer
	code = execute(context.Background(), args, &out, &err)
	return code, out.String(), err.String()
}

func TestBadArgumentsExit254(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("mine.yml", []byte("settings: {}\n"), 0o644))
	require.NoError(t, os.WriteFile("bad.yaml", []byte("- {at: 1s, for: 1s, fault: fire}\n"), 0o644))
	require.NoError(t,
		os.WriteFile("replace.yaml",
			[]byte("- {at: 1s, for: 1s, expect: {logs: equal}}\n- {at: 1s, for: 0s, fault: replace, "+
				"targets: minority}\n"), 0o644))
	require.NoError(t,
		os.WriteFile("votes.yaml", []byte("- {at: 1s, for: 1s, fault: partition, shape: halves, messages: [Vote]}\n"),
			0o644))
	s := newTranscript(t)
	for _, args := range [][]string{
		{"burn"},
		{"run", "extra"},
		{"run", "--nodes", "0"},
		{"run", "--nodes", "many"},
		{"run", "--clients", "0"},
		{"run", "--clients", "2", "--keys", "3"},
		{"run", "--time", "0s"},
		{"run", "--time", "200ms"},
		{"run", "--op-timeout", "-1s"},
		{"run", "--system", "oracle"},
		{"system", "check", "bad.yaml"},
		{"system", "check", "oracle"},
		{"run", "--runtime", "cloud"},
		{"run", "--workload", "ledger"},
		{"run", "--nemesis", "kill,fire"},
		{"run", "--runtime", "local", "--nemesis", "kill,replace"},
		{"run", "--nodes", "2", "--nemesis", "replace"},
		{"run", "--runtime", "local", "--schedule", "replace.yaml"},
		{"run", "--runtime", "docker", "--schedule", "votes.yaml"},
		{"run", "--node-arg", "snapshot-margin"},
		{"run", "--node-arg=--data=elsewhere"},
		{"run", "--runtime", "local", "--bug", "moth"},
		{"run", "--schedule", "missing.yaml"},
		{"run", "--schedule", "bad.yaml"},
		{"run", "--runtime", "sim", "--fail-fast"},
		{"run", "--memory", "0"},
		{"check", "mine.yml", "--memory", "9223372036854775807"},
		{"check", "mine.yml", "--check-time", "2000000h"},
		{"run", "--op-timeout", "2h"},
		{"run", "--ops-per-key", "-1"},
		{"explore", "--states", "-1"},
		{"run", "--check-time", "0s"},
		{"run", "--colour"},
		{"explore", "--depth", "0"},
		{"explore", "--nodes", "1"},
		{"explore", "--budget", "-1s"},
		{"explore", "--memory", "0"},
		{"sim", "--seeds", "9-3"},
		{"sim", "--seeds", "many"},
		{"sim", "--profile", "drizzle"},
		{"sim", "--jobs", "0"},
		{"sim", "--seeds", "1", "--bug", "moth"},
		{"replay"},
		{"replay", "nowhere.json"},
		{"replay", "mine.yml"},
		{"shrink", "1", "--budget", "0s"},
		{"shrink", "1", "--profile", "calm"},
		{"run", "--runtime", "sim", "--node-arg=--snapshot-margin=5"},
		{"check"},
		{"check", "nowhere"},
		{"check", "--model", "heap", "mine.yml"},
		{"check", "--format", "xml", "mine.yml"},
		{"check", "--model", "set", "--workload", "register", "mine.yml"},
		{"check", "--workload", "ledger", "mine.yml"},
		{"check", "--model", "set", "."},
		{"check", "mine.yml"},
		{"convert", "--to", "xml", "mine.yml"},
		{"convert", "nowhere"},
		{"convert", "-"}, // stdin is a device in tests
		{"view", "nowhere"},
		{"compose", "--nodes", "10"},
		{"compose", "--output", "mine.yml"},
	} {
		_, stderr := s.senkei(cli.ExitUsage, args...)
		require.NotEmpty(t, stderr)
	}
	require.NoDirExists(t, "store", "a refused run left something behind")
}

func TestUnsupportedDockerRunRecordsNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("DOCKER_HOST", "unix:///nowhere/docker.sock")
	newTranscript(t).senkei(cli.ExitUsage, "run", "--runtime", "docker")
	require.NoDirExists(t, "store")
}

const valid = `{"process":0,"type":"invoke","f":"write","key":"x","value":1}
{"process":0,"type":"ok","f":"write","key":"x","value":1}
{"process":1,"type":"invoke","f":"read","key":"x","value":null}
{"process":1,"type":"ok","f":"read","key":"x","value":1}
`

const stale = valid + `{"process":2,"type":"invoke","f":"read","key":"x","value":null}
{"process":2,"type":"ok","f":"read","key":"x","value":null}
`

func TestCheckExitCodeIsTheVerdict(t *testing.T) {
	t.Chdir(t.TempDir())
	s := newTranscript(t)
	for _, c := range []struct {
		name, text string
		code       int
	}{{"valid", valid, 0}, {"stale", stale, 1}, {"empty", "", 2}, {"damaged", valid + "{\"process\":3,\n", cli.ExitUsage}} {
		require.NoError(t, os.WriteFile(c.name+".jsonl", []byte(c.text), 0o644))
		s.senkei(c.code, "check", c.name+".jsonl")
	}
}

// The --model flag applies to other tools' histories too.
func TestCheckAppliesAModelToEveryFormat(t *testing.T) {
	const queue = `{:process 0, :type :invoke, :f :enqueue, :value [:q 1]}
{:process 0, :type :ok, :f :enqueue, :value [:q 1]}
{:process 1, :type :invoke, :f :dequeue, :value [:q nil]}
{:process 1, :type :ok, :f :dequeue, :value [:q 1]}
`
	const twice = `{:process 0, :type :invoke, :f :dequeue, :value [:q nil]}
{:process 0, :type :ok, :f :dequeue, :value [:q 1]}
`
	const set = `{"process":0,"type":"invoke","f":"add","value":1}
{"process":0,"type":"ok","f":"add"}
{"process":0,"type":"invoke","f":"read"}
{"process":0,"type":"ok","f":"read","value":[]}
`
	t.Chdir(t.TempDir())
	s := newTranscript(t)
	for _, c := range []struct {
		name, text, model string
		code              int
	}{
		{"queue", queue, "fifo-queue", 0},
		{"delivered twice", queue + twice, "unordered-queue", 1},
		{"delivered once", queue, "register", cli.ExitUsage},
		{"lost", set, "g-set", 1},
		{"mixed", set + `{"process":1,"type":"invoke","f":"acquire"}`, "set", cli.ExitUsage},
		{"keyed", `{:process 0, :type :invoke, :f :write, :value [1 2]}`, "register", cli.ExitUsage},
	} {
		require.NoError(t, os.WriteFile(c.name, []byte(c.text), 0o644))
		s.senkei(c.code, "check", "--model", c.model, c.name)
	}
	s.senkei(cli.ExitUnknown, "check", "--keyed", "--format", "edn", "keyed") // one write of unknown outcome proves nothing
}

func TestConvertRoundTrips(t *testing.T) {
	dir := t.TempDir()
	path, there := filepath.Join(dir, "h.jsonl"), filepath.Join(dir, "h.edn")
	require.NoError(t, os.WriteFile(path, []byte(stale), 0o644))
	code, edn, stderr := senkei("convert", "--to", "edn", path)
	require.Zero(t, code, stderr)
	require.Contains(t, edn, `{:index 0, :time 0, :process 0, :type :invoke, :f :write, :value ["x" 1]}`)
	require.NoError(t, os.WriteFile(there, []byte(edn), 0o644))
	code, before, stderr := senkei("convert", path)
	require.Zero(t, code, stderr)
	code, after, stderr := senkei("convert", there)
	require.Zero(t, code, stderr)
	require.Equal(t, before, after)
	newTranscript(t).senkei(cli.ExitUsage, "convert", "--to", "porcupine-kv", path)
}

func TestJSONIsOneDocument(t *testing.T) {
	path := filepath.Join(t.TempDir(), "h.jsonl")
	require.NoError(t, os.WriteFile(path, []byte(stale), 0o644))
	code, stdout, _ := senkei("check", "--json", path)
	require.Equal(t, 1, code)
	var result struct {
		Verdict  string `json:"verdict"`
		ExitCode int    `json:"exit_code"`
	}
	require.NoError(t, json.Unmarshal([]byte(stdout), &result))
	require.Equal(t, "invalid", result.Verdict)
	require.Equal(t, 1, result.ExitCode)
}

func TestListCommands(t *testing.T) {
	for command, says := range map[string]string{
		"workloads": "register", "models": "also multi-register, list-append",
		"systems": "node +docker, local, sim +Senkei's own", "bugs": "stale-leader-local-read", "version": "senkei ",
	} {
		code, stdout, _ := senkei(command)
		require.Zero(t, code)
		require.Regexp(t, says, stdout)
	}
}

func TestRunCanBeViewedAndRechecked(t *testing.T) {
	testlevel.Slow(t, testlevel.Cluster)
	store := t.TempDir()
	code, stdout, stderr := senkei("run", "--runtime", "local", "--nodes", "3", "--time", "2s", "--nemesis", "none",
		"--seed", "7", "--results", store)
	require.Zero(t, code, stdout+stderr)
	latest := filepath.Join(store, "latest")
	for _, file := range []string{
		"test.json", "history.jsonl", "schedule.yaml", "result.json", "report.html", "timeline.html", "nodes/n1.log",
	} {
		require.FileExists(t, filepath.Join(latest, file))
	}
	before, err := os.ReadFile(filepath.Join(latest, "result.json"))
	require.NoError(t, err)
	require.NoError(t, os.Remove(filepath.Join(latest, "result.json")))
	code, stdout, stderr = senkei("check", latest)
	require.Zero(t, code, stdout+stderr)
	after, err := os.ReadFile(filepath.Join(latest, "result.json"))
	require.NoError(t, err)
	require.JSONEq(t, string(before), string(after))
	for _, flag := range []string{"--ignore=shard", "--unpack-ratio=5"} {
		code, _, stderr = senkei("check", latest, flag)
		require.Equal(t, cli.ExitUsage, code, stderr)
		require.Contains(t, stderr, "which are for history files")
	}
	cert := filepath.Join(store, "run.cert")
	code, stdout, stderr = senkei("check", latest, "--certificate", cert)
	require.Zero(t, code, stdout+stderr)
	code, stdout, stderr = senkei("verify", latest, cert)
	require.Zero(t, code, stdout+stderr)
	code, _, stderr = senkei("view", latest)
	require.Zero(t, code, stderr)
}

func TestFaultsShowsRuntimeSupport(t *testing.T) {
	// A real daemon may be absent, or too busy to answer in time. This one shares our files, but not our processes, so
	// it offers no clock faults.
	daemon := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"CpuCfsQuota": true, "MemoryLimit": true, "Name": "volume", "Mountpoint": "."}`)
	}))
	defer daemon.Close()
	t.Setenv("DOCKER_HOST", "tcp://"+daemon.Listener.Addr().String())

	code, out, stderr := senkei("faults")
	require.Zero(t, code, stderr)
	for line := range strings.Lines(out) {
		require.Less(t, len(line), 62, "it fits 60 columns")
	}

	// Real nodes get disk and clock faults only from root, on Linux. So the transcript leaves those cells out.
	answer := map[bool]string{true: "yes", false: "no"}
	offers := live.Offers(node.System{}, true)
	disks, clocks := answer[offers[cluster.CanCutPower] == nil], answer[offers[cluster.CanSetClocks] == nil]
	for fault, cells := range map[string][]string{
		"power": {disks, disks}, "disk": {disks, disks}, "crash": {disks, disks}, "clock": {"no", clocks},
	} {
		const row = "\n%-9s %-6s %-5s "
		want := fmt.Sprintf(row, fault, cells[0], cells[1])
		require.Contains(t, out, want)
		out = strings.Replace(out, want, fmt.Sprintf(row, fault, "?", "?"), 1)
	}

	s := newTranscript(t)
	s.record("$ senkei faults\n" + out + stderr)
	s.senkei(0, "faults", "show", "replace", "kill")
	s.senkei(cli.ExitUsage, "faults", "show", "kil")
}

func TestFaultsSuggestsTheSceneThatWasMisspelt(t *testing.T) {
	code, _, stderr := senkei("faults", "show", "kill-all-twise")
	require.Equal(t, cli.ExitUsage, code)
	require.Contains(t, stderr, "kill-all-twice?")
}

func TestFaultsShowsScenesByEitherName(t *testing.T) {
	s := newTranscript(t)
	byName, _ := s.senkei(0, "faults", "show", "kill-all-twice")
	_, byID, _ := senkei("faults", "show", "relapse")
	require.Equal(t, byName, byID)
	code, _, stderr := senkei(append([]string{"faults", "show"}, sceneNames(nemesis.Kinds())...)...)
	require.Zero(t, code, stderr)
}
