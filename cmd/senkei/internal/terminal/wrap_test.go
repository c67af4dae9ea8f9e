package terminal

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWrappedLinesAlignWithTheLastColumn(t *testing.T) {
	for _, c := range []struct{ line, want string }{
		{"it fits, whatever  it holds", "it fits, whatever  it holds"},
		{"VALID: the history of this run is linearizable", "VALID: the history of this run\n  is linearizable"},
		{"  Process 1's read returned nothing although", "  Process 1's read returned\n    nothing although"},
		{"kill  yes  SIGKILL to the targets, later", "kill  yes  SIGKILL to the\n           targets, later"},
		{"a long first column that says much  and more", "a long first column that says\n  much  and more"},
		{
			"the history so far: `senkei check store/latest` judges it",
			"the history so far:\n  `senkei check store/latest`\n  judges it",
		},
		{"Report: /a/path/that/is/longer/than/the/whole/line", "Report:\n  /a/path/that/is/longer/than/the/whole/line"},
		{"線形性を保つかどうかを調べる 道具である、これは長い", "線形性を保つかどうかを調べる 道具である、これは長い"},
	} {
		require.Equal(t, c.want, WrapLine(c.line, 30))
	}
}
