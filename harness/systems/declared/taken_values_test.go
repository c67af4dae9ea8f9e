package declared

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/cluster/traits"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
)

// loginCluster is two nodes, each of which issues a new token at every login.
type loginCluster struct {
	sys   cluster.System
	nodes []cluster.Node

	mu       sync.Mutex
	requests []string // with their tokens
}

func newLoginCluster(t *testing.T, fields string) *loginCluster {
	c := &loginCluster{sys: New(read(t, declaredtest.FakeStoreDescription+fields), Options{})}
	for _, id := range cluster.NodeNames(2) {
		logins := 0
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			c.mu.Lock()
			defer c.mu.Unlock()
			token := r.Header.Get("Authorization")
			c.requests = append(c.requests, fmt.Sprint(id, " ", r.URL.Path, " ", token))
			if r.URL.Path == "/login" {
				logins++
			}
			fmt.Fprintf(w, `{"token": "secret-%s-%d", "v": %q}`, id, logins, token)
		}))
		t.Cleanup(server.Close)
		c.nodes = append(c.nodes, cluster.Node{ID: id, Ports: cluster.Ports{"client": server.Listener.Addr().String()}})
	}
	return c
}

func (c *loginCluster) takeRequests() (requests []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	requests, c.requests = c.requests, nil
	return requests
}

const loginAfterEachStart = `
form: [{after: each-start, http: POST /login, answers: [{status: 200, is: ok, take: {token: token}}]}]
clients: {headers: {Authorization: "Bearer {{.Taken.token}}"}}
`

func TestAClientUsesTheLatestTokenOfItsNode(t *testing.T) {
	c := newLoginCluster(t, loginAfterEachStart)
	traits.NoteStart(c.sys, "n1")
	require.NoError(t, c.sys.Ready(t.Context(), c.nodes[0]))
	require.NoError(t, c.sys.(cluster.Former).Form(t.Context(), c.nodes))
	require.Equal(t, []string{"n1 /login ", "n2 /login Bearer secret-n1-1"}, c.takeRequests())

	client := c.sys.Open(c.nodes[0], history.OnRegister)
	defer client.Close()
	read := history.Input{F: history.Read, Key: "k"}
	out, err := client.Invoke(t.Context(), read)
	require.NoError(t, err)
	require.Equal(t, history.Text("Bearer $TOKEN"), out.Value, "the token is a secret")

	// One start leads to one login, however often the node is checked.
	traits.NoteStart(c.sys, "n1")
	require.NoError(t, c.sys.Ready(t.Context(), c.nodes[0]))
	require.NoError(t, c.sys.Ready(t.Context(), c.nodes[0]))
	_, err = client.Invoke(t.Context(), read)
	require.NoError(t, err)
	require.Equal(t, []string{"n1 /k Bearer secret-n1-1", "n1 /login Bearer secret-n1-1", "n1 /k Bearer secret-n1-2"}, c.takeRequests())
}

func TestAnAnswerThatMayHoldSecretsIsNotQuoted(t *testing.T) {
	for rule, want := range map[string]string{
		"{status: 200, is: ok, take: {token: root_token}}": "has no root_token",
		"{status: 201, is: ok, take: {token: token}}":      "no rule says ok",
	} {
		c := newLoginCluster(t, "form: [{http: POST /login, answers: ["+rule+"]}]")
		err := c.sys.(cluster.Former).Form(t.Context(), c.nodes)
		require.ErrorContains(t, err, want)
		require.NotContains(t, err.Error(), "secret-n1")
	}
}

func TestEachStringOfATakenDocumentIsASecret(t *testing.T) {
	c := newLoginCluster(t, "form: [{http: POST /login, answers: [{status: 200, is: ok, take: {all: .}}]}]")
	require.NoError(t, c.sys.(cluster.Former).Form(t.Context(), c.nodes))
	require.Equal(t, "issued $ALL", traits.SecretsOf(c.sys).Text("issued secret-n1-1"))
}
