package gocmd

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAMissingGoIsNamed(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	err := Command(t.Context(), ".", "version").Run()
	require.ErrorIs(t, err, ErrNotInstalled)
}
