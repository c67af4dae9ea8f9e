package docker

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
	"senkei/internal/base/dockerapi"
	"senkei/internal/dev/golden"
	"senkei/internal/dev/testdir"
)

// home gives the test an empty home directory with no daemon configured, and returns its path.
func home(t *testing.T) string {
	home := testdir.Short(t)
	t.Setenv("HOME", home)
	t.Setenv("XDG_RUNTIME_DIR", filepath.Join(home, "run"))
	for _, name := range []string{
		"DOCKER_HOST", "DOCKER_CONTEXT", "DOCKER_CONFIG", "DOCKER_CERT_PATH", "DOCKER_TLS_VERIFY", "DOCKER_API_VERSION",
	} {
		t.Setenv(name, "")
	}
	return home
}

// fakeDaemon returns a handler that identifies itself by reporting name as its operating system.
func fakeDaemon(name string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Api-Version", "1.41")
		w.Header().Set("Ostype", name)
	})
}

// listen serves a daemon at a socket below the folder, and returns its URL.
func listen(t *testing.T, folder, path string, daemon http.Handler) string {
	path = filepath.Join(folder, path)
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	socket, err := net.Listen("unix", path)
	require.NoError(t, err)
	server := httptest.NewUnstartedServer(daemon)
	require.NoError(t, server.Listener.Close())
	server.Listener = socket
	server.Start()
	t.Cleanup(server.Close)
	return "unix://" + path
}

func put(t *testing.T, text string, path ...string) {
	file := filepath.Join(path...)
	require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o700))
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
}

func contextID(name string) string {
	sum := sha256.Sum256([]byte(name))
	return hex.EncodeToString(sum[:])
}

// createContext makes a Docker context as "docker context create" does.
func createContext(t *testing.T, home, name, host string, skip bool) {
	text := fmt.Sprintf(`{"Name":%q,"Metadata":{},"Endpoints":{"docker":{"Host":%q,"SkipTLSVerify":%t}}}`,
		name, host, skip)
	put(t, text, home, ".docker", "contexts", "meta", contextID(name), "meta.json")
}

func TestADaemonIsFoundAsTheDockerCommandFindsIt(t *testing.T) {
	home := home(t)
	for _, name := range []string{"desktop", "colima", "variable"} {
		createContext(t, home, name, listen(t, home, name, fakeDaemon(name)), false)
	}
	var said golden.Sentences
	asked := func(where string) { // the answer names the daemon
		said.Add(where, strings.ReplaceAll(fmt.Sprint(Available(t.Context())), home, "HOME"))
	}

	put(t, `{"auths":{},"currentContext":"desktop"}`, home, ".docker", "config.json")
	asked("the context of config.json is desktop")
	t.Setenv("DOCKER_CONTEXT", "colima")
	asked("DOCKER_CONTEXT is colima")
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(home, "variable"))
	asked("DOCKER_HOST is variable, and DOCKER_CONTEXT is colima")
	t.Setenv("DOCKER_HOST", "")
	t.Setenv("DOCKER_CONTEXT", "gone")
	asked("DOCKER_CONTEXT is gone")
	t.Setenv("DOCKER_CONTEXT", "")
	put(t, `{"currentContext":`, home, ".docker", "config.json")
	asked("config.json is cut off")
	said.Equal(t, "daemons")
}

func TestTheCertificatesOfAContextAreUsed(t *testing.T) {
	home := home(t)
	server := httptest.NewTLSServer(fakeDaemon("linux"))
	t.Cleanup(server.Close)
	host := "tcp://" + strings.TrimPrefix(server.URL, "https://")
	t.Setenv("DOCKER_CONTEXT", "secured")
	createContext(t, home, "secured", host, true)
	require.NoError(t, Available(t.Context()))
	createContext(t, home, "secured", host, false)
	require.Error(t, Available(t.Context()), "without a certificate")
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	put(t, string(ca), home, ".docker", "contexts", "tls", contextID("secured"), "docker", "ca.pem")
	require.NoError(t, Available(t.Context()))
}

