package declared

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
	"senkei/internal/dev/testport"
)

const secretDescription = `system: guarded
promise: {consistency: linearizable}
vars: {token: "env:TEST_TOKEN", extra: "env:TEST_EXTRA?"}
ports: {client: 0}
processes: {server: {binary: sh}}
clients: {headers: {Authorization: "Bearer {{.Vars.token}}{{.Vars.extra}}"}}
ready: [{http: "GET /?token={{query .Vars.token}}"}]
leader: {http: "GET /?token={{query .Vars.token}}", leader: leader}
objects:
  register:
    write:
      http: PUT /{{.Key}}?token={{query .Vars.token}}
      body: '{{base64 (print "user:" .Vars.token)}}'
      answers: [{status: 200, is: ok}, {status: 403, is: fail}]
`

func TestSecretsReachTheServerAndNoMessage(t *testing.T) {
	t.Setenv("TEST_TOKEN", "hunter2/hunter2")
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer hunter2/hunter2" {
			return
		}
		w.WriteHeader(http.StatusForbidden)
		// The second copy straddles the place where messages are truncated.
		_, _ = io.WriteString(w, r.Header.Get("Authorization")+strings.Repeat(" ", 162)+r.Header.Get("Authorization"))
	}))

	// The last requests must be refused, so the port must outlast the server.
	listener, err := net.Listen("tcp", testport.Reserve(t))
	require.NoError(t, err)
	require.NoError(t, server.Listener.Close())
	server.Listener = listener
	server.Start()

	at := clientAt(server.Listener.Addr().String())
	d := read(t, secretDescription)
	require.NoError(t, d.CheckSecrets())
	var messages []string
	sys := New(d, Options{Trace: func(e Exchange) { messages = append(messages, fmt.Sprint(e)) }})
	ask := func() {
		_, err := invoke(t, sys, at, history.OnRegister, history.Input{F: history.Write, Key: "k", Value: "1"})
		require.Equal(t, history.Failed, cluster.OutcomeOf(err))
		_, statusErr := sys.(cluster.LeaderView).Status(t.Context(), at)
		messages = append(messages, err.Error(), statusErr.Error())
	}
	ask()
	messages = append(messages, sys.Ready(t.Context(), at).Error())
	server.Close()
	ask()
	for _, message := range messages {
		require.Contains(t, message, "$TEST_TOKEN")
		require.NotRegexp(t, "hunter|dW50ZXI", message)
	}
}

func TestSecretsStayOutOfTheLogOfClientPrograms(t *testing.T) {
	t.Setenv("TEST_TOKEN", "hunter2")
	path := filepath.Join(t.TempDir(), "clients.log")
	d := read(t, secretDescription)
	w := &stderrWriter{log: &stderrLog{path: path, remaining: 100}, secrets: d.secrets.Redactor}
	for _, piece := range []string{"bad token hun", "ter2\n"} {
		_, _ = io.WriteString(w, piece)
	}
	logged, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, "bad token $TEST_TOKEN\n", string(logged))
}

func TestMistakesWithSecrets(t *testing.T) {
	t.Setenv("TEST_TOKEN", "")
	require.EqualError(t, read(t, secretDescription).CheckSecrets(),
		"token comes from the environment variable TEST_TOKEN, which is not set")

	t.Setenv("TEST_TOKEN", "hunter2")
	for text, want := range map[string]string{
		secretDescription + `form: [{http: "{{.Vars.token}}"}]`:                    `"$TEST_TOKEN" is not a request`,
		strings.Replace(secretDescription, "env:TEST_TOKEN", "env:$TEST_TOKEN", 1): "without $",
	} {
		_, err := Read([]byte(text), "guarded.yaml", "/", nil)
		require.ErrorContains(t, err, want)
	}

	d, err := ReadKnown("postgresql", map[string]string{"password": "env:TEST_TOKEN"})
	require.NoError(t, err)
	require.Equal(t, "hunter2", d.Clients.Password.text)
}

func TestTheFieldsThatARunStoresAreMasked(t *testing.T) {
	t.Setenv("TEST_TOKEN", "hunter2")
	d := read(t, secretDescription+`about: "behind {{.Vars.token}}"
logs: {fail: ["leaked {{.Vars.token}}"]}`)
	require.Equal(t, "behind $TEST_TOKEN", d.About.text)
	require.Equal(t, []string{"leaked $TEST_TOKEN"}, d.logChecks().Fail)
	require.Equal(t, `leaked $TEST_TOKEN (before masking, this line matched: "leaked $TEST_TOKEN")`, d.Secrets().LogLine("leaked hunter2"))
}

func TestRoleVarsCanBeSecrets(t *testing.T) {
	text := strings.NewReplacer(
		"like: etcd, vars: {port: 4001}", `like: postgresql, vars: {password: "env:TEST_TOKEN"}`,
		`.Addrs "client"`, `.Addrs "sql"`,
	).Replace(tieredDescription)
	t.Setenv("TEST_TOKEN", "")
	require.ErrorContains(t, read(t, text).CheckSecrets(), "TEST_TOKEN, which is not set")

	t.Setenv("TEST_TOKEN", "hunter2")
	t.Setenv("TEST_EXTRA", "swordfish")
	d := read(t, text+`vars: {extra: "env:TEST_EXTRA"}`)
	require.Equal(t, "hunter2", d.forNode("meta1").Clients.Password.text)
	require.Equal(t, "$TEST_TOKEN $TEST_EXTRA", d.redact("hunter2 swordfish"))
}

func TestLastOutputOfAClientProgramIsKept(t *testing.T) {
	shell, err := exec.LookPath("sh")
	if err != nil {
		t.Skip(err)
	}
	t.Setenv("TEST_TOKEN", "hunter2")
	s := New(read(t, secretDescription), Options{}).(leaderSystem)
	for said, want := range map[string]string{
		"no such path":     "no such path",
		"bad token hunter": "bad token $TEST_TOKEN",
	} {
		program, err := s.launchProgram(ProgramCommand{Path: shell, Args: []string{"-c", `printf %s "$0" >&2`, said}}, &stderrLog{})
		require.NoError(t, err)
		p := &programInstance{runningProgram: program, answers: make(chan []byte, 1)}
		go p.forwardLines()
		<-p.answers // closed when the program exits
		require.ErrorContains(t, p.exitError("early"), "and said: "+want)
	}
}
