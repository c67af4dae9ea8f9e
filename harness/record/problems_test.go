package record

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker"
	"senkei/history"
	"senkei/internal/base/textfmt"
)

func TestAQuotedErrorKeepsItsAdvice(t *testing.T) {
	quoted := strings.Repeat("some text ", 21) // as much as a client quotes
	op := history.Op{Err: "the text " + quoted + strings.Repeat("advice ", 25) + quoted}
	require.Contains(t, textfmt.Sentence(checker.Cause(op)), strings.TrimSpace(op.Err))
}

func TestAProblemLosesItsRepeatedLines(t *testing.T) {
	full := " server exited on its own: exit status 1; its last line: the disk is full\n"
	require.Equal(t, "n1"+full+"n3"+full, dedupeLines(strings.Repeat("n1"+full, 3)+strings.Repeat("n3"+full, 3), nil))
	nodes := []history.NodeID{"n1", "n2"}
	require.Equal(t, "n1 died at 10:01\nn2 died at 10:01", dedupeLines("n1 died at 10:01\nn1 died at 10:02\nn2 died at 10:01", nodes))
}
