package blackbox

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
)

// searchWithGuides runs only the guided searches, for at most about the given work. It returns their linearization,
// which it has verified, or nil.
func searchWithGuides(t *testing.T, m Model, ops []porcupine.Operation, work int) ([]int32, *guidedSearches) {
	var (
		indexed timeline
		g       guidedSearches
	)
	require.NoError(t, indexed.index(&m, ops))
	g.start(t.Context(), &m, &indexed)
	for ended := false; !ended && g.work < work; {
		_, ended = g.run(guidedBatch)
	}
	if !g.furthest.succeeded {
		return nil, &g
	}
	order := g.furthest.solution()
	require.Len(t, order, len(ops))
	requireLegal(t, m, ops, convert[int](order))
	return order, &g
}

// fifo is a queue of numbers. An operation without an input dequeues, and returns 0 if the queue is empty. It appends
// without copying.
var fifo = porcupine.Model{
	Init: func() any { return []int(nil) },
	Step: func(state, input, output any) (bool, any) {
		switch q := state.([]int); {
		case input != nil:
			return true, append(q, input.(int))
		case len(q) == 0:
			return output == 0, q
		default:
			return output == q[0], q[1:]
		}
	},
	Equal: func(a, b any) bool { return slices.Equal(a.([]int), b.([]int)) },
}

// fifoHistory returns a valid history of n operations, of which about ten overlap. They take effect near the given
// moment.
func fifoHistory(r *rand.Rand, n int, at moment) []porcupine.Operation {
	const gap, short, long = 100, 150, 2000
	ops := make([]porcupine.Operation, n)
	var q []int
	for i := range ops {
		op := &ops[i]
		switch {
		case r.IntN(5) < 2:
			op.Input, q = i+1, append(q, i+1)
		case len(q) == 0:
			op.Output = 0
		default:
			op.Output, q = q[0], q[1:]
		}
		before, after := r.IntN(short), r.IntN(long)
		switch at {
		case atReturn:
			before, after = after, before
		case halfway:
			before, after = before+after/2, after/2
		}
		op.Call, op.Return = int64(gap*i-before), int64(gap*i+after)
	}
	return ops
}

func TestALongQueueHistoryCostsFewStepsWheneverItsOperationsTakeEffect(t *testing.T) {
	const n = 3000
	for at := range moments {
		m, steps := countSteps(fifo)
		order, g := searchWithGuides(t, m, fifoHistory(rand.New(rand.NewPCG(1, 12)), n, at), math.MaxInt)
		require.NotNil(t, order)
		require.Equal(t, at, g.furthest.moment)
		require.Less(t, *steps-n, 2*n, "without those of the replay, for moment %d", at)
	}
}

func TestALongHistoryThatNoGuideCanFinishIsStillDecided(t *testing.T) {
	// Only the last dequeues show that the first two enqueues took effect in the reverse of every guide's order.
	ops := []porcupine.Operation{{Input: 1, Call: 0, Return: 2}, {Input: 2, Call: 1, Return: 3}}
	add := func(input, output any) {
		at := int64(2 * len(ops))
		ops = append(ops, porcupine.Operation{Input: input, Output: output, Call: at, Return: at + 1})
	}
	for range 2 * trailLength {
		add(3, nil)
	}
	add(nil, 2)
	add(nil, 1)
	order, _ := searchWithGuides(t, Model{Model: fifo}, ops, math.MaxInt)
	require.Nil(t, order)
	require.Equal(t, porcupine.Ok, MustCheck(Model{Model: fifo}, ops, 0, Options{}).Verdict)
	requireEachModeAgrees(t, Model{Model: fifo}, ops, porcupine.Ok, 0)

	add(nil, 1)
	require.Equal(t, porcupine.Illegal, MustCheck(Model{Model: fifo}, ops, 0, Options{}).Verdict)
	requireEachModeAgrees(t, Model{Model: fifo}, ops, porcupine.Illegal, 0)
}

func TestLostOperationsDoNotMultiplyTheStatesOfANondeterministicModel(t *testing.T) {
	mostStates := 0
	// An operation adds its input to a sum, and returns the sum before that.
	sum := (&porcupine.NondeterministicModel{
		Init: func() []any { return []any{0} },
		Step: func(state, input, output any) []any {
			switch output {
			case nil:
				return []any{state, state.(int) + input.(int)}
			case state:
				return []any{state.(int) + input.(int)}
			}
			return nil
		},
	}).ToModel()
	step := sum.StepContext
	sum.StepContext, sum.Step = nil, func(state, input, output any) (bool, any) {
		mostStates = max(mostStates, len(state.([]any)))
		require.Less(t, mostStates, 16)
		return step(t.Context(), state, input, output)
	}
	var ops []porcupine.Operation
	for i, total := 0, 0; i < 4*trailLength; i++ {
		op := porcupine.Operation{Input: 1 + i*i, Output: total, Call: int64(2 * i), Return: int64(2*i + 1)}
		if i%10 == 5 {
			op.Output, op.Return = nil, math.MaxInt64
		}
		if i%20 != 5 {
			total += op.Input.(int)
		}
		ops = append(ops, op)
	}
	order, _ := searchWithGuides(t, Model{Model: sum}, ops, 20*len(ops))
	require.NotNil(t, order)
}

func TestASlowOperationAtTheEndIsNotLeftForLast(t *testing.T) {
	var ops []porcupine.Operation
	for i := range int64(100) {
		write := request{verb: 'w', a: int(i)}
		ops = append(ops, porcupine.Operation{Input: write, Output: 0, Call: 2 * i, Return: 2*i + 1})
	}
	ops = append(ops, porcupine.Operation{Input: request{verb: 'r'}, Output: 50, Call: 0, Return: 1000})
	order, _ := searchWithGuides(t, Model{Model: number}, ops, math.MaxInt)
	require.Equal(t, 51, slices.Index(order, 100))
}

// These histories are longer than a guided search's trail, and than the span of states that the call-order search
// keeps.
func TestLongHistoriesWithLittleConcurrencyGetPorcupinesVerdict(t *testing.T) {
	verdicts := map[porcupine.CheckResult]int{}
	for seed := range uint64(max(20, *histories/2000)) {
		r := rand.New(rand.NewPCG(seed, 13))
		ops := randomHistory(r, 3*trailLength, 2, 0, float64(seed%2*3))
		for i := range seed % 3 {
			ops[i].Output, ops[i].Return = timedOut, math.MaxInt64
		}
		m := []porcupine.Model{boxed, lossy}[r.IntN(2)]
		want := porcupine.CheckOperationsTimeout(m, ops, 0)
		got := MustCheck(Model{Model: m}, ops, 0, Options{Explain: true})
		require.Equal(t, want, got.Verdict, "seed %d", seed)
		requireExplains(t, Model{Model: m}, got.Partitions[0])
		requireEachModeAgrees(t, Model{Model: m}, ops, want, seed)
		verdicts[want]++
	}
	require.Len(t, verdicts, 2)
}

func TestAnOrderMustBeCompleteAndRespectRealTime(t *testing.T) {
	ops := []porcupine.Operation{{Call: 0, Return: 1}, {Call: 1, Return: 3}, {Call: 2, Return: 4}}
	require.True(t, isCompleteAndTimely(ops, []int32{1, 0, 2}))
	for _, order := range [][]int32{{0, 1}, {0, 1, 1}, {2, 1, 0}} {
		require.False(t, isCompleteAndTimely(ops, order), "%v", order)
	}
}
