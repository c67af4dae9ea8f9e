package docker

import (
	"encoding/pem"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTLSVerifyAloneUsesTheDefaultCertificates(t *testing.T) {
	home := home(t)
	server := httptest.NewTLSServer(fakeDaemon("linux"))
	defer server.Close()
	t.Setenv("DOCKER_HOST", "tcp://"+strings.TrimPrefix(server.URL, "https://"))
	t.Setenv("DOCKER_TLS_VERIFY", "1")
	require.ErrorContains(t, Available(t.Context()), "ca.pem")
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	put(t, string(ca), home, ".docker", "ca.pem")
	require.NoError(t, Available(t.Context()))
}