func TestSSHHostIsRejectedWithWorkaround(t *testing.T) {
	home := home(t)
	t.Setenv("DOCKER_HOST", "ssh://me@far:2222")
	golden.Says(t, Available(t.Context()))
	t.Setenv("DOCKER_HOST", "")
	createContext(t, home, "far", "ssh://far", false)
	t.Setenv("DOCKER_CONTEXT", "far")
	golden.Says(t, Available(t.Context()))
}

func TestPermissionErrorSuggestsFix(t *testing.T) {
	refused := &net.OpError{Op: "dial", Err: os.NewSyscallError("connect", fs.ErrPermission)}
	golden.Says(t, dockerapi.ExplainError(refused))
}

func TestDisksAreNotOfferedWhereTheDaemonDoesNotSeeThem(t *testing.T) {
	home(t)
	for mountpoint, want := range map[string]string{
		t.TempDir():      "",
		"/nowhere/_data": "cannot see the disks created here",
	} {
		var removed atomic.Bool
		t.Setenv("DOCKER_HOST", listen(t, testdir.Short(t), "d",
			http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method == http.MethodDelete && strings.HasSuffix(r.URL.Path, "/volumes/v") {
					removed.Store(true)
				}
				fmt.Fprintf(w, `{"Name":"v","Mountpoint":%q}`, mountpoint)
			})))
		err := dockerapi.WithDaemon(t.Context(), checkSharesFiles)
		if want == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, want)
		}
		require.True(t, removed.Load())
	}
}

func TestDisksAreOfferedWhereTheDaemonIsSlowToWrite(t *testing.T) {
	ctx, expire := context.WithCancel(t.Context())
	defer expire()
	mountpoint := t.TempDir()

	var removed atomic.Bool
	cli := connect(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.Method {
		case http.MethodPost:
			expire()
		case http.MethodDelete:
			removed.Store(true)
		}
		fmt.Fprintf(w, `{"Name":"v","Mountpoint":%q}`, mountpoint)
	})

	require.NoError(t, checkSharesFiles(ctx, cli))
	require.True(t, removed.Load())

	// A daemon that does not even answer in time gets no volume.
	removed.Store(false)
	require.Error(t, checkSharesFiles(ctx, cli))
	require.False(t, removed.Load())
}

func TestFaultsThatTheDaemonLacksAreKnown(t *testing.T) {
	limits := []cluster.Capability{cluster.CanSlow, cluster.CanLimitMemory}
	all := append(slices.Clone(limits), cluster.CanPause)
	for name, daemon := range map[string]struct {
		info        string
		lacksUpdate bool
		want        []cluster.Capability
	}{
		"Docker":                      {info: `{"CgroupDriver":"cgroupfs","CpuCfsQuota":true,"MemoryLimit":true}`},
		"Docker without cgroups":      {info: `{"CgroupDriver":"none"}`, want: all},
		"Docker without a controller": {info: `{"CgroupDriver":"systemd","MemoryLimit":true}`, want: limits[:1]},
		"old Podman":                  {info: `{"Rootless":false}`, lacksUpdate: true, want: limits},
		"rootless Podman":             {info: `{"Rootless":true,"CgroupDriver":"systemd","CgroupVersion":"2"}`},
		"rootless Podman, cgroup v1":  {info: `{"Rootless":true,"CgroupDriver":"systemd","CgroupVersion":"1"}`, want: all},
	} {
		cli := connect(t, func(w http.ResponseWriter, r *http.Request) {
			switch {
			case strings.HasSuffix(r.URL.Path, "/info"):
				fmt.Fprint(w, daemon.info)
			case daemon.lacksUpdate:
				http.NotFound(w, r)
			default:
				http.Error(w, "no such container: "+r.URL.Path, http.StatusNotFound)
			}
		})
		require.ElementsMatch(t, daemon.want, slices.Collect(maps.Keys(probeLacks(t.Context(), cli))), name)
	}
}
