package secondopinion

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"

	"senkei/checker/checkertest"
	"senkei/checker/linearizable/internal/porcupinemodel"
	"senkei/history"
)

func isLegal(ops []history.Op) bool {
	return porcupine.CheckOperations(porcupinemodel.Register(), porcupinemodel.Operations(ops))
}

// The plain model serves as the oracle. Its own tests compare it with brute force.
func TestImpliedReadsDoNotChangeTheVerdict(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	cases := checkertest.Cases(100_000)
	shortened := map[bool]int{} // by verdict

	for range cases {
		ops := mostlyReads(rng)
		kept := withoutImpliedReads(ops)
		verdict := isLegal(ops)
		require.Equal(t, verdict, isLegal(kept), "%+v", ops)
		if len(kept) < len(ops) {
			shortened[verdict]++
		}
	}

	require.Greater(t, shortened[true], cases/50)
	require.Greater(t, shortened[false], cases/50)
}

// mostlyReads returns a few updates, whose values may repeat, and reads that return any of those values.
func mostlyReads(rng *rand.Rand) []history.Op {
	updates := 1 + rng.IntN(3)
	ops := make([]history.Op, updates+3+rng.IntN(5))
	positions := rng.Perm(2 * len(ops))
	values := []history.Value{history.Absent}
	anyValue := func() history.Value { return values[rng.IntN(len(values))] }

	for i := range ops {
		op := &ops[i]
		op.Invoke, op.Complete = min(positions[2*i], positions[2*i+1]), max(positions[2*i], positions[2*i+1])
		op.Outcome = history.OK
		if i >= updates {
			op.In, op.Out = history.Input{F: history.Read}, history.Output{Value: anyValue()}
			if rng.IntN(5) == 0 {
				op.In = history.Input{F: history.CAS, Expect: anyValue(), Value: "9"}
			}
			continue
		}

		value := history.Value(fmt.Sprint(rng.IntN(4)))
		switch rng.IntN(6) {
		case 0:
			op.In, value = history.Input{F: history.Delete}, history.Absent
		case 1:
			op.In, op.Out.Swapped = history.Input{F: history.CAS, Expect: anyValue(), Value: value}, true
		default:
			op.In = history.Input{F: history.Write, Value: value}
		}
		values = append(values, value)

		switch rng.IntN(8) {
		case 0:
			op.Outcome, op.Out = history.Failed, history.Output{}
		case 1, 2:
			op.Outcome, op.Out, op.Complete = history.Unknown, history.Output{}, history.Never
		}
	}
	slices.SortFunc(ops, func(a, b history.Op) int { return a.Invoke - b.Invoke })
	return ops
}

func TestOnlyOverlappingOperationsMakeACrowd(t *testing.T) {
	var together, inTurn []history.Op
	for i := range crowdMin {
		together = append(together, history.Op{Outcome: history.OK, Invoke: i, Complete: crowdMin + i})
		inTurn = append(inTurn, history.Op{Outcome: history.OK, Invoke: 2 * i, Complete: 2*i + 1})
	}

	require.True(t, isCrowded(together))
	require.False(t, isCrowded(together[1:]))
	require.False(t, isCrowded(inTurn))
}
