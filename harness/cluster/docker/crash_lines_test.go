package docker

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCrashLinesAreRestoredOnlyIfDropped(t *testing.T) {
	const crash, flood = "panic: no vote\nmain.vote()\n", "retrying\nretrying\n"
	writeLines := func(w io.Writer, log string) (err error) {
		for line := range strings.Lines(log) {
			_, err = io.WriteString(w, line)
		}
		return err
	}
	restored := func(atExit, inTheEnd string) string {
		var saved crashLines
		var log strings.Builder
		require.NoError(t, writeLines(&saved, atExit))
		require.NoError(t, saved.restoreTo(&log, func(w io.Writer) error { return writeLines(w, inTheEnd) }))
		return log.String()
	}

	require.Equal(t, flood, restored(flood, flood))
	require.Equal(t, crash+flood, restored(flood+crash, crash+flood))
	require.Equal(t, flood+"\nsenkei: Docker has dropped these earlier lines\n"+crash, restored(flood+crash, flood))
}
