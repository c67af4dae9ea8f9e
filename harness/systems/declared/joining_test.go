package declared

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
)

// recordingServer answers each request with what answer returns for its path and query.
func recordingServer(t *testing.T, answer func(uri string) (status int, body string)) (cluster.Node, *[]string) {
	var asked []string
	server := httptest.NewServer(oneAtATime(func(w http.ResponseWriter, r *http.Request) {
		asked = append(asked, r.RequestURI)
		status, body := answer(r.RequestURI)
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}))
	t.Cleanup(server.Close)
	return clientAt(server.Listener.Addr().String()), &asked
}

func TestNodesStartInTheDescribedOrder(t *testing.T) {
	for start, want := range map[string]string{
		"together": "[[n1 n2 n3]]", "first": "[[n1] [n2 n3]]", "in-turn": "[[n1] [n2] [n3]]",
	} {
		s := New(read(t, declaredtest.TxnDescriptionHeader+declaredtest.ReadOnlyRegister+"start: "+start), Options{}).(*System)
		require.Equal(t, want, fmt.Sprint(s.StartOrder([]history.NodeID{"n1", "n2", "n3"})))
	}
}

func TestFormRunsOnceForEachOtherNode(t *testing.T) {
	refused := false
	at, asked := recordingServer(t, func(uri string) (int, string) {
		if uri == "/n1/add/3/host3:1" && !refused {
			refused = true
			return http.StatusServiceUnavailable, ""
		}
		return http.StatusOK, ""
	})
	s := New(read(t, declaredtest.TxnDescriptionHeader+declaredtest.ReadOnlyRegister+`form:
  - {for: others, http: 'POST /{{.Node}}/add/{{.NumberOf .Other}}/{{.Announced "client" .Other}}'}
  - {on: others, http: 'POST /{{.Node}}/follow/{{.First}}/{{sum (.NumberOf .Node) 10}}'}`), Options{}).(*System)
	e := cluster.Endpoint{Nodes: []history.NodeID{"n1", "n2", "n3"}, Peers: map[history.NodeID]cluster.Ports{
		"n1": {"client": "host1:1"}, "n2": {"client": "host2:1"}, "n3": {"client": "host3:1"},
	}}
	var nodes []cluster.Node
	for _, e.ID = range e.Nodes {
		s.Launch(e)
		nodes = append(nodes, cluster.Node{ID: e.ID, Ports: at.Ports})
	}
	require.Error(t, s.Form(t.Context(), nodes))
	require.NoError(t, s.Form(t.Context(), nodes))
	require.Equal(t, []string{
		"/n1/add/2/host2:1", "/n1/add/3/host3:1", "/n1/add/3/host3:1", "/n2/follow/n1/12", "/n3/follow/n1/13",
	}, *asked)
}

func TestAReleaseGetsTheHandleOfItsAcquire(t *testing.T) {
	at, asked := recordingServer(t, func(uri string) (int, string) { return http.StatusOK, `{"id": 7, "key": "a"}` })
	sys := New(read(t, declaredtest.TxnDescriptionHeader+`objects:
  lock:
    acquire:
      steps:
        - {http: POST /grant, answers: [{is: next, take: {lease: id}}]}
        - {http: "POST /lock/{{.Taken.lease}}", answers: [{is: ok, take: {owner: key}}]}
    release: {http: "POST /unlock/{{.Taken.lease}}/{{.Taken.owner}}", answers: [{is: ok}]}`), Options{})
	c := sys.Open(at, history.OnLock)
	defer c.Close()
	outcome := func(f history.Func, key string) history.Outcome {
		_, err := c.Invoke(t.Context(), history.Input{F: f, Key: key})
		return cluster.OutcomeOf(err)
	}
	require.Equal(t, history.OK, outcome(history.Acquire, "k"))
	require.Equal(t, history.Failed, outcome(history.Release, "other"))
	require.Equal(t, history.OK, outcome(history.Release, "k"))
	require.Equal(t, history.Failed, outcome(history.Release, "k"))
	require.Equal(t, []string{"/grant", "/lock/7", "/unlock/7/a"}, *asked)
}

func TestWhereAcceptsAList(t *testing.T) {
	at, _ := recordingServer(t, func(uri string) (int, string) {
		return http.StatusOK, fmt.Sprintf(`{"status": %q, "n": %s}`, uri[1:2], uri[2:])
	})
	sys := New(read(t, declaredtest.TxnDescriptionHeader+`objects:
  register:
    write:
      http: PUT /{{.Key}}
      answers:
        - where:
            status: [A, B]
            n: [1, 2]
          is: ok
        - {where: {status: [C]}, is: fail}`), Options{})
	for key, want := range map[string]history.Outcome{
		"A1": history.OK, "A2": history.OK, "B2": history.OK, "B3": history.Unknown, "C1": history.Failed,
	} {
		_, err := invoke(t, sys, at, history.OnRegister, history.Input{F: history.Write, Key: key, Value: "1"})
		require.Equal(t, want, cluster.OutcomeOf(err), key)
	}
}
