package declared

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
	"senkei/internal/dev/golden"
)

// oneAtATime returns a handler that never runs h twice at once, so that h may change variables of the test.
func oneAtATime(h http.HandlerFunc) http.HandlerFunc {
	var mu sync.Mutex
	return func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		h(w, r)
	}
}

// fixedServer starts a server that gives every request the same response.
func fixedServer(t *testing.T, status int, body string, asked *string) cluster.Node {
	s := httptest.NewServer(oneAtATime(func(w http.ResponseWriter, r *http.Request) {
		sent, _ := io.ReadAll(r.Body)
		if asked != nil {
			*asked = strings.TrimSpace(r.Method + " " + r.URL.Path + " " + string(sent))
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}))
	t.Cleanup(s.Close)
	return cluster.Node{ID: "n1", Ports: cluster.Ports{"client": s.Listener.Addr().String()}}
}

func invoke(
	t *testing.T, sys cluster.System, at cluster.Node, o history.Object, in history.Input,
) (history.Output, error) {
	c := sys.Open(at, o)
	defer c.Close()
	return c.Invoke(t.Context(), in)
}

func TestFirstMatchingRuleDecides(t *testing.T) {
	get := history.Input{F: history.Read, Key: "a/b"}
	put := history.Input{F: history.Write, Key: "k", Value: "5"}
	cas := history.Input{F: history.CAS, Key: "k", Value: "5"}
	for _, row := range []struct {
		name    string
		in      history.Input
		status  int
		body    string
		want    history.Output
		outcome history.Outcome
		asked   string
	}{
		{
			"a value and its revision", get, 200, `{"v": 7, "rev": 12}`, history.Output{Value: "7", Revision: 12},
			history.OK, "GET /a/b",
		},
		{"nothing", get, 404, "", history.Output{}, history.OK, "GET /a/b"},
		{"null is nothing", get, 200, `{"v": null, "rev": 1}`, history.Output{Revision: 1}, history.OK, "GET /a/b"},
		{"no value where one should be", get, 200, `{}`, history.Output{}, history.Unknown, "GET /a/b"},
		{
			"a field that stands there twice", get, 200, `{"v": 7, "v": 8}`, history.Output{}, history.Unknown,
			"GET /a/b",
		},
		{
			"a field that stands there in two cases", get, 200, `{"v": 7, "V": 8}`, history.Output{}, history.Unknown,
			"GET /a/b",
		},
		{"a misspelt field", get, 200, `{"value": 7}`, history.Output{}, history.Unknown, "GET /a/b"},
		{"half a character", get, 200, `{"v": "\ud800"}`, history.Output{}, history.Unknown, "GET /a/b"},
		{"more than one document", get, 200, `{"v": 7} {"v": 8}`, history.Output{}, history.Unknown, "GET /a/b"},
		{"any status of a hundred", put, 204, "", history.Output{}, history.OK, `PUT /k {"v": 5}`},
		{
			"a refusal that a rule of all names", put, 503, "no leader", history.Output{}, history.Failed,
			`PUT /k {"v": 5}`,
		},
		{"the same status with another text", put, 503, "busy", history.Output{}, history.Unknown, `PUT /k {"v": 5}`},
		{"what no rule names", put, 500, "", history.Output{}, history.Unknown, `PUT /k {"v": 5}`},
		{"a redirect is an answer", put, 307, "", history.Output{}, history.Unknown, `PUT /k {"v": 5}`},
		{
			"a swap", cas, 200, `{"swapped": true}`, history.Output{Swapped: true}, history.OK,
			`POST /k {"v": 5, "expect": null}`,
		},
		{
			"a refused swap", cas, 200, `{"swapped": false, "found": 4}`, history.Output{Value: "4"}, history.OK,
			`POST /k {"v": 5, "expect": null}`,
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			var asked string
			out, err := invoke(t, New(read(t, declaredtest.TinyDescription), Options{}),
				fixedServer(t, row.status, row.body, &asked), history.OnRegister, row.in)
			require.Equal(t, row.outcome, cluster.OutcomeOf(err), "%v", err)
			require.Equal(t, row.want, out)
			require.Equal(t, row.asked, asked)
		})
	}
	_, err := invoke(t, New(read(t, declaredtest.TinyDescription), Options{}), fixedServer(t, 410, "", nil), history.OnRegister, get)
	require.ErrorIs(t, err, cluster.ErrGone)
}

func TestWritesAreNeverRetried(t *testing.T) {
	// The server reads the second request of each connection and hangs up.
	var sent atomic.Int64
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			return
		}
		sent.Add(1)
		panic(http.ErrAbortHandler)
	}))
	defer s.Close()
	d := read(t, strings.Replace(declaredtest.TinyDescription, "http: PUT /{{path .Key}}\n      body: '{\"v\": {{.Value}}}'",
		"http: DELETE /{{path .Key}}", 1))
	c := New(d, Options{}).Open(cluster.Node{
		ID:    "n1",
		Ports: cluster.Ports{"client": s.Listener.Addr().String()},
	}, history.OnRegister)
	defer c.Close()
	_, _ = c.Invoke(t.Context(), history.Input{F: history.Read, Key: "k"})
	_, err := c.Invoke(t.Context(), history.Input{F: history.Write, Key: "k", Value: "1"})
	require.Equal(t, history.Unknown, cluster.OutcomeOf(err))
	require.EqualValues(t, 1, sent.Load())
}

