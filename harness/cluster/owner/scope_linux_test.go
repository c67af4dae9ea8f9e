//go:build !portable

package owner_test

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/owner"
	"senkei/internal/base/processes"
	"senkei/internal/base/testscope"
	"senkei/internal/dev/golden"
)

// envOther makes the test binary act as a harness in another PID namespace. It prints its identity and
// whether it considers the owner in this variable gone. It exits when stdin ends.
const envOther = "SENKEI_TEST_OTHER"

func TestMain(m *testing.M) {
	if outer := os.Getenv(envOther); outer != "" {
		fmt.Printf("%s %v\n", owner.Self(), owner.Gone(outer))
		_, _ = io.Copy(io.Discard, os.Stdin)
		return
	}
	os.Exit(m.Run())
}

func TestAHarnessInAnotherContainerIsNotTakenForDead(t *testing.T) {
	if namespace, err := os.Readlink("/proc/self/ns/pid"); err != nil || namespace != "pid:[4026531836]" ||
		os.Getuid() != 0 {
		t.Skip("only root can make a namespace, and only outside of all containers are its processes seen")
	}

	// A process of another container with the same PID and the same start time counts as the harness, and every
	// container has a PID 1. So the shell first uses up more PIDs than a container does in one tick of the clock.
	const withRarePID = `for i in $(seq 200); do (:); done; "$0"; exit`
	other := exec.Command("unshare", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", withRarePID, os.Args[0])
	other.Env = append(os.Environ(), envOther+"="+owner.Self())
	stdin, err := other.StdinPipe()
	require.NoError(t, err)
	stdout, err := other.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, other.Start())
	line, err := bufio.NewReader(stdout).ReadString('\n')
	require.NoError(t, err)
	id, judgement, _ := strings.Cut(strings.TrimSpace(line), " ")
	require.Regexp(t, `^20\d@`, id)
	golden.Says(t, judgement)
	require.ErrorIs(t, owner.Gone(id), owner.ErrRuns)
	old := regexp.MustCompile(`@.*:`).ReplaceAllString(id, ":") // as version 0ade458 wrote it
	require.Error(t, owner.Gone(old))

	require.NoError(t, stdin.Close())
	require.NoError(t, other.Wait())
	require.NoError(t, owner.Gone(id))
	require.Error(t, owner.Gone(old))
}

// Version 0ade458 did not record where a harness runs.
func TestLegacyIdentityNeedsRunDirectory(t *testing.T) {
	t.Setenv(testscope.Variable, "") // that version had no scopes
	t.Setenv("TMPDIR", t.TempDir())
	self, lives := processes.Find(os.Getpid())
	require.True(t, lives)
	require.ErrorIs(t, owner.Gone(fmt.Sprintf("%d:%d", self.ID, self.Began)), owner.ErrRuns)

	dead := fmt.Sprintf("%d:1", self.ID)
	require.Error(t, owner.Gone(dead))
	dir := filepath.Join(os.TempDir(), "senkei-run-1")
	require.NoError(t, os.Mkdir(dir, 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(dir, ".owner"), []byte(dead+" run"), 0o600))
	if namespace, err := os.Readlink("/proc/self/ns/pid"); err != nil || namespace != "pid:[4026531836]" {
		require.Error(t, owner.Gone(dead), "it may run in another container")
		return
	}
	require.NoError(t, owner.Gone(dead))
}
