package timeline

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestALongTimelineKeepsTheFailureAndItsRareLines(t *testing.T) {
	const failure = 140 * time.Second
	line := New(failure)
	line.Add(0, Fault, "", func() string { return "kill n1" })
	line.Add(failure-time.Second, Log, "n1", func() string { return "dropped the tail" })
	for i := range 150_000 {
		line.Add(time.Duration(i)*time.Millisecond, Log, "n2", func() string { return "tick" })
	}
	require.LessOrEqual(t, len(line.entries), maxEntries)
	excerpt := line.Excerpt(0, failure)
	require.Equal(t, []string{"   0.000000s FAULT      kill n1", " 139.000000s log    n1  dropped the tail"}, excerpt[:2])
	require.Equal(t, " 140.000000s log    n2  tick", excerpt[excerptLogs])
	var text strings.Builder
	require.NoError(t, line.Write(&text))
	require.True(t, strings.HasPrefix(text.String(), "# Left out: "))
}
