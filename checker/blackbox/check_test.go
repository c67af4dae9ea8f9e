package blackbox

import (
	"flag"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
)

var histories = flag.Int("histories", 5_000, "random histories to compare with Porcupine")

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

// boxed is the number model with a slice as its state.
var boxed = porcupine.Model{
	Init: func() any { return []int{0} },
	Step: func(state, input, output any) (bool, any) {
		ok, next := stepNumber(state.([]int)[0], input, output)
		return ok, []int{next.(int)}
	},
	Equal: func(a, b any) bool { return slices.Equal(a.([]int), b.([]int)) },
}

// lossy is the number model, except that a write that timed out may be lost.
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
// with equal times. It replaces some outputs with random values; wrong is roughly how many.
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

// A mode restricts a check to one way of searching.
type mode uint8

const (
	frontierOnly mode = iota
	inferringOnly
	breadthFirstOnly
	callOrderOnly
)

// checkInMode checks and explains a history that is one partition. It returns the check that has ended.
func checkInMode(t *testing.T, m Model, ops []porcupine.Operation, how mode) *partitionCheck {
	p := takeIdle()
	p.checkState = checkState{
		ctx: t.Context(), model: &m, ops: ops, explains: true, turns: 1, triedInferring: how == inferringOnly,
		searchGaveUp: how == callOrderOnly, callOrderGaveUp: how != callOrderOnly, guidedGaveUp: true,
	}
	if how == breadthFirstOnly {
		p.knownLegal = int32(len(ops))
	}
	require.NoError(t, p.timeline.index(&m, ops))
	p.search.start(t.Context(), &m, &p.timeline,
		strategy{assumeTimeoutsFrom: p.timeline.firstLateReturn, infersOverwrites: how == inferringOnly})
	for !p.ended {
		p.takeTurn()
	}
	return p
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
		if options.Explain {
			requireExplains(t, ours, got.Partitions[0])
		}
		requireEachModeAgrees(t, ours, ops, want, seed)
		verdicts[want]++
	}
	t.Log(verdicts)
	require.Greater(t, verdicts[porcupine.Ok], *histories/5)
	require.Greater(t, verdicts[porcupine.Illegal], *histories/5)
}

// requireEachModeAgrees verifies that it does not matter which search finishes first.
func requireEachModeAgrees(t *testing.T, m Model, ops []porcupine.Operation, want porcupine.CheckResult, seed uint64) {
	var culprits []int
	for _, how := range []mode{frontierOnly, inferringOnly, breadthFirstOnly, callOrderOnly} {
		p := checkInMode(t, m, ops, how)
		if p.err != nil || p.result.Verdict != want {
			t.Fatalf("seed %d, mode %d: got %s, %v; want %s for %v", seed, how, p.result.Verdict, p.err, want, ops)
		}
		requireExplains(t, m, p.result)
		if v := p.result.Violation; v != nil {
			culprits = append(culprits, v.Culprit)
		}
		p.recycle()
	}
	require.True(t, len(slices.Compact(culprits)) <= 1, "seed %d: the culprits differ", seed)
	if order, _ := searchWithGuides(t, m, ops, 1<<12); order != nil {
		require.Equal(t, porcupine.Ok, want, "seed %d", seed)
	}
}

// requireLegal verifies that an order respects real time and the model, and returns its final state.
func requireLegal(t *testing.T, m Model, ops []porcupine.Operation, order []int) any {
	state, latestCall := m.Init(), int64(math.MinInt64)
	for at, i := range order {
		ok, next := m.Step(state, ops[i].Input, ops[i].Output)
		if !ok || ops[i].Return < latestCall || slices.Contains(order[:at], i) {
			t.Fatalf("step %d of %v is illegal in %v", at, order, ops)
		}
		state, latestCall = next, max(latestCall, ops[i].Call)
	}
	return state
}

// requireExplains verifies the orders of a partition. Those of a violation must cover the prefix before the culprit's
// return, and end in a state that refuses the culprit.
func requireExplains(t *testing.T, m Model, p Partition) {
	orders := p.Linearizations()
	if p.Verdict == porcupine.Ok {
		require.True(t, len(orders) == 1 && len(orders[0]) == len(p.Ops))
		requireLegal(t, m, p.Ops, orders[0])
		return
	}
	for _, order := range orders {
		requireLegal(t, m, p.Ops, order)
	}
	v := p.Violation
	culprit, state := p.Ops[v.Culprit], requireLegal(t, m, p.Ops, v.Order)
	for i, op := range p.Ops {
		included := slices.Contains(v.Order, i)
		if op.Return < culprit.Return && !included || op.Call > culprit.Return && included {
			t.Fatalf("operation %d is on the wrong side of %+v in %v", i, v, p.Ops)
		}
	}
	ok, _ := m.Step(state, culprit.Input, culprit.Output)
	require.False(t, ok, "%+v", v)
}

