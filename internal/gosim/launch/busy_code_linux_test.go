//go:build amd64 || arm64

package launch

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

const spinVariable = "SENKEI_TEST_SPIN"

var spins int

// spinForEver is hidden from the race detector, whose code in C would take the samples, and keeps no frame pointers.
//
//go:noinline
//go:norace
func spinForEver() {
	for {
		spins++
	}
}

func TestABusyProcessNamesItsFunction(t *testing.T) {
	if os.Getenv(spinVariable) != "" {
		fmt.Println("spinning")
		spinForEver()
	}
	if scope, _ := os.ReadFile("/proc/sys/kernel/yama/ptrace_scope"); len(scope) > 0 && scope[0] > '1' {
		t.Skip("this machine lets no process trace its children")
	}

	// A preempted goroutine may move to another thread, and runningThreads could then see each thread while it sleeps.
	process := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.timeout=1m")
	process.Env = append(os.Environ(), spinVariable+"=1", "GODEBUG=asyncpreemptoff=1")
	stdout, err := process.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, process.Start())
	defer func() {
		_ = process.Process.Kill()
		_ = process.Wait() // it was killed
	}()
	_, err = bufio.NewReader(stdout).ReadString('\n')
	require.NoError(t, err)

	require.Regexp(t, `^launch.spinForEver \(.*_test.go:\d+\)$`, busyFunction(process.Process.Pid))
	require.NotEmpty(t, runningThreads(process.Process.Pid), "the process goes on")
}
