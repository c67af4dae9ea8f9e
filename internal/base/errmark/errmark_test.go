package errmark

import (
	"io"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMarkKeepsMessageAndMatchesBoth(t *testing.T) {
	err := Mark(io.EOF, os.ErrClosed)
	require.EqualError(t, err, io.EOF.Error())
	require.ErrorIs(t, err, io.EOF)
	require.ErrorIs(t, err, os.ErrClosed)
	require.NotErrorIs(t, err, os.ErrExist)
}
