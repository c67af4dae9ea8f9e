package systemcheck

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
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

func read(t *testing.T, text string) *description.Description {
	d, err := description.Read([]byte(text), "tiny.yaml", "/folder", nil)
	require.NoError(t, err)
	return d
}

// readInTempDir is like read, for a description that has a folder of its own.
func readInTempDir(t *testing.T, text string) *description.Description {
	d, err := description.Read([]byte(text), "tiny.yaml", t.TempDir(), nil)
	require.NoError(t, err)
	return d
}

func clientAt(address string) cluster.Node {
	return cluster.Node{ID: "n1", Ports: cluster.Ports{"client": address}}
}
