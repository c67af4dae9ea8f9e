package blackbox

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
)

func TestEachReturnKnowsItsOpenOperationsHoweverLongTheyTake(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 15))
	ops := make([]porcupine.Operation, 1000)
	for i := range ops {
		call := int64(i - r.IntN(3))
		ops[i] = porcupine.Operation{Call: call, Return: call + r.Int64N([]int64{4, 100, 300}[r.IntN(3)])}
		if i%100 == 0 {
			ops[i].Return = math.MaxInt64
		}
	}
	var (
		m       = Model{Model: number}
		indexed timeline
		s       search
	)
	require.NoError(t, indexed.index(&m, ops))
	s.start(t.Context(), &m, &indexed, strategy{})
	nothing := make(bitset, s.words)
	for at := range s.firstLateReturn {
		var want []int32
		for _, op := range append(append([]int32{}, s.returns[at+1:s.firstLateReturn]...), s.lateOps...) {
			if s.info[op].returnsBeforeCall <= at {
				want = append(want, op)
			}
		}
		require.Equal(t, want, s.openExcept(at, nothing, nothing), "return %d", at)
		s.addReturnPoint(0)
	}
}
