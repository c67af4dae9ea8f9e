package agent

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testport"
)

func TestRelayForwardsConnections(t *testing.T) {
	near, far := net.Pipe()
	served := make(chan error, 1)
	go func() { served <- ServeRelay(far) }()
	relay, err := NewRelay(near)
	require.NoError(t, err)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		size, err := io.Copy(io.Discard, r.Body)
		fmt.Fprint(w, size, err)
	}))
	t.Cleanup(server.Close)

	dial := func(ctx context.Context, _, to string) (net.Conn, error) { return relay.Dial(ctx, to) }
	client := &http.Client{Transport: &http.Transport{DialContext: dial}}
	t.Cleanup(client.CloseIdleConnections)
	for range 3 {
		answer, err := client.Post(server.URL, "", strings.NewReader(strings.Repeat("x", 1<<20)))
		require.NoError(t, err)
		said, err := io.ReadAll(answer.Body)
		require.NoError(t, err)
		require.NoError(t, answer.Body.Close())
		require.Equal(t, "1048576 <nil>", string(said))
	}

	_, err = relay.Dial(t.Context(), testport.Reserve(t))
	require.ErrorIs(t, err, syscall.ECONNREFUSED)
	require.NoError(t, relay.Close())
	require.NoError(t, <-served)
	_, err = relay.Dial(t.Context(), server.Listener.Addr().String())
	require.Error(t, err)
}
