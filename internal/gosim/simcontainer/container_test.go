package simcontainer

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/docker/docker/client"
	"github.com/stretchr/testify/require"
)

func TestAClosedOutputStopsTheCommandSilently(t *testing.T) {
	signals := make(chan string, 3)
	daemon := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		signals <- r.URL.Query().Get("signal")
	}))
	defer daemon.Close()
	docker, err := client.NewClientWithOpts(client.WithHost("tcp://" + daemon.Listener.Addr().String()))
	require.NoError(t, err)
	defer docker.Close()

	c := &Container{docker: docker, id: "sim"}
	reader, closed := io.Pipe()
	require.NoError(t, reader.Close())
	var stderr strings.Builder
	for _, to := range []io.Writer{closed, &stderr, closed} {
		_, err := io.WriteString(outputWriter{to: to, container: c}, "senkei: stopping")
		require.NoError(t, err)
	}

	require.ErrorIs(t, c.writeErr, io.ErrClosedPipe)
	require.Empty(t, stderr.String())
	require.Len(t, signals, 1)
	require.Equal(t, "15", <-signals)
}
