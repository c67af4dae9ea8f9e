package blackbox

import (
	"context"
	"flag"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
)

var histories = flag.Int("histories", 10_000, "random histories to compare with Porcupine")

// request is an operation on a number. Its output is an int: what it found, or timedOut.
type request struct {
	verb byte // r(ead), w(rite), c(ompare and set), a(dd), m(aximum), g(ive) or t(ake)
	a, b int
}

const (
	timedOut = -1
	values   = 4
)

// execute runs a request. A take blocks at 0, and a give at the largest value.
func execute(state int, in request) (next, output int, ok bool) {
	switch {
	case in.verb == 'w':
		return in.a, 0, true
	case in.verb == 'a':
		return (state + in.a) % values, 0, true
	case in.verb == 'm':
		return max(state, in.a), 0, true
	case in.verb == 'g':
		return state + 1, 0, state < values-1
	case in.verb == 't':
		return state - 1, 0, state > 0
	case in.verb == 'c' && state == in.a:
		return in.b, state, true
	default:
		return state, state, true
	}
}

func stepNumber(state, input, output any) (bool, any) {
	next, found, ok := execute(state.(int), input.(request))
	return ok && (output == timedOut || output == found), next
}

func isRead(input, _ any) bool  { return input.(request).verb == 'r' }
func isWrite(input, _ any) bool { return input.(request).verb == 'w' }

var number = porcupine.Model{Init: func() any { return 0 }, Step: stepNumber}

// boxed is the `number` model with a slice as its state.
var boxed = porcupine.Model{
	Init: func() any { return []int{0} },
	Step: func(state, input, output any) (bool, any) {
		ok, next := stepNumber(state.([]int)[0], input, output)
		return ok, []int{next.(int)}
	},
	Equal: func(a, b any) bool { return slices.Equal(a.([]int), b.([]int)) },
}

// lossy is the `number` model, except that a write that timed out may be lost.
var lossy = (&porcupine.NondeterministicModel{
	Init: func() []any { return []any{0} },
	Step: func(state, input, output any) (states []any) {
		if ok, next := stepNumber(state, input, output); ok {
			states = append(states, next)
		}
		if isWrite(input, output) && output == timedOut {
			states = append(states, state)
		}
		return states
	},
	Hash: func(state any) uint64 { return uint64(state.(int)) },
}).ToModel()

// randomHistory executes n requests in sequence, and then widens their intervals so that they overlap, often
// with equal times. It replaces some outputs with random values; `wrong` is roughly how many.
func randomHistory(r *rand.Rand, n, width, timeoutPercent int, wrong float64) []porcupine.Operation {
	verbs := []string{"rw", "rwc", "rrwwcat", "rat", "rwa", "rrwmgt"}[r.IntN(6)]
	ops, state := make([]porcupine.Operation, n), 0
	for i := range ops {
		in := request{verb: verbs[r.IntN(len(verbs))], a: r.IntN(values), b: r.IntN(values)}
		if in.verb != 'c' {
			in.b = 0
		}
		if _, _, ok := execute(state, in); !ok && wrong == 0 {
			in.verb = 'r'
		}
		next, found, ok := execute(state, in)
		op := porcupine.Operation{Input: in, Output: found}
		op.Call, op.Return = int64(i-r.IntN(width)), int64(i+r.IntN(width))
		if r.IntN(100) < timeoutPercent {
			op.Output, op.Return = timedOut, math.MaxInt64
			ok = ok && (in.verb == 't' || r.IntN(2) == 0)
		} else if in.verb != 'w' && r.Float64()*float64(n) < wrong {
			op.Output = r.IntN(values)
		}
		if ok {
			state = next
		}
		ops[i] = op
	}
	r.Shuffle(n, func(i, j int) { ops[i], ops[j] = ops[j], ops[i] })
	return ops
}

func toEvents(ops []porcupine.Operation) []porcupine.Event {
	var events []porcupine.Event
	for i, op := range ops {
		events = append(events, porcupine.Event{Kind: porcupine.CallEvent, Id: i, Value: op.Input})
	}
	for i, op := range ops {
		events = append(events, porcupine.Event{Kind: porcupine.ReturnEvent, Id: i, Value: op.Output})
	}
	time := func(e porcupine.Event) int64 {
		if e.Kind == porcupine.CallEvent {
			return ops[e.Id].Call
		}
		return min(ops[e.Id].Return, math.MaxInt32)
	}
	slices.SortStableFunc(events, func(a, b porcupine.Event) int { return int(time(a) - time(b)) })
	return events
}

