package declared

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/internal/declaredtest"
	"senkei/history"
)

var discardLog = log.New(io.Discard, "", 0)

// generatedFiles returns the certificates that d generates for a sample node, n2. They suit both a server and a client.
func generatedFiles(d *Description) map[string]string {
	return d.Launch(cluster.Endpoint{}, description.LaunchOptions{}).Files
}

// startTLSServer serves with the certificates that d generates for a node, and requires a client certificate. It
// returns the address.
func startTLSServer(t *testing.T, d *Description, handler http.Handler) string {
	files := generatedFiles(d)
	pair, err := tls.X509KeyPair([]byte(files["tls/cert.pem"]), []byte(files["tls/key.pem"]))
	require.NoError(t, err)
	pool := x509.NewCertPool()
	require.True(t, pool.AppendCertsFromPEM([]byte(files["tls/ca.pem"])))
	server := httptest.NewUnstartedServer(handler)
	server.EnableHTTP2 = true
	server.Config.ErrorLog = discardLog
	server.TLS = &tls.Config{
		Certificates: []tls.Certificate{pair}, ClientCAs: pool, ClientAuth: tls.RequireAndVerifyClientCert,
	}
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func TestHTTPSVerifiesBothSides(t *testing.T) {
	issuer := read(t, declaredtest.TinyWith("tls: {generate: true}"))
	address := startTLSServer(t, issuer, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	files := generatedFiles(issuer)
	folder := t.TempDir()
	for name, text := range map[string]string{
		"ca.pem": files["tls/ca.pem"], "cert.pem": files["tls/cert.pem"], "key.pem": files["tls/key.pem"],
		"other.pem": generatedFiles(read(t, declaredtest.TinyWith("tls: {generate: true}")))["tls/ca.pem"],
	} {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600))
	}
	const identity = "cert: cert.pem, key: key.pem"
	for _, row := range []struct {
		tls, endpoints string
		want           history.Outcome
	}{
		{"ca: ca.pem, " + identity, "", history.OK},
		{"ca: ca.pem, server-name: n2, " + identity, "", history.OK},
		{"enabled: false, ca: ca.pem, " + identity, "https://" + address, history.OK},
		{"ca: ca.pem, server-name: n9, " + identity, "", history.Failed},
		{"ca: other.pem, " + identity, "", history.Failed},
		{identity, "", history.Failed},
		{"verify: true, " + identity, "", history.Failed},
		{"verify: false, " + identity, "", history.OK},
		{"ca: ca.pem", "", history.Unknown},
		{"enabled: false, ca: ca.pem, " + identity, "", history.Unknown},
		{"ports: [peer], ca: ca.pem, " + identity, "", history.Unknown},
	} {
		text := declaredtest.TinyWith("tls: {"+row.tls+"}") + fmt.Sprintf("endpoints: %q\n", row.endpoints)
		d, err := description.Read([]byte(text), "tiny.yaml", folder, nil)
		require.NoError(t, err)
		_, err = invoke(t, New(d, Options{}), clientAt(address), history.OnRegister,
			history.Input{F: history.Write, Key: "k", Value: "1"})
		got := cluster.OutcomeOf(err)
		if row.tls == "ca: ca.pem" && got == history.Failed {
			continue // TLS 1.3 refuses a client after the handshake, so the alert races with the request
		}
		require.Equal(t, row.want, got, "%s: %v", row.tls, err)
	}

	// A key is refused even if all users may read it.
	t.Chdir(folder)
	require.NoError(t, os.Chmod("key.pem", 0o644))
	require.NoError(t, os.Chmod("cert.pem", 0o644))

	d, err := description.Read([]byte(declaredtest.TinyDescription), "tiny.yaml", folder, nil)
	require.NoError(t, err)
	_, err = d.Beside("key.pem")
	require.ErrorContains(t, err, "holds a private key")
	_, err = d.Beside("cert.pem")
	require.NoError(t, err)
}

func TestRulesReadResponseHeaders(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("ETag", `"abc"`)
		w.Header().Set("X-Seen", r.Header.Get("If-Match")+r.Header.Get("X-Client"))
		_, _ = io.WriteString(w, `{"header": {"revision": 3}}`)
	}))
	defer server.Close()
	d := read(t, `system: headers
promise: {consistency: linearizable}
ports: {client: 0}
processes: {server: {binary: sh}}
clients: {headers: {X-Client: "!"}}
objects:
  register:
    read:
      steps:
        - http: GET /
          answers:
            - {has: "header:X-Absent", is: fail}
            - {where: {"header:x-seen": "!"}, is: next, take: {etag: {header: ETag}}}
        - http: GET /
          headers: {"If-{{if .Taken.etag}}Match{{end}}": "{{.Taken.etag}}"}
          answers:
            - is: ok
              value: header:X-Seen
              as: string
              revision: header.revision
`)
	out, err := invoke(t, New(d, Options{}), clientAt(server.Listener.Addr().String()), history.OnRegister,
		history.Input{F: history.Read, Key: "k"})
	require.NoError(t, err)
	require.Equal(t, history.Output{Value: history.Text(`"abc"!`), Revision: 3}, out)
}
