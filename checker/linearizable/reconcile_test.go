package linearizable

import (
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/checkertest"
	"senkei/checker/models"
	"senkei/history"
)

func TestProofThatLacksAnOperationIsReconciled(t *testing.T) {
	ops := checkertest.Draw(`
write 1    |-|
write 2       |-|
read = 1         |-|
`)
	l := propertyFor(models.Register{})
	require.True(t, l.canReconcile(t.Context(), ops, []history.Op{ops[0], ops[2]}))
	require.False(t, l.canReconcile(t.Context(), ops, ops[1:]))
}
