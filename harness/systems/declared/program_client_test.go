//go:build unix

package declared

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
	"senkei/internal/dev/golden"
)

// scriptSystem is a system whose client program is this shell script. It runs in a folder of its own.
func scriptSystem(t *testing.T, script string, o Options) *System {
	d := readInTempDir(t, `system: tiny
promise: {consistency: none}
ports: {client: 0}
processes: {server: {binary: /bin/true}}
program:
  run: [sh, client.sh]
  objects: {register: [read, write, cas], store: [txn]}
`)
	require.NoError(t, os.WriteFile(filepath.Join(d.Folder(), "client.sh"), []byte(script), 0o644))
	return New(d, o).(*System)
}

func TestProgramProtocol(t *testing.T) {
	c := scriptSystem(t, `
while read -r line; do
  case "$line" in
    *'"f":"read"'*) echo '{"is": "ok", "value": 7}' ;;
    *'"f":"cas"'*) echo '{"is": "refused", "value": 7}' ;;
    *'"key":"lost"'*) sleep 60 ;;
    *'"key":"gone"'*) echo '{"is": "gone"}' ;;
    *'"key":"odd"'*) echo '{"is": "perhaps"}' ;;
    *'"key":"down"'*) exit 1 ;;
    *) echo '{"is": "fail", "error": "not the leader"}' ;;
  esac
done`, Options{}).Open(cluster.Node{ID: "n1"}, history.OnRegister)
	defer c.Close()
	ask := func(f history.Func, key string) (history.Output, error) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		if key == "lost" {
			time.AfterFunc(50*time.Millisecond, cancel) // no answer can arrive first
		}
		return c.Invoke(ctx, history.Input{F: f, Key: key, Value: "1"})
	}
	for range 2 { // the second time with a restarted program
		out, err := ask(history.Read, "k")
		require.NoError(t, err)
		require.Equal(t, history.Output{Value: "7"}, out)
		out, err = ask(history.CAS, "k")
		require.NoError(t, err)
		require.Equal(t, history.Output{Value: "7"}, out)
		_, err = ask(history.Write, "k")
		require.ErrorIs(t, err, cluster.ErrNoEffect)
		golden.Says(t, err)
		_, err = ask(history.Write, "gone")
		require.ErrorIs(t, err, cluster.ErrGone)
		for _, key := range []string{"odd", "down", "lost"} {
			_, err = ask(history.Write, key)
			require.Error(t, err)
			require.Equal(t, history.Unknown, cluster.OutcomeOf(err), key)
			_, err = ask(history.Read, "k")
			require.NoError(t, err)
		}
	}
}

func TestProgramReceivesTxnAndIsolation(t *testing.T) {
	s := scriptSystem(t, `
while read -r line; do
  case "$line" in
    *'"object":"store","f":"txn","key":"","value":[["r","x",null],["append","y",5]],"expect":null,"isolation":"careful"}') echo '{"is": "ok", "value": [["r","x",[1,2]],["append","y",5]]}' ;;
    *) echo '{"is": "ok", "value": 7}' ;;
  esac
done`, Options{})
	s.d.Promise = read(t, "like: etcd\npromise: {isolation: {careful: serializable}}").Promise
	c := s.Open(cluster.Node{ID: "n1"}, history.OnStore)
	defer c.Close()
	out, err := c.Invoke(t.Context(), txnOf(txnRead("x"), txnAppend("y", "5")))
	require.NoError(t, err)
	require.Equal(t, history.Value(`[["r","x",[1,2]],["append","y",5]]`), out.Value)
	_, err = c.Invoke(t.Context(), txnOf(txnRead("x")))
	require.Equal(t, history.Unknown, cluster.OutcomeOf(err))
	golden.Says(t, err)
}

