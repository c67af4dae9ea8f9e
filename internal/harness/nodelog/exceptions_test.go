package nodelog

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
	"senkei/internal/harness/rundir"
)

const traceback = "Traceback (most recent call last):\n  File \"a.py\", line 1\n    f()\n"

func exceptionsIn(t *testing.T, log string) string {
	dir := rundir.Dir(t.TempDir())
	require.NoError(t, os.MkdirAll(filepath.Dir(dir.NodeLog("n1")), 0o755))
	require.NoError(t, os.WriteFile(dir.NodeLog("n1"), []byte(log), 0o600))
	return DescribeExceptions(dir, []history.NodeID{"n1", "n2"}, Patterns{regexp.MustCompile("harmless")})
}

func TestTheMostFrequentExceptionIsQuoted(t *testing.T) {
	log := traceback + "KeyError\n" + traceback + "IndexError: 1\n" + traceback + "IndexError: 2\n"
	require.Contains(t, exceptionsIn(t, log), `3 in all. The most frequent: n1 logged "IndexError: 1" in line 8 of n1.log`)
}

func TestADeadThreadCountsOnce(t *testing.T) {
	for _, log := range []string{
		"Exception in thread Thread-1:\n" + traceback + "ConnectionRefusedError: no\n",
		"Exception in thread \"raft\" java.lang.NullPointerException\n\tat Raft.run\n",
		"thread 'tokio-runtime-worker' panicked at src/raft.rs:88:9:\nboom\n",
	} {
		require.Contains(t, exceptionsIn(t, log), " 1 in all", log)
	}
}

func TestRoutineExceptionsAreIgnored(t *testing.T) {
	require.Empty(t, exceptionsIn(t, traceback+"BrokenPipeError: x\n"+traceback+"KeyError: harmless\nValueError: handled\n"))
}
