package backup

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/machine"
	"senkei/simtest"
)

func TestNoFaultMakesTheRegistersLie(t *testing.T) {
	simtest.Run(t, func(s machine.Start) machine.Node { return New(s) }, simtest.Options{Nodes: 2})
}

func TestHastyPrimaryIsFound(t *testing.T) {
	careless := func(s machine.Start) machine.Node {
		n := New(s)
		n.Hasty = true
		return n
	}
	found := simtest.Find(t, careless, simtest.Options{Nodes: 2, Seeds: 10})
	require.Equal(t, "linearizability", found.Class, found.Text)
}

func TestTheGuideQuotesTheCodeAsItIs(t *testing.T) {
	var code string
	for _, path := range []string{"backup_test.go", "../../machine/machine.go"} {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		code += string(text)
	}
	guide, err := os.ReadFile("../../docs/raft/simulate-node.md")
	require.NoError(t, err)
	blocks := strings.Split(string(guide), "```go\n")[1:]
	require.NotEmpty(t, blocks)
	for _, block := range blocks {
		quoted, _, _ := strings.Cut(block, "```")
		require.Contains(t, code, quoted)
	}
}
