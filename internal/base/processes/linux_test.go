//go:build linux && !portable

package processes

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

func TestAHeldThreadIsStoppedOnlyWithItsProcess(t *testing.T) {
	if os.Getenv("IDLE_CHILD") != "" {
		fmt.Println("ready")
		_, _ = io.Copy(io.Discard, os.Stdin)
		return
	}
	cmd := exec.Command(os.Args[0], "-test.run="+t.Name())
	cmd.Env = append(os.Environ(), "IDLE_CHILD=1")
	_, err := cmd.StdinPipe()
	require.NoError(t, err)
	stdout, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	defer func() { _, _ = cmd.Process.Kill(), cmd.Wait() }()
	_, err = stdout.Read(make([]byte, 1))
	require.NoError(t, err)

	p := Process{ID: cmd.Process.Pid}
	runtime.LockOSThread() // a tracer is a thread
	defer runtime.UnlockOSThread()
	if err := unix.PtraceSeize(p.ID); err != nil {
		t.Skipf("needs ptrace: %v", err)
	}
	require.NoError(t, unix.PtraceInterrupt(p.ID))
	_, err = unix.Wait4(p.ID, nil, unix.WALL, nil)
	require.NoError(t, err)
	stopped, _, err := p.Threads()
	require.NoError(t, err)
	require.Zero(t, stopped)
	require.False(t, p.IsStopped())

	require.NoError(t, p.send(Stop))
	require.Eventually(t, func() bool {
		stopped, all, err := p.Threads()
		return err == nil && stopped == all
	}, 30*time.Second, 10*time.Millisecond)
	require.True(t, p.IsStopped())
}
