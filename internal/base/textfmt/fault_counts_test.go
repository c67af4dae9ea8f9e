package textfmt

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheSimulatorsOwnFaultsAreCountedInPlainWords(t *testing.T) {
	counts := map[string]int{"kill": 2, "noise": 1, "operator": 9, "cut-off": 1}
	require.Equal(t, "1 node cut off for good, 2 kill, an unreliable network, 9 operator actions", FaultCounts(counts))
	require.Equal(t, "3", FaultCounts(map[string]int{"fault": 3}))
	require.Equal(t, "3 unnamed faults, 1 kill", FaultCounts(map[string]int{"fault": 3, "kill": 1}))
	require.Equal(t, "none", FaultCounts(nil))
}