func TestAmbiguousProgramResponseIsUnknown(t *testing.T) {
	read, write, cas := history.Input{F: history.Read}, history.Input{
		F:     history.Write,
		Value: "1",
	}, history.Input{F: history.CAS, Value: "1"}
	for _, row := range []struct {
		in           history.Input
		answer, want string
	}{
		{read, `{"is": "ok"}`, "it has no value, not even null, but only is"},
		{read, `{"is": "ok", "vlaue": 7}`, "but only is, vlaue"},
		{read, `{"is": "ok", "VALUE": 7}`, "but only VALUE, is"},
		{read, `{"is": "ok", "value": 7, "VALUE": 8}`, `it has both "value" and "VALUE"`},
		{read, `{"is": "ok", "is": "fail", "value": 7}`, `it has "is" twice`},
		{read, `{"IS": "ok", "value": 7}`, "is must be ok, refused"},
		{read, `{"id": 2, "is": "ok", "value": 7}`, "answered question 2 instead of 1"},
		{read, `{"is": "ok", "value": 7, "revision": "new"}`, "not a whole number"},
		{read, `["ok", 7]`, "not one line with a JSON object"},
		{read, `Picked up options`, "not one line with a JSON object"},
		{cas, `{"is": "refused"}`, "it has no value"},
		{write, `{"is": "ok"}`, ""},
		{write, "Assertion output will be sent to: \"a\"\r\n\r\n" + `{"is": "ok"}`, ""},
		{cas, `{"is": "ok"}`, ""},
		{read, `{"is": "ok", "value": null, "took": 5}`, ""},
		{read, "\ufeff" + `{"is": "ok", "value": 7}`, ""},
	} {
		t.Run(row.answer, func(t *testing.T) {
			var heard []Exchange
			sys := scriptSystem(t, "read -r line\ncat answer\nread -r line", Options{
				Trace: func(_ context.Context, e Exchange) { heard = append(heard, e) },
			})
			require.NoError(t, os.WriteFile(filepath.Join(sys.d.Folder(), "answer"), []byte(row.answer+"\n"), 0o644))
			_, err := invoke(t, sys, cluster.Node{ID: "n1"}, history.OnRegister, row.in)
			require.Len(t, heard, 1)
			if row.want == "" {
				require.NoError(t, err)
				return
			}
			require.ErrorContains(t, err, row.want)
			require.ErrorIs(t, err, cluster.ErrMayServe)
			require.Equal(t, history.Unknown, cluster.OutcomeOf(err))
			require.Equal(t, "info", heard[0].Is)
			require.Contains(t, heard[0].Why, row.want)
		})
	}
}

func TestUnreadyProgramIsNotAsked(t *testing.T) {
	sys := scriptSystem(t, `echo >> starts; until [ -e go ]; do sleep 0.01; done; while read -r line; do echo '{"is": "ok", "value": 7}'; done`, Options{})
	c := sys.Open(cluster.Node{ID: "n1"}, history.OnRegister)
	defer c.Close()
	late, cancel := context.WithCancel(t.Context())
	time.AfterFunc(10*time.Millisecond, cancel)
	_, err := c.Invoke(late, history.Input{F: history.Read})
	require.ErrorIs(t, err, cluster.ErrNoEffect)
	require.ErrorIs(t, err, cluster.ErrNotAsked)
	require.NoError(t, os.WriteFile(filepath.Join(sys.d.Folder(), "go"), nil, 0o644))
	for range 2 {
		require.NoError(t, cluster.StartClient(t.Context(), c))
		_, err = c.Invoke(t.Context(), history.Input{F: history.Read})
		require.NoError(t, err)
	}
	starts, err := os.ReadFile(filepath.Join(sys.d.Folder(), "starts"))
	require.NoError(t, err)
	require.LessOrEqual(t, len(starts), 2, "it was started anew without need")
}

func TestIdleProgramIsReusedExceptForLocks(t *testing.T) {
	for object, want := range map[history.Object]string{history.OnRegister: "2", history.OnLock: "1"} {
		sys := scriptSystem(t, `n=0; while read -r line; do n=$((n+1)); echo "{\"is\": \"ok\", \"value\": $n}"; done`,
			Options{})
		sys.d.Program.Objects = read(t, "like: etcd\nprogram: {run: [sh], objects: {"+string(object)+": [read]}}").Program.Objects
		other := sys.Open(cluster.Node{ID: "n2"}, object) // keeps the run alive
		defer other.Close()
		for _, value := range []string{"1", want} {
			out, err := invoke(t, sys, cluster.Node{ID: "n1"}, object, history.Input{F: history.Read})
			require.NoError(t, err)
			require.Equal(t, history.Value(value), out.Value)
		}
	}
}

