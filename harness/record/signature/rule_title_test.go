package signature

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNoTitleReadsAsIfItsRuleHadHeld(t *testing.T) {
	for name, title := range map[string]string{
		NoPanics:                         "panic",
		NoPanics + ": panicked: entry N": "panic: entry N",
		"a healed majority recovers":     "liveness",
		"leader completeness (I3)":       "leader completeness (I3)",
		"linearizability: stale read":    "linearizability: stale read",
		"differs from the node's design; no harm seen (D15 size limits, in a.go and b.go)": "size limits (D15)",
	} {
		require.Equal(t, title, RuleTitle(name))
	}
}