// variants returns the model to give Porcupine, and an equivalent one for this package.
func variants(r *rand.Rand) (porcupine.Model, Model) {
	unequal := boxed
	unequal.Equal = nil
	switch r.IntN(7) {
	case 0:
		return number, Model{Model: number, ReadOnly: isRead}
	case 1:
		return number, Model{Model: number, Overwrites: isWrite}
	case 2:
		return number, Model{Model: number, ReadOnly: isRead, Overwrites: isWrite}
	case 3:
		return boxed, Model{Model: []porcupine.Model{boxed, unequal}[r.IntN(2)]}
	case 4:
		return lossy, Model{Model: lossy}
	default:
		return number, Model{Model: number}
	}
}

func TestRandomHistoriesGetPorcupinesVerdict(t *testing.T) {
	verdicts := map[porcupine.CheckResult]int{}
	for seed := range uint64(*histories) {
		r := rand.New(rand.NewPCG(seed, 1))
		ops := randomHistory(r, 1+r.IntN(14), 1+r.IntN(5), 10*r.IntN(4), 2)
		theirs, ours := variants(r)
		want := porcupine.CheckOperationsTimeout(theirs, ops, 0)
		options := Options{Explain: seed%4 == 0}
		got, err := CheckOperations(t.Context(), ours, ops, options)
		if seed%3 == 0 {
			got, err = CheckEvents(t.Context(), ours, toEvents(ops), options)
		}
		if err != nil || got.Verdict != want {
			t.Fatalf("seed %d: got %s, %v; want %s for %v", seed, got.Verdict, err, want, ops)
		}
		inferred, _ := checkWithInference(t, ours, ops, options)
		require.Equal(t, want, inferred.Verdict, "seed %d, with inference", seed)
		verdicts[want]++
		if options.Explain && want == porcupine.Illegal {
			requireExplains(t, ours, got.Violation)
			requireExplains(t, ours, inferred.Violation)
		}
	}
	t.Log(verdicts)
	require.Greater(t, verdicts[porcupine.Ok], *histories/5)
	require.Greater(t, verdicts[porcupine.Illegal], *histories/5)
}

// requireExplains verifies that the order is legal, covers the prefix before the culprit's return, and
// ends in a state that refuses the culprit.
func requireExplains(t *testing.T, m Model, v *Violation) {
	culprit := v.Ops[v.Culprit]
	state, latestCall := m.Init(), int64(-1)
	for _, i := range v.Order {
		op := v.Ops[i]
		ok, next := m.Step(state, op.Input, op.Output)
		require.True(t, ok && latestCall < op.Return && op.Call < culprit.Return, "%+v", v)
		state, latestCall = next, max(latestCall, op.Call)
	}
	for i, op := range v.Ops {
		require.True(t, op.Return >= culprit.Return || slices.Contains(v.Order, i), "%+v", v)
	}
	ok, _ := m.Step(state, culprit.Input, culprit.Output)
	require.False(t, ok, "%+v", v)
	require.Contains(t, v.States, v.State)
}

// Histories of this size make the search alternate between depth-first and breadth-first, and fill its hash
// tables.
func TestLongerHistoriesGetPorcupinesVerdict(t *testing.T) {
	illegal := 0
	for seed := range uint64(max(30, *histories/500)) {
		r := rand.New(rand.NewPCG(seed, 2))
		ops := randomHistory(r, 150, 6, 2*r.IntN(2), 12)
		theirs, ours := variants(r)
		got, err := CheckOperations(t.Context(), ours, ops, Options{Explain: true})
		require.NoError(t, err)
		require.Equal(t, porcupine.CheckOperationsTimeout(theirs, ops, 0), got.Verdict, "seed %d", seed)
		if got.Verdict == porcupine.Illegal {
			illegal++
			requireExplains(t, ours, got.Violation)
		}
	}
	require.Positive(t, illegal)
}

// countSteps returns the model with a counter of its steps.
func countSteps(m porcupine.Model) (Model, *int) {
	steps, step := new(int), m.Step
	m.Step = func(state, input, output any) (bool, any) {
		*steps++
		return step(state, input, output)
	}
	return Model{Model: m}, steps
}

