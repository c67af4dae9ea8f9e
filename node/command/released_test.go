package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEveryReleasedFlagIsStillThere(t *testing.T) {
	var help strings.Builder
	require.Zero(t, run(t.Context(), []string{"--help"}, &help, &help))

	lists, err := filepath.Glob("../../internal/dev/released/*/node-flags.txt")
	require.NoError(t, err)
	require.NotEmpty(t, lists)
	for _, path := range lists {
		released, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Subset(t, strings.Fields(help.String()), strings.Fields(string(released)), path)
	}
}
