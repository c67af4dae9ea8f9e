package replaycmd

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/nemesis"
)

func TestShrunkRunListsASeriesOfRequestsOnceAndBeforeItsCrash(t *testing.T) {
	faults, err := nemesis.ReadSchedule(strings.NewReader(`
- {at: 1s, for: 0s, fault: compact, targets: [n1]}
- {at: 2s, for: 0s, fault: compact, targets: [n1]}
- {at: 4s, for: 1s, fault: kill, targets: [n2]}
- {at: 8s, for: 0s, begun: 3s, fault: compact, targets: [n2]}
- {at: 9s, for: 0s, fault: compact, targets: [n1]}
`), nemesis.Kinds().With(nemesis.Definition{Name: "compact", Maintenance: true, Momentary: true}))
	require.NoError(t, err)
	require.Equal(t, []string{
		"  1s: compact n1, and 2 more until 3s: compact n2",
		"  4s: kill n2, for 1s",
		"  9s: compact n1",
	}, faultLines(faults))
}
