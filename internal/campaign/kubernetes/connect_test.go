package kubernetes

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnOldClusterIsRefusedAfterAnOIDCLogin(t *testing.T) {
	token := "e30." + base64.RawURLEncoding.EncodeToString([]byte(`{"exp":9999999999}`)) + ".e30"
	var deleted atomic.Bool
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer "+token {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		deleted.Store(r.Method == http.MethodDelete)
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"apiVersion":"batch/v1","kind":"Job","metadata":{"name":"a"}}`) // no backoffLimitPerIndex
	}))
	defer server.Close()
	path := filepath.Join(t.TempDir(), "config")
	require.NoError(t, os.WriteFile(path, fmt.Appendf(nil, `current-context: c
contexts: [{name: c, context: {cluster: c, user: u, namespace: ns}}]
clusters: [{name: c, cluster: {server: %[1]q, insecure-skip-tls-verify: true}}]
users: [{name: u, user: {auth-provider: {name: oidc, config: {client-id: c, idp-issuer-url: %[1]q, id-token: %[2]q}}}}]
`, server.URL, token), 0o600))
	t.Setenv("KUBECONFIG", path)

	w := newFakeCluster(t, 1)
	var err error
	w.cluster, err = Connect()
	require.NoError(t, err)
	require.ErrorContains(t, w.run(t.Context()), "1.29 or later")
	require.True(t, deleted.Load())
}