func TestTimeoutsDoNotMakeTheSearchExponential(t *testing.T) {
	var ops []porcupine.Operation
	for i := range 100 { // more operations than fit in one word of a bitset
		write := request{verb: 'w', a: 10 + i}
		ops = append(ops, porcupine.Operation{Input: write, Output: timedOut, Call: int64(i), Return: math.MaxInt64})
	}
	for i, found := range []int{10, 109, 10} {
		at := int64(200 + 2*i)
		ops = append(ops, porcupine.Operation{Input: request{verb: 'r'}, Output: found, Call: at, Return: at + 1})
	}
	for n, want := range map[int]porcupine.CheckResult{102: porcupine.Ok, 103: porcupine.Illegal} {
		m, steps := countSteps(number)
		got, err := CheckOperations(t.Context(), m, ops[:n], Options{})
		require.NoError(t, err)
		require.Equal(t, want, got.Verdict)
		require.Less(t, *steps, 1_000_000)
	}
}

func TestACandidateTriesARefusedReadOnlyOnce(t *testing.T) {
	type attempt struct{ state, output any }
	attempts := map[attempt]int{}
	m := Model{Model: number, ReadOnly: isRead}
	m.Step = func(state, input, output any) (bool, any) {
		if isRead(input, output) {
			attempts[attempt{state, output}]++
		}
		return stepNumber(state, input, output)
	}
	ops := []porcupine.Operation{
		{Input: request{verb: 'w', a: 1}, Output: 0, Call: 0, Return: 1},
		{Input: request{verb: 'r'}, Output: 2, Call: 0, Return: 2},
		{Input: request{verb: 'r'}, Output: 0, Call: 3, Return: 4},
	}
	got, err := CheckOperations(t.Context(), m, ops, Options{})
	require.NoError(t, err)
	require.Equal(t, porcupine.Illegal, got.Verdict)
	require.Equal(t, map[attempt]int{{0, 2}: 1, {1, 2}: 1}, attempts)
}

// The model has no Hash function and all the adds time out, so every subset of the adds gets the same coarse
// hash key. The search must fall back to exact keys without losing a subset.
func TestManyIncomparableCandidatesAreAllKept(t *testing.T) {
	sum := Model{Model: porcupine.Model{
		Init:  func() any { return 0 },
		Equal: func(a, b any) bool { return a == b },
		Step: func(state, input, output any) (bool, any) {
			return output == nil || output == state, state.(int) + input.(int)
		},
	}}
	verdicts := map[int]porcupine.CheckResult{2046: porcupine.Ok, 1366: porcupine.Ok, 1365: porcupine.Illegal}
	for found, want := range verdicts {
		ops := []porcupine.Operation{{Input: 0, Output: found, Call: 1, Return: 2}}
		for bit := 1; bit <= 10; bit++ {
			ops = append(ops, porcupine.Operation{Input: 1 << bit, Return: math.MaxInt64})
		}
		got, err := CheckOperations(t.Context(), sum, ops, Options{})
		require.NoError(t, err)
		require.Equal(t, want, got.Verdict, "a read of %d", found)
	}
}

func TestMemoryIsLinearInTheHistory(t *testing.T) {
	const n = 5_000
	ops := randomHistory(rand.New(rand.NewPCG(1, 3)), n, 4, 0, 0)
	ops = append(ops, porcupine.Operation{Input: request{verb: 'r'}, Output: values, Call: 2 * n, Return: 2 * n})
	m := &Model{Model: number}
	var (
		indexed timeline
		s       search
	)
	require.NoError(t, indexed.index(m, ops))
	s.start(t.Context(), m, &indexed, strategy{assumeTimeoutsFrom: n + 1})
	require.True(t, s.run(math.MaxInt))
	require.EqualValues(t, n, s.furthestReturn())
	require.Equal(t, 1, s.words)
	require.Less(t, int(s.candidates.size), 10*n)
}

func TestStatesThatCannotBeComparedNeedNoEqual(t *testing.T) {
	type wrapper struct{ inner any }
	m := Model{}
	require.True(t, m.equal(wrapper{[]int{1}}, wrapper{[]int{1}}))
	require.False(t, m.equal(wrapper{[]int{1}}, wrapper{[]int{2}}))
	require.Equal(t, m.hash(wrapper{[]int{1}}), m.hash(wrapper{[]int{1}}))
	require.False(t, m.equal(new(1), new(1)), "pointers compare by ==, as in Porcupine")
}

func TestAppendingToASliceStateLeavesItsSiblingsAlone(t *testing.T) {
	var m Model
	m.Step = func(state, input, _ any) (bool, any) { return true, append(state.([]int), input.(int)) }
	roomy := make([]int, 0, 4)
	_, first := m.step(t.Context(), roomy, &porcupine.Operation{Input: 1})
	_, second := m.step(t.Context(), roomy, &porcupine.Operation{Input: 2})
	require.Equal(t, []any{[]int{1}, []int{2}}, []any{first, second})
}

