package declared

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
	"senkei/internal/dev/testport"
)

func TestSecretsReachTheServerAndNoMessage(t *testing.T) {
	t.Setenv("TEST_TOKEN", "hunter2/hunter2")
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer hunter2/hunter2" {
			return
		}
		w.WriteHeader(http.StatusForbidden)
		// The second copy straddles the place where messages are truncated.
		_, _ = io.WriteString(w, r.Header.Get("Authorization")+strings.Repeat(" ", 162)+r.Header.Get("Authorization"))
	}))

	// The last requests must be refused, so the port must outlast the server.
	listener, err := net.Listen("tcp", testport.Reserve(t))
	require.NoError(t, err)
	require.NoError(t, server.Listener.Close())
	server.Listener = listener
	server.Start()

	at := clientAt(server.Listener.Addr().String())
	d := read(t, declaredtest.SecretDescription)
	require.NoError(t, d.CheckSecrets())
	var messages []string
	sys := New(d, Options{Trace: func(_ context.Context, e Exchange) { messages = append(messages, fmt.Sprint(e)) }})
	ask := func() {
		_, err := invoke(t, sys, at, history.OnRegister, history.Input{F: history.Write, Key: "k", Value: "1"})
		require.Equal(t, history.Failed, cluster.OutcomeOf(err))
		_, statusErr := sys.(cluster.LeaderView).Status(t.Context(), at)
		messages = append(messages, err.Error(), statusErr.Error())
	}
	ask()
	messages = append(messages, sys.Ready(t.Context(), at).Error())
	server.Close()
	ask()
	for _, message := range messages {
		require.Contains(t, message, "$TEST_TOKEN")
		require.NotRegexp(t, "hunter|dW50ZXI", message)
	}
}
