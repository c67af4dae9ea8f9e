package recovery

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/cluster"
)

func TestALongExitKeepsItsCause(t *testing.T) {
	text := "n1 exited on its own; its last line: " + strings.Repeat("open the store: ", 100) + "no such file or directory"

	var r Record
	r.AddExits(cluster.ExitError{Node: "n1", Text: text})

	require.Regexp(t, `^n1 exited on its own; .* no such file or directory$`, r.Exits[0].Text)
	require.Less(t, len(r.Exits[0].Text), len(text)/2)
}
