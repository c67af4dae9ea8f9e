package blackbox

import (
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
)

func TestAnOpenOperationIsNotRetriedWhileTheStateStaysTheSame(t *testing.T) {
	m, steps := countSteps(porcupine.Model{
		Init: func() any { return "a" },
		Step: func(state, _, output any) (bool, any) { return output == state, state },
	})
	ops := []porcupine.Operation{{Output: "b", Call: 0, Return: 200}}
	for i := range int64(100) {
		ops = append(ops, porcupine.Operation{Output: "a", Call: 2 * i, Return: 2*i + 1})
	}
	ops = append(ops, porcupine.Operation{Call: 300, Return: 301}) // so that the first does not seem to have timed out
	require.Equal(t, porcupine.Illegal, checkInMode(t, m, ops, breadthFirstOnly).result.Verdict)
	require.Equal(t, 101, *steps)
}
