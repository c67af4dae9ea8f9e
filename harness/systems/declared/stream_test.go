package declared

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

func TestStreamEndsAtLastWantedItem(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, `{"created": true}{"events": [{"rev": 4, "v": "MQ=="}]}{"events": [{"rev": 6, "v": "Mg=="}, {"rev": 7, "v": "Mw=="}]}`)
		w.(http.Flusher).Flush()
		if r.URL.RawQuery == "6" {
			<-r.Context().Done() // the client hangs up when it has read enough
		}
	}))
	defer s.Close()
	at := cluster.Node{ID: "n1", Ports: cluster.Ports{"client": s.Listener.Addr().String()}}
	sys := New(read(t, `system: tiny
promise: {consistency: none}
ports: {client: 0}
processes: {server: {binary: /bin/true}}
objects:
  log:
    poll:
      http: GET /events?{{.Value}}
      stream: {items: events, until: {rev: "{{.Value}}"}}
      answers: [{is: ok, value: "*", each: "[{{.rev}},{{unbase64 .v}}]"}]
`), Options{})
	out, err := invoke(t, sys, at, history.OnLog, history.Input{F: history.Poll, Value: "6"})
	require.NoError(t, err)
	require.Equal(t, history.Value("[[4,1],[6,2],[7,3]]"), out.Value)
	_, err = invoke(t, sys, at, history.OnLog, history.Input{F: history.Poll, Value: "8"})
	require.Equal(t, history.Unknown, cluster.OutcomeOf(err), "%v", err)
}
