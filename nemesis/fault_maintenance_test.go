package nemesis

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyMaintenanceWithoutAnUndoSharesANodeWithAFault(t *testing.T) {
	v := View{Nodes: nodes(3)}
	v.Held = []Damage{{Nodes: v.Nodes}}
	v.Rand = rand.New(rand.NewPCG(1, 1))
	for _, momentary := range []bool{true, false} {
		_, err := Definition{Name: "task", Maintenance: true, Momentary: momentary}.fault(Targets{Spec: One}).Bind(v)
		require.Equal(t, momentary, err == nil)
	}
}
