package declared

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
	"senkei/internal/dev/golden"
)

func TestUnmatchedErrorCountsOnlyAfterSuccess(t *testing.T) {
	status, body := 500, "out of order"
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}))
	defer s.Close()
	sys := New(read(t, declaredtest.TinyDescription), Options{})
	at := cluster.Node{ID: "n1", Ports: cluster.Ports{"client": s.Listener.Addr().String()}}
	get := func() error {
		_, err := invoke(t, sys, at, history.OnRegister, history.Input{F: history.Read, Key: "k"})
		return err
	}
	require.ErrorIs(t, get(), cluster.ErrMayServe, "it may be asked in a wrong way")
	status, body = 200, `{"v": 7, "rev": 1}`
	require.NoError(t, get())
	status, body = 500, "out of order"
	err := get()
	golden.Says(t, err)
	require.NotErrorIs(t, err, cluster.ErrMayServe, "the store fails")
	status, body = 200, `{"value": 7}`
	require.ErrorIs(t, get(), cluster.ErrMayServe, "it answers, and not as if it failed")
}

func TestProtocolErrorIsNotUnavailability(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		conn, _, err := w.(http.Hijacker).Hijack()
		if err == nil {
			_, _ = io.WriteString(conn, "hello\r\n\r\n")
			_ = conn.Close()
		}
	}))
	defer s.Close()
	at := cluster.Node{ID: "n1", Ports: cluster.Ports{"client": s.Listener.Addr().String()}}
	_, err := invoke(t, New(read(t, declaredtest.TinyDescription), Options{}), at, history.OnRegister,
		history.Input{F: history.Read, Key: "k"})
	require.ErrorIs(t, err, cluster.ErrMayServe)
}

func TestAStoreThatIsStillStartingIsUnderstood(t *testing.T) {
	for _, status := range []int{502, 503, 504} {
		sys := New(read(t, declaredtest.TinyDescription), Options{})
		at := fixedServer(t, status, "starting", nil)
		_, err := invoke(t, sys, at, history.OnRegister, history.Input{F: history.Read, Key: "k"})
		require.Equal(t, history.Unknown, cluster.OutcomeOf(err), status)
		require.NotErrorIs(t, err, cluster.ErrMayServe, status)
	}
}
