//go:build !portable

package docker

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// The test simulates a remote daemon. It reruns itself in a new network namespace, from which only the
// daemon's socket is reachable.
func TestRelayReachesUnpublishedPorts(t *testing.T) {
	newRuns(t)
	if os.Getuid() != 0 {
		t.Skip("only root can make a network")
	}
	again := exec.Command(os.Args[0], "-test.v",
		"-test.run=^TestContract$/^on_one_cluster$/^(every_node|cutting_incoming_links)|^TestARequestFailsOnlyIf")
	again.Env = append(os.Environ(), envIsolated+"=yes")
	again.SysProcAttr = &unix.SysProcAttr{Cloneflags: unix.CLONE_NEWNET}
	said, err := again.CombinedOutput()
	require.NoError(t, err, "%s", said)
	require.Equal(t, 2, strings.Count(string(said), "        --- PASS: "), "%s", said)
	require.Contains(t, string(said), "--- PASS: TestARequestFailsOnlyIf")
}

// envIsolated is set in the environment of a process that has no network yet.
const envIsolated = "SENKEI_TEST_APART"

func init() {
	if os.Getenv(envIsolated) == "" {
		return
	}
	if err := raiseLoopback(); err != nil {
		panic(err)
	}
}

// raiseLoopback brings up the loopback interface of the new namespace.
func raiseLoopback() error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	lo, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	lo.SetUint16(unix.IFF_UP)
	return unix.IoctlIfreq(fd, unix.SIOCSIFFLAGS, lo)
}
