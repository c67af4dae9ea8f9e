package liveness

import (
	"strings"
	"testing"

	"senkei/harness/record/recovery"

	"github.com/stretchr/testify/require"

	"senkei/history"
)

func TestTheVerdictNamesEveryGap(t *testing.T) {
	var gaps recovery.Gaps
	for _, key := range strings.Fields("k1 k2 k3 k4 k5 k6 k7") {
		gaps = gaps.With(recovery.Gap{Kind: recovery.Unreadable, Keys: []string{key}, KeyCount: 1, Failures: recovery.FailuresMin})
	}
	gaps = gaps.With(recovery.Gap{Kind: recovery.MuteWatch, Nodes: []history.NodeID{"n2"}, Failures: recovery.FailuresMin})

	v := CheckGaps(recovery.Record{Gaps: gaps}, Evidence{IsHealed: true})
	require.Len(t, v.Parts, 2)
	require.Contains(t, v.Reason, "k1, k2, k3, k4, k5 and 2 other keys")
	require.Contains(t, v.Reason, "A watch through n2")
}
