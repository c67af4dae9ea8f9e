package description

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
)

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
		d := read(t, declaredtest.WithEndpoints(text))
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
		declaredtest.WithEndpoints(`a=localhost:1,a=localhost:2`):           "two endpoints are named a",
		declaredtest.WithEndpoints(`[localhost]`):                           `4:13: "localhost" is not an endpoint`,
		declaredtest.WithEndpoints(`["http://localhost/a"]`):                "is not an endpoint",
		declaredtest.WithEndpoints(`["redis://localhost:1"]`):               "is not an endpoint",
		declaredtest.WithEndpoints(`["localhost:70000"]`):                   "is not an endpoint",
		declaredtest.WithEndpoints(`["http://me:secret@localhost"]`):        "has no user and no password",
		declaredtest.WithEndpoints(`{../a: "localhost:1"}`):                 "is not a valid node name",
		declaredtest.WithEndpoints(strings.Repeat("localhost:1,", 10)):      "10 nodes are more than 9",
		"like: etcd\nendpoints: {a: {api: 'localhost:1'}}":                  `unknown port "api"`,
		"like: nats\nendpoints: {a: 'localhost:1'}":                         "endpoint a has no address for the port http",
		strings.Replace(declaredtest.RunningDescription, "{{.Key}}", "", 1): "register write does not use its key",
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
