//go:build unix

package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/harness"
	"senkei/internal/dev/testlevel"
	"senkei/internal/run/systems"
)

// runningStore is a linearizable store with two endpoints. A node refuses requests while the folder has an entry
// with its name.
type runningStore struct {
	folder string
	mu     sync.Mutex
	values map[string]string
}

func (s *runningStore) handler(node string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if _, err := os.Stat(filepath.Join(s.folder, node)); err == nil {
			time.Sleep(10 * time.Millisecond)
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		switch value, found := s.values[r.URL.Path]; {
		case r.Method == http.MethodPut && len(body) > 0:
			s.values[r.URL.Path] = string(body)
		case found:
			_, _ = io.WriteString(w, value)
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	}
}

// startRunningStore starts a store, and writes its description with further fields.
func startRunningStore(t *testing.T, fields string) *runningStore {
	testlevel.Slow(t, testlevel.Cluster)
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	s := &runningStore{folder: t.TempDir(), values: map[string]string{"/k1": `"other data"`}}
	a, b := httptest.NewServer(s.handler("a")), httptest.NewServer(s.handler("b"))
	t.Cleanup(a.Close)
	t.Cleanup(b.Close)
	require.NoError(t, os.WriteFile(s.path("live.yaml"), []byte(`system: live
promise: {consistency: linearizable}
endpoints: {a: "`+a.URL+`", b: "`+b.URL+`"}
clients: {answers: [{status: 503, is: fail}]}
objects:
  register:
    read: {http: "GET /{{.Key}}", answers: [{status: 200, is: ok, value: .}, {status: 404, is: absent}]}
    write: {http: "PUT /{{.Key}}", body: "{{.Value}}", answers: [{status: 200, is: ok}]}
`+fields), 0o644))
	return s
}

func (s *runningStore) path(name string) string { return filepath.Join(s.folder, name) }

// run tests the store, and returns the output with whitespace collapsed.
func (s *runningStore) run(args ...string) (code int, output string) {
	code, stdout, stderr := senkei(append([]string{
		"run", "--system", s.path("live.yaml"), "--results", s.path("store"), "--time", "1s", "--seed", "1",
	}, args...)...)
	return code, strings.Join(strings.Fields(stdout+stderr), " ")
}

func TestRunningClusterCanBeTestedTwice(t *testing.T) {
	s := startRunningStore(t, "faults: {pause: {inject: [mkdir, injected]}}")
	for range 2 {
		code, output := s.run()
		require.Zero(t, code, output)
		require.Contains(t, output, "no faults")
	}
	code, stdout, stderr := senkei("system", "check", s.path("live.yaml"))
	require.Zero(t, code, stdout+stderr)
	require.NoDirExists(t, s.path("injected"))
	require.Equal(t, `"other data"`, s.values["/k1"])

	for args, want := range map[string]string{
		"--nemesis=kill": "define the commands of a fault", "--runtime=local": "omit --runtime", "--nodes=3": "omit --nodes",
	} {
		code, output := s.run(args)
		require.Equal(t, cli.ExitUsage, code, args)
		require.Contains(t, output, want)
	}
}

func TestDefinedFaultsAreJudgedByTheirEffect(t *testing.T) {
	s := startRunningStore(t, `faults:
  refuse: {inject: [mkdir, "{{.ID}}"], heal: [rmdir, "{{.ID}}"], confirm: [test, -d, "{{.ID}}"], effect: silence}
  kill: {inject: ["true", "{{.ID}}"], heal: ["true"]}
  compact: {inject: [sleep, "0.1"]}
  boast: {inject: ["true", "{{.ID}}"], heal: ["true"], effect: silence}
`)
	code, output := s.run("--nemesis", "refuse,kill,compact", "--time", "3s")
	require.Zero(t, code, output)
	require.Regexp(t, "could not confirm that (kill and compact|compact and kill) had", output)
	require.NoDirExists(t, s.path("a"))

	require.NoError(t, os.WriteFile(s.path("faults.yaml"), []byte("- {at: 0s, for: 2s, fault: boast}"), 0o644))
	code, output = s.run("--schedule", s.path("faults.yaml"), "--time", "2s")
	require.Equal(t, cli.ExitUnknown, code, output)
	require.Contains(t, output, "did not hold")

	require.NoError(t, os.Remove(s.path("live.yaml")))
	run := s.path("store/latest")
	code, stdout, stderr := senkei("check", run)
	require.Equal(t, cli.ExitUnknown, code, stdout+stderr)
	require.Contains(t, stdout, `the fault "boast`)
	code, _, stderr = senkei("view", run)
	require.Zero(t, code, stderr)
	test, err := harness.Dir(run).ReadTest()
	require.NoError(t, err)
	require.Len(t, test.Defined, 1)
}

func TestSecretThatAFaultPrintsIsNotStored(t *testing.T) {
	t.Setenv("STORE_TOKEN", "open-sesame")
	s := startRunningStore(t, `vars: {token: "env:STORE_TOKEN"}
faults: {leak: {inject: [sh, -c, 'echo "denied: $STORE_TOKEN"; exit 3']}}
`)
	require.NoError(t, os.WriteFile(s.path("faults.yaml"), []byte("- {at: 0s, fault: leak}"), 0o644))
	_, output := s.run("--schedule", s.path("faults.yaml"))
	require.Contains(t, output, "denied: $STORE_TOKEN")
	require.NotContains(t, output, "sesame")
	files, err := filepath.Glob(s.path("store/latest/*.*"))
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		require.NotContains(t, string(text), "sesame", file)
	}
}