func TestAfterTheLastClientProgramsAreStartedAnew(t *testing.T) {
	sys := scriptSystem(t, `while read -r line; do echo '{"is": "ok", "value": 7}'; done`, Options{})
	for range 3 {
		_, err := invoke(t, sys, cluster.Node{ID: "n1"}, history.OnRegister, history.Input{F: history.Read})
		require.NoError(t, err)
	}
}

func TestProgramStderrGoesToFile(t *testing.T) {
	message := filepath.Join(t.TempDir(), "clients.log")
	sys := scriptSystem(t, "echo \"ModuleNotFoundError: No module named 'store'\" >&2; exit 1", Options{Said: message})
	c := sys.Open(cluster.Node{ID: "n1"}, history.OnRegister)
	defer c.Close()
	_, err := c.Invoke(t.Context(), history.Input{F: history.Read})
	golden.Says(t, err)
	require.ErrorIs(t, err, cluster.ErrNoEffect)
	text, err := os.ReadFile(message)
	require.NoError(t, err)
	require.Equal(t, "ModuleNotFoundError: No module named 'store'\n", string(text))
}

func TestProgramEnvironmentIsScrubbed(t *testing.T) {
	for _, name := range []string{
		"PGSERVICE", "MYSQL_HOST", "REDISCLI_AUTH", "ETCDCTL_ENDPOINTS", "http_proxy", "HTTPS_PROXY",
	} {
		t.Setenv(name, "elsewhere")
	}
	t.Setenv("JAVA_HOME", "/java")
	sys := scriptSystem(t, `
read -r line
echo "{\"is\": \"ok\", \"value\": \"$(env | grep -c elsewhere) $JAVA_HOME $MYSQL_HOST\"}"`, Options{})
	sys.d.Program.Env = read(t, "like: etcd\nprogram: {run: [sh], env: {MYSQL_HOST: mine}}").Program.Env
	out, err := invoke(t, sys, cluster.Node{ID: "n1"}, history.OnRegister, history.Input{F: history.Read})
	require.NoError(t, err)
	require.Equal(t, history.Text("0 /java mine"), out.Value)
}

func TestUnsolicitedProgramOutputIsExplained(t *testing.T) {
	_, err := invoke(t, scriptSystem(t, "echo hello; sleep 60", Options{}), cluster.Node{ID: "n1"}, history.OnRegister,
		history.Input{F: history.Read})
	golden.Says(t, err)
}

func TestProgramStartIsReportedOnce(t *testing.T) {
	var told []string
	sys := scriptSystem(t, `while read -r line; do echo '{"is": "ok", "value": 7}'; done`, Options{
		Waits: func(text string) { told = append(told, text) },
	})
	for range 2 {
		_, err := invoke(t, sys, cluster.Node{ID: "n1"}, history.OnRegister, history.Input{F: history.Read})
		require.NoError(t, err)
	}
	golden.Says(t, told)
}

func TestAProgramIsToldToAskTheLeader(t *testing.T) {
	store := newPrimaryBackup(t, "s3-1")
	text, _, _ := strings.Cut(declaredtest.TieredDescription, "objects:")
	d := readInTempDir(t, text+"program: {run: [sh, client.sh], objects: {register: [write]}}")
	const script = `while read -r line; do echo "$line" > question; echo '{"is": "ok"}'; done`
	require.NoError(t, os.WriteFile(filepath.Join(d.Folder(), "client.sh"), []byte(script), 0o644))
	sys := New(d, Options{}).(leaderSystem)
	require.NoError(t, sys.Form(t.Context(), store.nodes))
	client := sys.Open(store.nodes[1], history.OnRegister)
	defer client.Close()

	var asked history.NodeID
	_, err := client.Invoke(cluster.WatchRedirect(t.Context(), &asked), history.Input{F: history.Write, Key: "k", Value: "1"})
	require.NoError(t, err)
	require.Equal(t, history.NodeID("s3-1"), asked)
	question, err := os.ReadFile(filepath.Join(d.Folder(), "question"))
	require.NoError(t, err)
	require.Contains(t, string(question), store.nodes[0].Ports["api"])
}
