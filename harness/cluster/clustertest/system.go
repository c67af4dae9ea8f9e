package clustertest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"senkei/harness/cluster"
	"senkei/history"
)

// The operations that the suite's echonode system supports, in addition to history.Read and history.Write.
// Reads and writes ignore their key, because each node has only one register.
const (
	// Each heartbeat carries a sequence number. A [Heard] operation returns the latest one that the node got
	// from a peer, or 0 if it got none. The operation's key is the peer's name.
	Heard history.Func = "heard"
	// Crash makes the node exit with status 1.
	Crash history.Func = "crash"
	// Save makes the node change its register, which must have been written, and sync it in the background. The
	// operation's key says how: "fsync", "dsync" for a file with O_DSYNC, or "msync" for a mapping. The node logs "saved"
	// when the sync has ended.
	Save history.Func = "save"
)

// System returns a minimal system for the suite to run, whose nodes are the echonode program. It builds the
// program as a static binary, which is removed when the test ends.
//
// The system has no leader. It has a second version of its binary, so that upgrades can be tested.
func System(t testing.TB) cluster.System {
	t.Helper()
	path := filepath.Join(t.TempDir(), "echonode")
	binary, err := buildEchonode()
	if err != nil {
		t.Fatal(err)
	}

	// One more byte changes the hash of the second version, but not its behaviour.
	next := path + "-new"
	err = errors.Join(os.WriteFile(path, binary, 0o755), os.WriteFile(next, slices.Concat(binary, []byte{0}), 0o755))
	if err != nil {
		t.Fatal(err)
	}
	return cluster.Upgradable(system{path}, map[string]string{"echo": next})
}

// buildEchonode returns the contents of the echonode executable. It links the program once for all tests.
var buildEchonode = sync.OnceValues(func() ([]byte, error) {
	dir, err := os.MkdirTemp("", "echonode-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)

	path := filepath.Join(dir, "echonode")
	build := exec.Command("go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", path,
		"senkei/harness/cluster/clustertest/echonode")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("build echonode: %w\n%s", err, out)
	}
	return os.ReadFile(path)
})

type system struct{ path string }

func (system) Name() string { return "echo" }

func (system) Ports() []cluster.Port { return []cluster.Port{{Name: "client"}, {Name: "peer"}} }

func (s system) Launch(e cluster.Endpoint) cluster.Launch {
	var peers []string
	for _, id := range e.Nodes {
		peers = append(peers, fmt.Sprintf("%s=%s", id, e.Peers[id]["peer"]))
	}
	return cluster.Launch{Processes: []cluster.Process{{Binary: s.path, Args: []string{
		"-id", string(e.ID), "-peer-listen", e.Listen["peer"], "-client-listen", e.Listen["client"],
		"-peers", strings.Join(peers, ","), "-data", e.DataDir,
	}}}}
}

func (system) Functions(history.Object) []history.Func {
	return []history.Func{history.Read, history.Write, Heard, Crash, Save}
}

func (system) Open(at cluster.Node, _ history.Object) cluster.Client {
	return &client{url: "http://" + at.Ports["client"], http: &http.Client{Transport: &http.Transport{}}}
}

func (s system) Ready(ctx context.Context, at cluster.Node) error {
	c := &client{
		url:  "http://" + at.Ports["client"],
		http: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}},
	}
	_, err := c.do(ctx, http.MethodGet, "/register", "")
	return err
}

type client struct {
	url  string
	http *http.Client
}

func (c *client) Invoke(ctx context.Context, in history.Input) (history.Output, error) {
	var value string
	var err error
	switch in.F {
	case history.Read:
		value, err = c.do(ctx, http.MethodGet, "/register", "")
	case history.Write:
		_, err = c.do(ctx, http.MethodPut, "/register", string(in.Value))
	case Heard:
		value, err = c.do(ctx, http.MethodGet, "/heard/"+in.Key, "")
	case Crash:
		_, err = c.do(ctx, http.MethodPost, "/crash", "")
	case Save:
		_, err = c.do(ctx, http.MethodPost, "/save/"+in.Key, "")
	default:
		err = fmt.Errorf("%s: %w", in.F, cluster.ErrNoEffect)
	}
	return history.Output{Value: history.Value(value)}, err
}

func (c *client) do(ctx context.Context, method, path, body string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, method, c.url+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	resp, err := c.http.Do(req)
	if failed, ok := errors.AsType[*net.OpError](err); ok && failed.Op == "dial" {
		return "", fmt.Errorf("%w: %w", err, cluster.ErrNoEffect)
	}
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %s", method, path, resp.Status, answer)
	}
	return string(answer), err
}

func (c *client) Close() error {
	c.http.CloseIdleConnections()
	return nil
}