// Histories of this size make the search alternate between depth-first and breadth-first, and fill its hash
// tables.
func TestLongerHistoriesGetPorcupinesVerdict(t *testing.T) {
	illegal := 0
	for seed := range uint64(max(15, *histories/2000)) {
		r := rand.New(rand.NewPCG(seed, 2))
		ops := randomHistory(r, 150, 6, 2*r.IntN(2), 12)
		theirs, ours := variants(r)
		got, err := CheckOperations(t.Context(), ours, ops, Options{Explain: true})
		require.NoError(t, err)
		require.Equal(t, porcupine.CheckOperationsTimeout(theirs, ops, 0), got.Verdict, "seed %d", seed)
		if got.Verdict == porcupine.Illegal {
			illegal++
		}
		requireEachModeAgrees(t, ours, ops, got.Verdict, seed)
	}
	require.Positive(t, illegal)
}

// Some operations are called at the start and return at the end, with or without their output.
func TestOperationsThatTakeEffectLongAfterTheirCallsAreFound(t *testing.T) {
	for seed := range uint64(max(20, *histories/2000)) {
		r := rand.New(rand.NewPCG(seed, 11))
		ops := randomHistory(r, 3*staleAfter, 2, 0, float64(seed%2*2))
		for i := range staleOpsMin + 1 {
			ops[i].Call, ops[i].Return = 0, math.MaxInt64
			if r.IntN(3) > 0 {
				ops[i].Output = timedOut
			}
		}
		requireEachModeAgrees(t, Model{Model: number}, ops, porcupine.CheckOperationsTimeout(number, ops, 0), seed)
	}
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
		require.Equal(t, want, checkInMode(t, m, ops[:n], frontierOnly).result.Verdict)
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
	require.Equal(t, porcupine.Illegal, checkInMode(t, m, ops, frontierOnly).result.Verdict)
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
		require.Equal(t, want, checkInMode(t, sum, ops, frontierOnly).result.Verdict, "a read of %d", found)
	}
}

func TestManyStatesNeedNoHashFunction(t *testing.T) {
	m, ops := appendsInCallOrder(7)
	ops[7].Output = "z"
	comparisons := 0
	m.Equal = func(a, b any) bool {
		comparisons++
		return a == b
	}
	counted, steps := countSteps(m)
	require.Equal(t, porcupine.Illegal, checkInMode(t, counted, ops, frontierOnly).result.Verdict)
	require.Less(t, comparisons, 3**steps)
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
	_, ended := s.run(math.MaxInt)
	require.True(t, ended)
	require.EqualValues(t, n, s.furthestReturn())
	require.Equal(t, 1, s.words)
	require.Less(t, int(s.candidates.size), 10*n)
}

// A search that seemed to go on could be pruned, which would lose its solution.
func TestASearchEndsAsSoonAsItSucceeds(t *testing.T) {
	m := &Model{Model: number}
	var (
		indexed timeline
		s       search
	)
	require.NoError(t, indexed.index(m, []porcupine.Operation{{Input: request{verb: 'r'}, Output: 0}}))
	s.start(t.Context(), m, &indexed, strategy{})
	_, ended := s.run(1)
	require.True(t, ended)
}

func TestPruningKeepsTheOrdersOfCandidates(t *testing.T) {
	ops := randomHistory(rand.New(rand.NewPCG(1, 5)), 500, 6, 0, 0)
	m := &Model{Model: number}
	var (
		indexed timeline
		s       search
	)
	require.NoError(t, indexed.index(m, ops))
	s.start(t.Context(), m, &indexed, strategy{assumeTimeoutsFrom: indexed.firstLateReturn})
	s.run(500)
	require.False(t, s.succeeded)
	s.orderTree = append(s.orderTree, make([]orderNode, orderNodesMin)...)
	s.pruneOrderTree()
	require.Less(t, len(s.orderTree), 2_000)
	s.run(math.MaxInt)
	order := convert[int](s.recordedOrder(s.solution))
	require.Len(t, order, len(ops))
	requireLegal(t, *m, ops, order)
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
