package porcupinemodel_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"

	"senkei/checker/checkertest"
	"senkei/checker/linearizable/internal/porcupinemodel"
	"senkei/history"
)

func porcupineAccepts(ops []history.Op) bool {
	return porcupine.CheckOperations(porcupinemodel.Register(), porcupinemodel.Operations(ops))
}

func TestPorcupinesRegisterJudgesEachKindOfOperation(t *testing.T) {
	for name, c := range map[string]struct {
		drawing string
		isLegal bool
	}{
		"a read of the last write": {`
			write 1  |--|
			read = 1      |--|`, true},
		"a stale read": {`
			write 1  |--|
			write 2       |--|
			read = 1           |--|`, false},
		"a read of a failed write": {`
			write 1  |--x
			read = 1      |--|`, false},
		"an unknown write that takes effect late": {`
			write 1  |--?
			write 2       |--|
			read = 1           |--|`, true},
		"an unknown write that takes effect twice": {`
			write 1  |--?
			read = 1      |--|
			write 2            |--|
			read = 1                |--|`, false},
		"an unknown write that only an unknown swap saw": {`
			write 1  |--?
			cas 1 2       |--?
			read = 2           |--|`, true},
		"an unknown write that only a refused swap saw": {`
			write 1      |--?
			cas 2 3 = 1       |--|`, true},
		"a swap that is refused although it found its value": {`
			write 1      |--|
			cas 1 2 = 1       |--|`, false},
		"a swap of another value": {`
			write 1  |--|
			cas 2 3       |--|`, false},
	} {
		require.Equal(t, c.isLegal, porcupineAccepts(checkertest.Draw(c.drawing)), name)
	}
}

func TestPorcupineGetsNoUnknownWriteThatNobodySaw(t *testing.T) {
	ops := checkertest.Draw(`
		write 1  |--?
		write 2       |--?
		read = 2           |--|`)

	given := porcupinemodel.Operations(ops)
	require.Len(t, given, 2)
	require.Equal(t, history.Value("2"), given[0].Input.(*history.Op).In.Value)
}

// The values repeat, so the rule for unknown writes gets no help from the unique values of a real run.
func TestTheRuleForUnknownWritesAgreesWithBruteForce(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	cases := checkertest.Cases(100_000)
	shortened := map[bool]int{} // histories in which the rule left out an update, by verdict

	for range cases {
		ops := randomRegisterOps(rng)
		isLegal := hasLegalOrder(ops, history.Absent)
		require.Equal(t, isLegal, porcupineAccepts(ops), "%+v", ops)

		informative := slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool {
			return op.Outcome == history.Failed || op.Outcome == history.Unknown && op.In.F == history.Read
		})
		if len(porcupinemodel.Operations(ops)) < len(informative) {
			shortened[isLegal]++
		}
	}

	require.Greater(t, shortened[true], cases/20)
	require.Greater(t, shortened[false], cases/20)
}

// randomRegisterOps returns up to seven operations with arbitrary results, outcomes and overlaps.
func randomRegisterOps(rng *rand.Rand) []history.Op {
	values := []history.Value{history.Absent, "1", "2", "3"}
	anyValue := func() history.Value { return values[rng.IntN(len(values))] }
	presentValue := func() history.Value { return values[1+rng.IntN(len(values)-1)] }

	ops := make([]history.Op, 1+rng.IntN(7))
	positions := rng.Perm(2 * len(ops))
	for i := range ops {
		op := &ops[i]
		op.Invoke, op.Complete = min(positions[2*i], positions[2*i+1]), max(positions[2*i], positions[2*i+1])
		op.Outcome = []history.Outcome{history.OK, history.OK, history.Unknown, history.Unknown, history.Failed}[rng.IntN(5)]

		switch rng.IntN(7) {
		case 0, 1:
			op.In, op.Out = history.Input{F: history.Read}, history.Output{Value: anyValue()}
		case 2, 3:
			op.In = history.Input{F: history.Write, Value: presentValue()}
		case 4:
			op.In, op.Out = history.Input{F: history.CAS, Expect: anyValue(), Value: presentValue()}, history.Output{Swapped: true}
		case 5:
			op.In, op.Out = history.Input{F: history.CAS, Expect: anyValue(), Value: presentValue()}, history.Output{Value: anyValue()}
		default:
			op.In = history.Input{F: history.Delete}
		}

		if op.Outcome != history.OK {
			op.Out = history.Output{}
		}
		if op.Outcome == history.Unknown {
			op.Complete = history.Never
		}
	}
	return ops
}

// hasLegalOrder tries every order of every choice of operations that includes all the acknowledged ones.
func hasLegalOrder(rest []history.Op, value history.Value) bool {
	isAcknowledged := func(op history.Op) bool { return op.Outcome == history.OK }
	if !slices.ContainsFunc(rest, isAcknowledged) {
		return true
	}

	for i, op := range rest {
		mustWait := slices.ContainsFunc(rest, func(other history.Op) bool {
			return isAcknowledged(other) && other.Complete < op.Invoke
		})
		if mustWait || op.Outcome == history.Failed {
			continue
		}

		next, answer := value, history.Output{}
		switch {
		case op.In.F == history.Write:
			next = op.In.Value
		case op.In.F == history.Delete:
			next = history.Absent
		case op.In.F == history.CAS && value == op.In.Expect:
			next, answer.Swapped = op.In.Value, true
		default:
			answer.Value = value
		}

		fits := !isAcknowledged(op) || op.Out == answer
		if fits && hasLegalOrder(slices.Delete(slices.Clone(rest), i, i+1), next) {
			return true
		}
	}
	return false
}