func TestAWrongHintIsAnError(t *testing.T) {
	always := func(_, _ any) bool { return true }
	concurrent := func(a, b request, output int) []porcupine.Operation {
		read := porcupine.Operation{Input: request{verb: 'r'}, Output: values, Call: 2, Return: 3}
		return []porcupine.Operation{{Input: a, Output: output, Return: 1}, {Input: b, Output: 0, Return: 1}, read}
	}
	add, write := request{verb: 'a', a: 1}, request{verb: 'w', a: 2}
	notRead := func(input, output any) bool { return !isRead(input, output) }
	for name, c := range map[string]struct {
		Model
		ops []porcupine.Operation
	}{
		"without concurrency":    {Model{Model: number, ReadOnly: always}, concurrent(write, write, 0)[1:]},
		"a write is no read":     {Model{Model: number, ReadOnly: always}, concurrent(write, write, 0)},
		"an add is no overwrite": {Model{Model: number, Overwrites: notRead}, concurrent(add, write, 0)},
		"a refusal":              {Model{Model: number, Overwrites: notRead}, concurrent(request{verb: 't'}, write, 0)},
	} {
		got, err := CheckOperations(t.Context(), c.Model, c.ops, Options{})
		require.ErrorIs(t, err, ErrWrongHint, name)
		require.Equal(t, porcupine.Unknown, got.Verdict, name)
	}
}

func TestAMalformedHistoryIsAnError(t *testing.T) {
	call := porcupine.Event{Kind: porcupine.CallEvent, Id: 7, Value: request{verb: 'r'}}
	ret := porcupine.Event{Kind: porcupine.ReturnEvent, Id: 7, Value: 0}
	for _, events := range [][]porcupine.Event{{call}, {ret}, {call, call, ret}, {call, ret, ret}, {call, ret, call}} {
		_, err := CheckEvents(t.Context(), Model{Model: number}, events, Options{})
		require.ErrorContains(t, err, "Id 7")
	}
	_, err := CheckOperations(t.Context(), Model{Model: number}, []porcupine.Operation{{Call: 2, Return: 1}}, Options{})
	require.ErrorContains(t, err, "before its call")
	_, err = CheckOperations(t.Context(), Model{}, nil, Options{})
	require.ErrorContains(t, err, "needs Init")
}

// blocking returns a model that puts each operation in a partition of its own. It refuses the input false at
// once. On the input true, it calls `blocked` and waits until the check is cancelled.
func blocking(blocked func()) Model {
	return Model{Model: porcupine.Model{
		Partition: func(ops []porcupine.Operation) [][]porcupine.Operation {
			return slices.Collect(slices.Chunk(ops, 1))
		},
		Init: func() any { return 0 },
		StepContext: func(ctx context.Context, _, input, _ any) (bool, any) {
			if input == true {
				blocked()
				<-ctx.Done()
			}
			return false, nil
		},
	}}
}

func TestAViolationEndsTheOtherPartitions(t *testing.T) {
	ops := []porcupine.Operation{{Input: true}, {Input: false}, {Input: true}}
	got, err := CheckOperations(t.Context(), blocking(func() {}), ops, Options{})
	require.NoError(t, err)
	require.Equal(t, porcupine.Illegal, got.Verdict)
}

func TestARefusalAfterCancellationProvesNothing(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	got, err := CheckOperations(ctx, blocking(cancel), []porcupine.Operation{{Input: true}}, Options{})
	require.NoError(t, err)
	require.Equal(t, porcupine.Unknown, got.Verdict)
}

// Each of the first partitions would take hours to refute.
func TestAHardPartitionDoesNotStarveTheOthers(t *testing.T) {
	const hard, appends = 8, 20
	m := Model{Model: porcupine.Model{
		Partition: func(ops []porcupine.Operation) [][]porcupine.Operation {
			return append(slices.Repeat([][]porcupine.Operation{ops}, hard), ops[:7])
		},
		Init: func() any { return "" },
		Step: func(state, input, output any) (bool, any) { return output == nil, state.(string) + input.(string) },
	}}
	ops := []porcupine.Operation{{Input: "", Output: "refused", Call: 2, Return: 3}}
	for i := range appends {
		ops = append(ops, porcupine.Operation{Input: string(rune('a' + i)), Return: 1})
	}
	got, err := CheckOperations(t.Context(), m, ops, Options{})
	require.NoError(t, err)
	require.Equal(t, porcupine.Illegal, got.Verdict)
}
