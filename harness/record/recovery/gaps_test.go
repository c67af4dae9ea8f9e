package recovery

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func TestTheVerdictNamesEveryGap(t *testing.T) {
	var gaps Gaps
	for _, key := range strings.Fields("k1 k2 k3 k4 k5 k6 k7") {
		gaps = gaps.With(Gap{Kind: Unreadable, Keys: []string{key}, KeyCount: 1, Failures: FailuresMin})
	}
	gaps = gaps.With(Gap{Kind: MuteWatch, Nodes: []history.NodeID{"n2"}, Failures: FailuresMin})

	v := gaps.Verdict("")
	require.Len(t, v.Parts, 2)
	require.Contains(t, v.Reason, "k1, k2, k3, k4, k5 and 2 other keys")
	require.Contains(t, v.Reason, "A watch through n2")
}
