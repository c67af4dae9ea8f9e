package declared

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

const runningDescription = `system: live
promise: {consistency: linearizable}
vars: {at: ""}
endpoints: "{{.Vars.at}}"
objects:
  register:
    write: {http: "PUT /{{.Key}}", body: "{{.Value}}", answers: [{status: 200, is: ok}]}
  store:
    txn: {http: POST /txn, body: "{{.Value}}", answers: [{status: 200, is: ok, value: .}]}
`

func withEndpoints(endpoints string) string {
	return strings.Replace(runningDescription, `"{{.Vars.at}}"`, endpoints, 1)
}

func TestEndpointsHaveSeveralForms(t *testing.T) {
	node := func(id history.NodeID, address string) cluster.Node {
		return cluster.Node{ID: id, Ports: cluster.Ports{"client": address}}
	}
	for text, want := range map[string][]cluster.Node{
		`{a: "127.0.0.1:1", b: "http://localhost/"}`: {node("a", "127.0.0.1:1"), node("b", "localhost:80")},
		`["127.0.0.1:1", "[::1]:2"]`:                 {node("n1", "127.0.0.1:1"), node("n2", "[::1]:2")},
		`"https://localhost, 127.0.0.1:2,"`:          {node("n1", "localhost:443"), node("n2", "127.0.0.1:2")},
		`{a: {sql: "localhost:1", api: "localhost:2"}}`: {
			{ID: "a", Ports: cluster.Ports{"sql": "localhost:1", "api": "localhost:2"}},
		},
		`"a=localhost:1,localhost:2"`: {node("a", "localhost:1"), node("n2", "localhost:2")},
		`""`:                          nil,
	} {
		d := read(t, withEndpoints(text))
		require.True(t, d.IsRunning(), text)
		require.Equal(t, want, d.RunningNodes(), text)
		require.Equal(t, strings.Contains(text, "https"), d.Endpoints.usesTLS("localhost:443"), text)
	}
}

func TestEndpointsReplaceBorrowedProcesses(t *testing.T) {
	for _, name := range []string{"etcd", "postgresql", "mariadb", "redis-cluster"} {
		text := []byte("like: " + name + "\nvars: {at: ''}\nendpoints: '{{.Vars.at}}'\n")
		d, err := Read(text, "live.yaml", "/", map[string]string{"at": "127.0.0.1:1,127.0.0.1:2"})
		require.NoError(t, err, name)
		require.True(t, d.IsRunning())
		require.Empty(t, d.Programs())
		require.Equal(t, 2, d.Nodes)

		require.False(t, read(t, string(text)).IsRunning(), "without endpoints, the processes are started")
	}
}

func TestMistakesInEndpointsAreExplained(t *testing.T) {
	for text, want := range map[string]string{
		withEndpoints(`a=localhost:1,a=localhost:2`):           "two endpoints are named a",
		withEndpoints(`[localhost]`):                           `4:13: "localhost" is not an endpoint`,
		withEndpoints(`["http://localhost/a"]`):                "is not an endpoint",
		withEndpoints(`["redis://localhost:1"]`):               "is not an endpoint",
		withEndpoints(`["localhost:70000"]`):                   "is not an endpoint",
		withEndpoints(`["http://me:secret@localhost"]`):        "has no user and no password",
		withEndpoints(`{../a: "localhost:1"}`):                 "is not a valid node name",
		withEndpoints(strings.Repeat("localhost:1,", 10)):      "10 nodes are more than 9",
		"like: etcd\nendpoints: {a: {api: 'localhost:1'}}":     `unknown port "api"`,
		"like: nats\nendpoints: {a: 'localhost:1'}":            "endpoint a has no address for the port http",
		strings.Replace(runningDescription, "{{.Key}}", "", 1): "register write does not use its key",
	} {
		_, err := Read([]byte(text), "live.yaml", "/", nil)
		require.ErrorContains(t, err, want)
		require.NotContains(t, err.Error(), "secret")
	}
}

func TestComposeTakesThePlaceOfEmptyEndpoints(t *testing.T) {
	require.True(t, read(t, "like: s3").IsRunning())
	require.False(t, read(t, "like: s3\ncompose: {file: compose.yaml}\nlogs: {fail: [panic]}").IsRunning())
}

func TestEachRunHasKeysOfItsOwn(t *testing.T) {
	asked := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		asked <- r.URL.Path + " " + string(body)
		if r.Method == http.MethodPost {
			_, _ = io.WriteString(w, strings.Replace(string(body), "null", "7", 1))
		}
	}))
	defer server.Close()
	d := read(t, withEndpoints(server.URL))
	sys := New(d, Options{}).(*System)
	prefix := sys.KeyPrefix()
	require.NotEqual(t, prefix, New(d, Options{}).(*System).KeyPrefix())
	send := func(o history.Object, in history.Input) history.Output {
		client := sys.Open(d.RunningNodes()[0], o)
		defer client.Close()
		out, err := client.Invoke(t.Context(), in)
		require.NoError(t, err)
		return out
	}

	send(history.OnRegister, history.Input{F: history.Write, Key: "k1", Value: "5"})
	require.Equal(t, "/"+prefix+"k1 5", <-asked)

	txn := history.Transaction(readOf("k1"), appendTo("k2", "3"))
	out := send(history.OnStore, history.Input{F: history.Txn, Value: txn})
	require.Equal(t, `/txn [["r","`+prefix+`k1",null],["append","`+prefix+`k2",3]]`, <-asked)
	require.EqualValues(t, `[["r","k1",7],["append","k2",3]]`, out.Value)
}
