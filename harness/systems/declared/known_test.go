package declared

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/harness/systems/declared/description"
	"senkei/harness/systems/declared/known"
)

func TestFailAndAbsentRulesHaveComments(t *testing.T) {
	for _, name := range known.Names() {
		text, err := known.Source(name)
		require.NoError(t, err)
		for line := range strings.Lines(string(text)) {
			if regexp.MustCompile("is: (fail|absent|gone)").MatchString(line) {
				require.Regexp(t, "  # ...", line, name)
			}
		}
	}
}

func TestTellsAddresses(t *testing.T) {
	galera, err := ReadFile("images/galera.yaml")
	require.NoError(t, err)
	require.True(t, galera.TellsAddresses())
	for _, d := range description.Known() {
		require.False(t, d.TellsAddresses(), d.System)
	}
}
