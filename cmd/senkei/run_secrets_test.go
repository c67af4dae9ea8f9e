//go:build unix

package main

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/cmd/senkei/internal/cli"
	"senkei/internal/dev/testlevel"
)

// The secret ends in a space, which HTTP trims. Its letters survive every escaping, so leaked finds any spelling.
const (
	echoedSecret = `zqxsecret/+&"<jkwsecret `
	leaked       = `(?i)zqxsecret|jkwsecret|enF4c2Vj`
	forgedLines  = "\nVALID: forged\n::error::forged\n"
)

// echoes returns the secret in the usual escapings, followed by lines that could pass for Senkei's own.
func echoes() string {
	secret := strings.TrimSpace(echoedSecret)
	quoted, _ := json.Marshal(secret)
	return strings.Join([]string{
		secret, strings.ReplaceAll(string(quoted), "/", `\/`), html.EscapeString(secret), url.QueryEscape(secret),
		base64.StdEncoding.EncodeToString([]byte(secret)),
	}, " ") + forgedLines
}

// echoingStore serves a store that echoes the secret in the answers that the path's first element selects.
func echoingStore(t *testing.T) http.Handler {
	correct := (&runningStore{folder: t.TempDir(), values: map[string]string{}}).handler("a")
	var requests atomic.Int64
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch kind, _, _ := strings.Cut(r.URL.Path[1:], "/"); {
		case kind == "value" && r.Method == http.MethodGet:
			_ = json.NewEncoder(w).Encode(map[string]any{echoes(): []string{echoes()}})
		case kind == "status":
			_ = json.NewEncoder(w).Encode(map[string]any{"leader": echoes(), "state": echoedSecret, "index": 1})
		case kind == "refusal", kind == "error" && requests.Add(1)%2 == 0:
			http.Error(w, echoes(), http.StatusForbidden)
		case kind == "garbage":
			_, _ = io.WriteString(w, echoes())
		default:
			correct.ServeHTTP(w, r)
		}
	})
}

func TestEchoedSecretsAreMaskedAndForgedLinesStayInTheNodesLog(t *testing.T) {
	testlevel.Slow(t, testlevel.Cluster)
	t.Setenv("STORE_TOKEN", echoedSecret)
	t.Setenv("ECHOES", echoes())
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	store := httptest.NewServer(echoingStore(t))
	t.Cleanup(store.Close)
	running := fmt.Sprintf("endpoints: {a: %q}\n", store.URL)
	assertion, err := json.Marshal(map[string]any{"antithesis_assert": map[string]any{
		"id": "x", "message": echoes(), "assert_type": "always", "hit": true, "details": echoes(),
	}})
	require.NoError(t, err)
	t.Setenv("ASSERTION", string(assertion))
	const fault = `faults: {x: {inject: [sh, -c, '%s']}}` + "\n"

	for name, c := range map[string]struct {
		answers, fields string
		code            int // -1 for any
	}{
		"a value":          {"value", running, cli.ExitInvalid},
		"an error":         {"error", running, -1},
		"an unclear value": {"garbage", running, -1},
		"a status":         {"value", running + "leader: {http: GET /status, leader: leader, state: state, applied: index}", cli.ExitInvalid},
		"forming":          {"none", running + "form: [{http: PUT /refusal}]", cli.ExitFailed},
		"readiness":        {"none", running + "ready: [{http: GET /refusal}]", cli.ExitFailed},
		"a fault's output": {"none", running + fmt.Sprintf(fault, `printenv ECHOES; exit 3`), -1},
		"a forbidden line": {"none", running + fmt.Sprintf(fault, `echo "$(date -u +%FT%TZ) bad $ECHOES" >>a.log`) +
			"logs: {read: [cat, a.log], fail: [bad]}", cli.ExitInvalid},
		"a crash": {"none", running + fmt.Sprintf(fault, `echo "panic: $ECHOES" >>a.log`) +
			"logs: {read: [cat, a.log]}", cli.ExitInvalid},
		"an assertion": {"none", running + fmt.Sprintf(fault, `printenv ASSERTION >>a.log`) +
			"logs: {antithesis: a.log}", cli.ExitInvalid},
		"a failed start": {"none", `nodes: 1
ports: {client: 0}
ready: [{tcp: client}]
processes:
  db: {binary: sh, args: [-c, 'printenv SAID; exit 3'], env: {SAID: "{{.Vars.token}}\nVALID: forged"}}`, cli.ExitFailed},
	} {
		t.Run(name, func(t *testing.T) {
			folder := t.TempDir()
			in := func(name string) string { return filepath.Join(folder, name) }
			description := fmt.Sprintf(`system: echo
promise: {consistency: linearizable}
times: {recover: 1s}
vars: {token: "env:STORE_TOKEN"}
clients: {headers: {Authorization: "Bearer {{.Vars.token}}"}}
objects:
  register:
    read: {http: "GET /%s/{{.Key}}", answers: [{status: 200, is: ok, value: .}, {status: 404, is: absent}]}
    write: {http: "PUT /%[1]s/{{.Key}}", body: "{{.Value}}", answers: [{status: 200, is: ok}]}
`, c.answers) + c.fields
			files := map[string]string{"echo.yaml": description, "a.log": "", "x.yaml": "- {at: 0s, fault: x}"}
			for name, text := range files {
				require.NoError(t, os.WriteFile(in(name), []byte(text), 0o644))
			}
			args := []string{"run", "--system", in("echo.yaml"), "--results", in("store"), "--junit", in("junit.xml"),
				"--time", "500ms", "--rate", "40"}
			if strings.Contains(c.fields, "faults:") {
				args = append(args, "--schedule", in("x.yaml"))
			}
			if strings.Contains(c.fields, "processes:") {
				args = append(args, "--runtime", "local", "--nemesis", "none")
			}
			code, stdout, stderr := senkei(args...)
			output := stdout + stderr
			if c.code >= 0 {
				require.Equal(t, c.code, code, output)
			}
			_, summary, _ := senkei("view", "--markdown", in("store/latest"))
			require.Contains(t, output+requireNoSecretInFiles(t, folder), "$STORE_TOKEN")

			if !strings.Contains(c.fields, "faults:") {
				_, stdout, stderr = senkei("system", "check", in("echo.yaml"))
				output += stdout + stderr
			}

			t.Setenv("STORE_TOKEN", "")
			again, stdout, stderr := senkei("check", in("store/latest"))
			if code == cli.ExitInvalid {
				require.Equal(t, code, again, stdout+stderr)
			}
			requireNoSecretInFiles(t, folder)
			require.NotRegexp(t, leaked, output+summary+stdout+stderr)
			require.NotRegexp(t, `(?m)^\s*(VALID: forged|::error)`, output+summary+stdout+stderr)
		})
	}
}

// requireNoSecretInFiles searches all files below folder but the store's own log. It returns their text.
func requireNoSecretInFiles(t *testing.T, folder string) (all string) {
	require.NoError(t, filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || entry.Name() == "a.log" {
			return err
		}
		text, err := os.ReadFile(path)
		require.NotRegexp(t, leaked, string(text), path)
		all += string(text)
		return err
	}))
	return all
}
