//go:build unix

package local

import (
	"bufio"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster/owner"
	"senkei/internal/base/processes"
)

func TestAChildReadsItsInputAndDiesWithItsDescendants(t *testing.T) {
	stdin, toChild, err := os.Pipe()
	require.NoError(t, err)
	fromChild, stdout, err := os.Pipe()
	require.NoError(t, err)
	for _, f := range []*os.File{stdin, toChild, fromChild, stdout} {
		defer f.Close()
	}
	cmd := exec.Command("/bin/sh", "-c", `read -r seconds; sleep "$seconds" & echo $!; wait`)
	cmd.Stdin, cmd.Stdout = stdin, stdout
	child, err := StartChild(cmd, owner.Dir{Path: t.TempDir(), Run: "child", Owner: owner.Self()})
	require.NoError(t, err)
	defer func() { require.NoError(t, child.Kill(t.Context())) }()

	_, err = toChild.WriteString("600\n")
	require.NoError(t, err)
	line, err := bufio.NewReader(fromChild).ReadString('\n')
	require.NoError(t, err)
	pid, err := strconv.Atoi(strings.TrimSpace(line))
	require.NoError(t, err)
	grandchild, lives := processes.Find(pid)
	require.True(t, lives)

	require.NoError(t, KillChildren(t.Context(), []*Child{child}))
	_, crashed := child.Wait()
	require.False(t, crashed)
	require.False(t, grandchild.Lives())
}
