package declared

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/history"
)

func TestLastingWatchOutlivesOperationsAndClients(t *testing.T) {
	opened, closed, messages := make(chan string, 10), make(chan bool, 10), make(chan string)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		opened <- r.FormValue("after")
		defer func() { closed <- true }()
		for {
			w.(http.Flusher).Flush()
			select {
			case m := <-messages:
				_, _ = io.WriteString(w, strings.ReplaceAll(m, "PREFIX", r.FormValue("prefix")))
			case <-r.Context().Done():
				return
			}
		}
	}))
	defer s.Close()
	defer s.CloseClientConnections()
	at := cluster.Node{ID: "n1", Ports: cluster.Ports{"client": s.Listener.Addr().String()}}
	sys := New(read(t, `system: tiny
promise: {consistency: none}
ports: {client: 0}
processes: {server: {binary: /bin/true}}
objects:
  register:
    follow:
      http: GET /?after={{.Value}}&prefix={{.Key}}
      stream: {items: events, compacted: oldest, canceled: over}
      answers: [{status: 200, is: ok, value: .}]
`), Options{OldData: true})
	lastClient := sys.Open(at, history.OnRegister)
	follow := func(after uint64) (history.Output, error) {
		c := sys.Open(at, history.OnRegister)
		defer c.Close()
		return c.Invoke(t.Context(), history.Input{F: history.Follow, Key: "k", Value: history.Cursor{After: after}.Value()})
	}
	open := func(after uint64) {
		_, err := follow(after)
		require.NoError(t, err)
		require.EqualValues(t, history.Int(int64(after)), <-opened)
	}
	await := func(after uint64) (history.Output, error) {
		for ; ; time.Sleep(time.Millisecond) {
			out, err := follow(after)
			require.Empty(t, opened, "the stream stays open")
			if err != nil || out != (history.Output{Value: "[]"}) {
				return out, err
			}
		}
	}

	open(3)
	messages <- `{"over": false}{"events": [[4, "PREFIX1", 7], [5, "PREFIX1", null]]}`
	out, err := await(3)
	require.NoError(t, err)
	require.Equal(t, history.Output{Value: `[[4,"k1",7],[5,"k1",null]]`}, out)
	messages <- `{"oldest": "9", "over": true}`
	out, err = await(5)
	require.NoError(t, err)
	require.Equal(t, history.Output{Value: `[]`, Revision: 9}, out)
	<-closed

	open(8)
	messages <- `{"over": true}`
	_, err = await(8)
	require.ErrorContains(t, err, "canceled the watch")
	<-closed

	open(8)
	open(20) // another cursor needs another stream
	<-closed
	s.CloseClientConnections()
	_, err = await(20)
	require.ErrorIs(t, err, cluster.ErrNoEffect)
	<-closed

	open(20)
	require.NoError(t, lastClient.Close())
	<-closed
}

func TestBatchesAndRangesKeepToTheKeyPrefix(t *testing.T) {
	asked := make(chan string, 1)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked <- r.URL.RawQuery
		if r.FormValue("at") == "1" {
			w.WriteHeader(http.StatusGone)
		}
		if r.FormValue("at") == "0" {
			w.WriteHeader(http.StatusNotFound)
		}
		fmt.Fprintf(w, `{"at": 9, "found": [[4, "%s1", 7]]}`, r.FormValue("prefix"))
	}))
	defer s.Close()
	sys := New(read(t, `system: tiny
promise: {consistency: none}
ports: {client: 0}
processes: {server: {binary: /bin/true}}
objects:
  register:
    batch:
      http: POST /?{{range .Changes}}{{.Key}}={{.Value}}&{{end}}
      answers: [{status: 200, is: ok, revision: at}]
    range:
      http: GET /?prefix={{.Key}}&at={{.Value}}
      answers: [{status: 200, is: ok, value: found}, {status: 410, is: compacted}, {status: 404, is: absent, revision: at}]
`), Options{OldData: true}).(*System)
	client := sys.Open(cluster.Node{ID: "n1", Ports: cluster.Ports{"client": s.Listener.Addr().String()}}, history.OnRegister)
	defer client.Close()

	for _, c := range []struct {
		f       history.Func
		value   history.Value
		request string
		want    history.Output
	}{
		{history.Batch, `[["ka",7],["kb",null]]`, "*ka=7&*kb=&", history.Output{Revision: 9}},
		{history.Range, `["kb",5]`, "prefix=*kb&at=5", history.Output{Value: `[[4,"kb1",7]]`}},
		{history.Range, `["kb",0]`, "prefix=*kb&at=0", history.Output{Value: `[]`, Revision: 9}},
		{history.Range, `["kb",1]`, "prefix=*kb&at=1", history.Output{Value: `"compacted"`}},
	} {
		out, err := client.Invoke(t.Context(), history.Input{F: c.f, Key: "k", Value: c.value})
		require.NoError(t, err)
		require.Equal(t, c.want, out)
		require.Equal(t, c.request, strings.ReplaceAll(<-asked, sys.KeyPrefix(), "*"))
	}
}
