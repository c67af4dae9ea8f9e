package nemesis

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyNodesThatAreDownTogetherSwapAddresses(t *testing.T) {
	require.ErrorIs(t, Restart{Targets: everyNode, Order: Rolling, Addresses: SwapAddresses}.Check(), errLoneSwap)

	_, err := Restart{Targets: leader, Addresses: SwapAddresses}.Bind(View{Nodes: nodes(3), Leader: "n1"})
	require.ErrorIs(t, err, errLoneSwap)
}
