package maelstromcmd

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"
)

func TestNodesAreNamedAsInMaelstrom(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("names", []byte("\ufeffa\r\nb\r\n"), 0o644))
	for want, args := range map[string][]string{
		"[n1 n2 n3 n4 n5]": nil,
		"[n1]":             {"--nodes", "n1"},
		"[n0 n1]":          {"--nodes", "a", "--node-count", "2"},
		"[a b d e f g]":    {"-n", "f", "--node", "g", "--nodes", "d, e", "--nodes-file", "names"},
	} {
		var f maelstromFlags
		cmd := &cobra.Command{}
		f.add(cmd)
		require.NoError(t, cmd.ParseFlags(args))
		names, err := f.nodeNames()
		require.NoError(t, err)
		require.Equal(t, want, fmt.Sprint(names))
	}
}

func TestAPastedDashGetsAWarning(t *testing.T) {
	var stderr strings.Builder
	cmd := &cobra.Command{}
	cmd.SetErr(&stderr)
	require.NoError(t, cmd.ParseFlags([]string{"–-nemesis", "partition", "—rate", "-", "--", "–own"}))
	warnOfPastedDashes(cmd, cmd.Flags().Args())
	require.Regexp(t, `^Warning: "–-nemesis" looks like a flag.*\nWarning: "—rate" .*\n$`, stderr.String())
}
