package main

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/docker/docker/pkg/stdcopy"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/agent"
	"senkei/internal/dev/testport"
	"senkei/internal/run/binaries"
)

// foreignDaemon is a Docker daemon of another architecture. It keeps the last image that it was sent, and ends the run
// by refusing the first volume.
type foreignDaemon struct {
	ip string // of every container

	mu      sync.Mutex
	network string
	image   []byte
}

// startForeignDaemon returns a new daemon and its address. It also answers for the agents of all nodes.
func startForeignDaemon(t *testing.T) (*foreignDaemon, string) {
	// The agents' port is fixed, so each test process takes a loopback address of its own.
	d := &foreignDaemon{ip: fmt.Sprintf("127.1.%d.%d", os.Getpid()>>7&255, 1+os.Getpid()&127)}
	listener, err := net.Listen("tcp", net.JoinHostPort(d.ip, "61070"))
	require.NoError(t, err)
	agents := &httptest.Server{Listener: listener, Config: &http.Server{Handler: d}}
	agents.Start()
	t.Cleanup(agents.Close)

	server := httptest.NewServer(d)
	t.Cleanup(server.Close)
	return d, server.Listener.Addr().String()
}

// serveRelay answers a request to attach to the relay's container, and runs the relay.
func serveRelay(w http.ResponseWriter) {
	conn, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer conn.Close()

	fmt.Fprint(conn, "HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n")
	_ = agent.ServeRelay(struct {
		io.Reader
		io.Writer
		io.Closer
	}{buffered, stdcopy.NewStdWriter(conn, stdcopy.Stdout), conn})
}

func (d *foreignDaemon) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if strings.HasSuffix(r.URL.Path, "/attach") {
		serveRelay(w)
		return
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	is := func(suffix string) bool { return strings.HasSuffix(r.URL.Path, suffix) }
	switch {
	case is("/version"):
		fmt.Fprint(w, `{"Arch":"riscv64"}`)
	case is("/networks/create"):
		var network struct{ Name string }
		_ = json.NewDecoder(r.Body).Decode(&network)
		d.network = network.Name
		fmt.Fprint(w, `{}`)
	case is("/images/load"):
		d.image, _ = io.ReadAll(r.Body)
	case is("/images/json"), is("/containers/json"), is("/networks"):
		fmt.Fprint(w, `[]`)
	case is("/images/pinned/json"):
		fmt.Fprint(w, `{}`)
	case strings.Contains(r.URL.Path, "/images/"):
		http.Error(w, `{"message":"no such image"}`, http.StatusNotFound)
	case is("/volumes/create"):
		http.Error(w, `{"message":"the mock ends here"}`, http.StatusInternalServerError)
	case is("/containers/net/json"):
		fmt.Fprintf(w, `{"Image":"pinned","State":{"Running":true},"NetworkSettings":{
			"Networks":{%q:{"IPAddress":%q,"Gateway":"127.0.0.1"}}}}`, d.network, d.ip)
	default:
		fmt.Fprint(w, `{"Id":"net"}`)
	}
}

func untar(t *testing.T, archive []byte) map[string][]byte {
	files := map[string][]byte{}
	for r := tar.NewReader(bytes.NewReader(archive)); ; {
		header, err := r.Next()
		if err == io.EOF {
			return files
		}
		require.NoError(t, err)
		files[header.Name], err = io.ReadAll(r)
		require.NoError(t, err)
	}
}

func TestPackagedSenkeiBuildsForeignNodeImage(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("it runs the image's entry point on this machine")
	}
	built, dir := builtSenkei(t), t.TempDir()
	for _, name := range []string{"senkei", "senkei-linux-riscv64"} {
		require.NoError(t, binaries.LinkOrCopy(built, filepath.Join(dir, name)))
	}
	daemon, address := startForeignDaemon(t)
	run := exec.Command(filepath.Join(dir, "senkei"), "run", "--runtime", "docker", "--nodes", "3", "--nemesis", "kill")
	run.Dir = t.TempDir()
	run.Env = []string{"DOCKER_HOST=tcp://" + address, "HOME=" + dir, "TMPDIR=" + dir}
	out, _ := run.CombinedOutput()
	require.Contains(t, string(out), "the mock ends here")

	daemon.mu.Lock()
	image := untar(t, daemon.image)
	daemon.mu.Unlock()
	var manifest []struct{ Config string }
	require.NoError(t, json.Unmarshal(image["manifest.json"], &manifest))
	var config struct{ Config struct{ Entrypoint []string } }
	require.NoError(t, json.Unmarshal(image[manifest[0].Config], &config))
	entry := config.Config.Entrypoint[0]
	path := filepath.Join(t.TempDir(), filepath.Base(entry))
	require.NoError(t, os.WriteFile(path, untar(t, image["layer.tar"])[entry[1:]], 0o755))
	requireServes(t, path)
}

// requireServes starts an executable as a cluster of one node, and waits until it returns a value that it was given.
func requireServes(t *testing.T, path string) {
	peer, client := testport.Reserve(t), testport.Reserve(t)
	node := exec.Command(path, "--id", "n1", "--peers", "n1="+peer, "--client-listen", client, "--data", t.TempDir())
	require.NoError(t, node.Start())
	defer func() {
		_ = node.Process.Kill() // it may have exited
		_ = node.Wait()
	}()
	send := func(t require.TestingT, method, body string) string {
		request, err := http.NewRequest(method, "http://"+client+"/kv/greeting", strings.NewReader(body))
		require.NoError(t, err)
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		defer response.Body.Close()
		answer, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		require.Equal(t, http.StatusOK, response.StatusCode, "%s", answer)
		return string(answer)
	}
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		send(t, http.MethodPut, "hello")
		require.Contains(t, send(t, http.MethodGet, ""), "hello")
	}, time.Minute, 50*time.Millisecond)
}