func TestSeveralStepsAreOneOperation(t *testing.T) {
	var writes []string
	s := httptest.NewServer(oneAtATime(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			writes = append(writes, r.URL.RawQuery)
			return
		}
		_, _ = io.WriteString(w, `{"v": 4, "rev": 9}`)
	}))
	defer s.Close()
	const steps = `system: tiny
promise: {consistency: none}
ports: {client: 0}
processes: {server: {binary: /bin/true}}
objects:
  register:
    cas:
      steps:
        - http: GET /k
          answers:
            - {status: 200, where: {v: "{{.Expect}}"}, is: next, take: {rev: rev}}
            - {status: 200, is: refused, value: v}
        - http: PUT /k?rev={{.Taken.rev}}
          body: "{{.Value}}"
          answers: [{status: 200, is: ok}]
`
	at := cluster.Node{ID: "n1", Ports: cluster.Ports{"client": s.Listener.Addr().String()}}
	sys := New(read(t, steps), Options{})
	out, err := invoke(t, sys, at, history.OnRegister, history.Input{F: history.CAS, Key: "k", Value: "5", Expect: "4"})
	require.NoError(t, err)
	require.True(t, out.Swapped)
	require.Equal(t, []string{"rev=9"}, writes)
	out, err = invoke(t, sys, at, history.OnRegister, history.Input{F: history.CAS, Key: "k", Value: "5", Expect: "3"})
	require.NoError(t, err)
	require.Equal(t, history.Output{Value: "4"}, out)
	require.Len(t, writes, 1)
}

func TestMatchGroupsParsePlainText(t *testing.T) {
	d := read(t, `system: tiny
promise: {consistency: none}
ports: {client: 0}
processes: {server: {binary: /bin/true}}
leader: {http: GET /status, answers: [{match: "leader=([^ ]*) term=(?P<term>[0-9]+)", is: ok}], leader: match.1, term: match.term}
objects:
  register:
    read:
      http: GET /{{.Key}}
      answers:
        - {status: 200, match: "^OK (.*) #([0-9]+)\n$", is: ok, value: match.1, revision: match.2}
        - {status: 200, match: "^NONE$", is: absent}
  text:
    read: {http: "GET /{{.Key}}", answers: [{status: 200, is: ok, value: ., as: string}]}
`)
	look := func(o history.Object, message string) history.Output {
		out, err := invoke(t, New(d, Options{}), fixedServer(t, 200, message, nil), o,
			history.Input{F: history.Read, Key: "k"})
		require.NoError(t, err)
		return out
	}
	require.Equal(t, history.Output{Value: "7", Revision: 12}, look(history.OnRegister, "OK 7 #12\n"))
	require.Equal(t, history.Output{Value: `"a b"`, Revision: 1}, look(history.OnRegister, "OK \"a b\" #1\n"))
	require.Equal(t, history.Output{}, look(history.OnRegister, "NONE\n"))
	require.Equal(t, history.Text(" 12"), look(history.OnText, " 12").Value,
		"it is a text, although it could be a number")

	sys := New(d, Options{})
	at := fixedServer(t, 200, "up leader=n1 term=7", nil)
	_ = sys.Ready(t.Context(), at)
	status, err := sys.(cluster.LeaderView).Status(t.Context(), at)
	require.NoError(t, err)
	require.Equal(t, cluster.Status{Node: "n1", Leader: "n1", Term: 7, IsLeader: true}, status)
}

func TestNonJSONValueErrorSuggestsFix(t *testing.T) {
	d := read(t, strings.Replace(declaredtest.TinyDescription, "{status: 200, is: ok, value: v, revision: rev}",
		`{match: "^(.*)$", is: ok, value: match.1}`, 1))
	_, err := invoke(t, New(d, Options{}), fixedServer(t, 200, "no such key", nil), history.OnRegister,
		history.Input{F: history.Read, Key: "k"})
	golden.Says(t, err)
}

func TestQueryIsProposedForASpaceInTheURL(t *testing.T) {
	write := history.Input{F: history.Write, Key: "k", Value: history.Text(" 1")}
	for value, isProposed := range map[string]bool{"{{.Value}}": true, "{{query .Value}}": false} {
		for _, rules := range []string{"{status: 200, is: ok}", "{status: 200, is: ok}, {status: 400, is: fail}"} {
			d := read(t, declaredtest.TxnDescriptionHeader+"objects: {register: {write: {http: 'PUT /{{.Key}}?v="+value+"', answers: ["+rules+"]}}}\n")
			_, err := invoke(t, New(d, Options{}), fixedServer(t, http.StatusBadRequest, "", nil), history.OnRegister, write)
			require.Equal(t, isProposed, strings.Contains(err.Error(), "{{query .Value}}"), err)
		}
	}
}
