package owner_test

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/owner"
	"senkei/internal/base/processes"
)

// identitySuffix returns the part of a local identity that follows the PID.
func identitySuffix(began uint64) string {
	return regexp.MustCompile(`\d+$`).ReplaceAllString(strings.TrimPrefix(owner.Self(), fmt.Sprint(os.Getpid())),
		fmt.Sprint(began))
}

func TestThisProcessRuns(t *testing.T) {
	require.Regexp(t, fmt.Sprintf(`^%d@[-+0-9a-zA-Z.]+\.\d*:\d+$`, os.Getpid()), owner.Self())
	require.ErrorIs(t, owner.Gone(owner.Self()), owner.ErrRuns)
}

func TestAReusedProcessIDIsNotTheOwner(t *testing.T) {
	require.NoError(t, owner.Gone(fmt.Sprint(os.Getpid())+identitySuffix(1)))
}

func TestAnEndedProcessIsGoneBeforeAndAfterItIsReaped(t *testing.T) {
	cmd := exec.Command("cat")
	stdin, err := cmd.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	p, lives := processes.Find(cmd.Process.Pid)
	require.True(t, lives)
	id := fmt.Sprint(p.ID) + identitySuffix(p.Began)
	require.ErrorIs(t, owner.Gone(id), owner.ErrRuns)

	require.NoError(t, stdin.Close())
	for p.Lives() {
	}
	require.NoError(t, owner.Gone(id))
	require.NoError(t, cmd.Wait())
	require.NoError(t, owner.Gone(id))
}

func TestUnverifiableOwnerIsNotGone(t *testing.T) {
	another := regexp.MustCompile(`@[^.]*`).ReplaceAllString(owner.Self(), "@0b5e8ba2-0000-4000-8000-000000000000")
	for id, why := range map[string]string{
		another: "another machine",
		"":      "another version", "7": "another version", "x:7": "another version", "-1:7": "another version",
		"0:7":       "another version",
		"4000000:7": "an older senkei", // none of its runs is on this machine
	} {
		err := owner.Gone(id)
		require.ErrorContains(t, err, why, id)
		require.NotErrorIs(t, err, owner.ErrRuns, id)
	}
}
