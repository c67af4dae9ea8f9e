package launch

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// startNode starts a process in a node's folder, and returns when it has done its work. It lives until stop is called.
func startNode(t *testing.T, scratch, node, work string) (stop func()) {
	process := exec.Command("/bin/sh", "-c", work+"; echo done; read line")
	process.Dir = filepath.Join(scratch, hostPrefix+node, "data")
	require.NoError(t, os.MkdirAll(process.Dir, 0o755))

	stdin, err := process.StdinPipe()
	require.NoError(t, err)
	stdout, err := process.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, process.Start())

	_, err = bufio.NewReader(stdout).ReadString('\n')
	require.NoError(t, err)
	return func() {
		_ = stdin.Close()
		_ = process.Wait() // its read fails
	}
}

func TestTheBusiestNodeIsKnownEvenAfterItsRestart(t *testing.T) {
	scratch := t.TempDir()
	meter := newCPUMeter(scratch)
	meter.sample()
	require.Empty(t, meter.busiest())

	defer startNode(t, scratch, "n1", ":")()
	defer startNode(t, scratch, "n3", ":")()
	kill := startNode(t, scratch, "n2", "i=0; while [ $i -lt 100000 ]; do i=$((i+1)); done")
	meter.sample()
	kill()

	defer startNode(t, scratch, "n2", ":")()
	meter.sample()
	require.Regexp(t, `^n2, with [\d.]+ of the nodes' [\d.]+ CPU seconds$`, meter.busiest())
}
