package live

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAPanicIsQuotedByItsMessage(t *testing.T) {
	const trace = "started\npanic: no vote\n\ngoroutine 1 [running]:\nmain.main()\n\tmain.go:7 +0x1d"
	require.Equal(t, "panic: no vote", ExitLine(func(int) string { return trace }))
	require.Equal(t, "bad log", ExitLine(func(int) string { return trace + "\nstarted\nbad log" }))
}