func TestOnlyNewForbiddenLinesFailARun(t *testing.T) {
	s := startRunningStore(t, `vars: {line: ""}
logs: {read: [cat, "{{.ID}}.log"], fail: [corrupt], allow: [on purpose]}
faults: {log: {inject: [sh, -c, 'echo "$0" >>b.log; sleep 0.1', "{{.Vars.line}}"]}}
`)
	code, output := s.run()
	require.Equal(t, cli.ExitFailed, code, output)
	require.Contains(t, output, "a.log: No such file")

	for _, name := range []string{"a.log", "b.log"} {
		require.NoError(t, os.WriteFile(s.path(name), []byte("corrupt\npanic: long ago\n"), 0o644))
	}
	for line, want := range map[string]int{"panic: corrupt on purpose": 0, "corrupt": cli.ExitInvalid} {
		code, output := s.run("--nemesis", "log", "--set", "line="+line)
		require.Equal(t, want, code, output)
		require.Equal(t, want != 0, strings.Contains(output, `b logged "corrupt" in line 1 of b.log`), output)
	}
}

func TestFailedAssertionFailsARun(t *testing.T) {
	s := startRunningStore(t, `logs: {antithesis: "{{.ID}}.jsonl"}
faults: {bounce: {inject: [cp, failure, a.jsonl], heal: [cp, empty, a.jsonl]}}
`)
	failure := `{"antithesis_assert": {"id": "x", "message": "terms grow", "assert_type": "always", "hit": true}}`
	require.NoError(t, os.WriteFile(s.path("failure"), []byte(failure+"\n"), 0o644))
	require.NoError(t, os.WriteFile(s.path("empty"), nil, 0o644))
	code, output := s.run("--nemesis", "bounce")
	require.Equal(t, cli.ExitInvalid, code, output)
	require.Contains(t, output, `On a, the assertion "terms grow" failed`)

	code, output = s.run()
	require.Zero(t, code, output)
}

func TestRunningExampleIsValid(t *testing.T) {
	sys, err := systems.Find("../../examples/systems/running/etcd.yaml")
	require.NoError(t, err)
	require.True(t, sys.IsRunning())
}

func TestAFailedHealIsShownWhileItIsRetried(t *testing.T) {
	s := startRunningStore(t, `faults: {x: {inject: ["true"], heal: [sh, -c, 'test -e tried || ! touch tried']}}
`)
	require.NoError(t, os.WriteFile(s.path("faults.yaml"), []byte("- {at: 0s, for: 100ms, fault: x}"), 0o644))
	_, output := s.run("--schedule", s.path("faults.yaml"))
	require.Regexp(t, "was not healed: .*exit status 1; trying again", output)
}
