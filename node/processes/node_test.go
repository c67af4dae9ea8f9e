//go:build linux

package processes

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"senkei/internal/dev/testlevel"
	"senkei/internal/dev/testport"
	"senkei/node/api"
	"senkei/node/raft"
)

// node is one node and, while it runs, its process.
type node struct {
	t            *testing.T
	id           raft.ID
	peer, client string   // host:port
	data, log    string   // the data directory and the log file
	args         []string // extra flags
	binary       string   // the executable; empty for the current version
	access       api.Options
	cmd          *exec.Cmd
	exited       chan struct{} // closed when the process has exited and was reaped
}

// newNode creates a node without starting it. Its data directory is under dir.
func newNode(t *testing.T, id raft.ID, dir string) *node {
	testlevel.Slow(t, testlevel.Process)
	n := &node{
		t: t, id: id, peer: testport.Reserve(t), client: testport.Reserve(t),
		data: filepath.Join(dir, string(id)), log: filepath.Join(dir, string(id)+".log"),
	}
	t.Cleanup(n.kill)
	return n
}

// start starts the process. The kernel kills it when the tests die, however that happens.
func (n *node) start() {
	n.t.Helper()
	path := n.binary
	if path == "" {
		path = current(n.t)
	}
	says, err := os.OpenFile(n.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	require.NoError(n.t, err)
	defer says.Close() // the process has its own descriptor
	n.cmd = exec.Command(path, append([]string{
		"--id", string(n.id), "--peer-listen", n.peer, "--client-listen", n.client, "--data", n.data,
	}, n.args...)...)
	n.cmd.Env = append(n.cmd.Environ(), "GOGC=100") // make raises it, and a test measures the memory
	n.cmd.Stdout, n.cmd.Stderr = says, says
	n.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	require.NoError(n.t, n.cmd.Start())
	n.exited = make(chan struct{})
	go func(cmd *exec.Cmd, exited chan<- struct{}) { // ends with the process, which kill waits for
		_ = cmd.Wait() // exitCode reports the result
		close(exited)
	}(n.cmd, n.exited)
}

// kill sends SIGKILL, if the process runs, and waits until it is gone.
func (n *node) kill() {
	if n.cmd == nil {
		return
	}
	_ = n.cmd.Process.Kill() // an error means that it has already exited
	<-n.exited
}

// stop ends the node as an operator would, and requires that it ends cleanly.
func (n *node) stop() {
	n.t.Helper()
	require.NoError(n.t, n.cmd.Process.Signal(syscall.SIGTERM))
	require.Zero(n.t, n.exitCode(), "%s did not stop cleanly: %s", n.id, n.logTail())
}

// exitCode waits until the process ends by itself.
func (n *node) exitCode() int {
	n.t.Helper()
	select {
	case <-n.exited:
	case <-time.After(waitMax):
		require.Fail(n.t, "the process does not end", "%s: %s", n.id, n.logTail())
	}
	return n.cmd.ProcessState.ExitCode()
}

// logs returns the node's output over all its restarts.
func (n *node) logs() string {
	said, err := os.ReadFile(n.log)
	require.NoError(n.t, err)
	return string(said)
}

// logTail returns the end of that output, for failure messages.
func (n *node) logTail() string {
	const tailBytes = 2000
	said, err := os.ReadFile(n.log)
	if err != nil {
		return err.Error()
	}
	said = bytes.TrimSpace(said)
	return string(said[max(0, len(said)-tailBytes):])
}

// open returns a client for this node with the given number of retries.
func (n *node) open(retries int) *api.Client {
	client := n.connect(retries)
	n.t.Cleanup(func() { _ = client.Close() })
	return client
}

// connect returns such a client for the caller to close.
func (n *node) connect(retries int) *api.Client {
	options := n.access
	options.Forward, options.Retries = true, retries
	return api.NewClient(n.client, options)
}

// status returns the node's status. It fails the test if the node has exited.
func (n *node) status() (api.Status, error) {
	select {
	case <-n.exited:
		require.Fail(n.t, "the process has ended", "%s: %s", n.id, n.logTail())
	default:
	}
	client := api.NewClient(n.client, n.access)
	defer client.Close()
	status, err := client.Status(n.t.Context())
	if err != nil {
		err = fmt.Errorf("ask %s: %w", n.id, err)
	}
	return status, err
}

// awaitLog waits until the node's output matches a regular expression.
func (n *node) awaitLog(pattern string) {
	n.t.Helper()
	wanted := regexp.MustCompile(pattern)
	await(n.t, func() error {
		if !wanted.MatchString(n.logs()) {
			return fmt.Errorf("%s has not logged %q: %s", n.id, pattern, n.logTail())
		}
		return nil
	})
}

// awaitUnhealthy waits until the node's /healthz reports a failure.
func (n *node) awaitUnhealthy() {
	n.t.Helper()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	await(n.t, func() error {
		response, err := client.Get("http://" + n.client + "/healthz")
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode == http.StatusOK {
			return fmt.Errorf("%s reports that it is healthy: %s", n.id, n.logTail())
		}
		return nil
	})
}
