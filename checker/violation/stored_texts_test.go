package violation

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestACrashIsWordedPlainly(t *testing.T) {
	for recorded, want := range map[string]string{
		"cut the power of n1: n1 crashed after writing log and before writing log": "cut the power of n1 between two writes to log",
		"kill n1, n2: n2 crashed after syncing a and before syncing a":             "kill n1, n2: n2 crashed after syncing a and before syncing a again",
		"kill n2: n2 crashed after writing a and before writing b":                 "kill n2 after writing a and before writing b",
		"after writing log and before writing log":                                 "between two writes to log",
		"kill n2: the crash point was not reached":                                 "kill n2: the crash point was not reached",
	} {
		require.Equal(t, want, PlainCrash(recorded))
	}
}
