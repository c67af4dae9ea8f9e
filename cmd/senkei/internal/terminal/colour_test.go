package terminal

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyLeadingVerdictsAreColoured(t *testing.T) {
	for line, want := range map[string]string{
		"VALID: all is well":         "\x1b[1;32mVALID\x1b[0m: all is well",
		"INVALID: a read is stale":   "\x1b[1;31mINVALID\x1b[0m: a read is stale",
		"UNKNOWN: no read succeeded": "\x1b[1;33mUNKNOWN\x1b[0m: no read succeeded",
		"  VALID: a quotation":       "  VALID: a quotation",
		"VALIDATION: it is a word":   "VALIDATION: it is a word",
	} {
		require.Equal(t, want, ColourVerdict(line))
	}
}

func TestColoursCanBeTurnedOff(t *testing.T) {
	for _, c := range []struct {
		environment string
		want        bool
	}{{"TERM=xterm", true}, {"TERM=dumb", false}, {"NO_COLOR=1", false}} {
		getenv := func(name string) string {
			value, _ := strings.CutPrefix(c.environment, name+"=")
			if value == c.environment {
				return ""
			}
			return value
		}
		require.Equal(t, c.want, allowsColour(getenv), c.environment)
	}
}
