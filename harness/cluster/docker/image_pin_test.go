package docker

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/docker/docker/client"
	"github.com/stretchr/testify/require"
)

func TestAnImageThatIsRemovedWhileBeingPinnedIsMadeAgain(t *testing.T) {
	var loads atomic.Int32
	var isPresent atomic.Bool
	daemon := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch path := r.URL.Path; {
		case strings.HasSuffix(path, "/images/load"):
			_, _ = io.Copy(io.Discard, r.Body)
			loads.Add(1)
			isPresent.Store(true)
		case strings.HasSuffix(path, "/images/json"):
			fmt.Fprint(w, `[]`)
		case strings.HasSuffix(path, "/containers/create"):
			isPresent.Store(loads.Load() > 1) // another run removes the first image at this moment
			fmt.Fprint(w, `{"Id":"pin"}`)
		case strings.HasSuffix(path, "/containers/pin/json"):
			fmt.Fprintf(w, `{"Image":"image-%d"}`, loads.Load())
		case isPresent.Load():
			fmt.Fprintf(w, `{"Id":"image-%d"}`, loads.Load())
		default:
			http.NotFound(w, r)
		}
	}))
	defer daemon.Close()

	cli, err := client.NewClientWithOpts(client.WithHost("tcp://" + daemon.Listener.Addr().String()))
	require.NoError(t, err)
	defer cli.Close()
	binary := filepath.Join(t.TempDir(), "agent")
	require.NoError(t, os.WriteFile(binary, nil, 0o755))

	c := &Cluster{cli: cli}
	id, err := c.ensureImage(t.Context(), agentRecipe(binary), func(string) {})
	require.NoError(t, err)
	require.Equal(t, "image-2", id)
}
