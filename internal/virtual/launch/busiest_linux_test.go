package launch

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheBusiestNodeIsTheOneThatHasComputedMost(t *testing.T) {
	scratch := t.TempDir()
	require.Empty(t, busiestNode(scratch))

	for node, work := range map[string]string{"n1": ":", "n2": "i=0; while [ $i -lt 100000 ]; do i=$((i+1)); done", "n3": ":"} {
		process := exec.Command("/bin/sh", "-c", work+"; echo done; read line")
		process.Dir = filepath.Join(scratch, hostPrefix+node, "data")
		require.NoError(t, os.MkdirAll(process.Dir, 0o755))

		stdin, err := process.StdinPipe()
		require.NoError(t, err)
		stdout, err := process.StdoutPipe()
		require.NoError(t, err)
		require.NoError(t, process.Start())
		t.Cleanup(func() {
			_ = stdin.Close()
			_ = process.Wait() // the read fails
		})

		_, err = bufio.NewReader(stdout).ReadString('\n')
		require.NoError(t, err)
	}
	require.Regexp(t, `^n2, with [\d.]+ of the nodes' [\d.]+ CPU seconds$`, busiestNode(scratch))
}
