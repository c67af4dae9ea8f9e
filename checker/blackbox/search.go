package blackbox

import (
	"context"
	"slices"
)

// search is the frontier search for a linearization of one partition. It keeps many candidate linearizations, and
// extends them one operation at a time, until one covers the whole history or none is left. The package
// comment walks through an example.
type search struct {
	stepper
	strategy

	// everAssumedTimedOut is the value that assumedTimedOut had when the search started. Hash keys use this
	// set, because they must not change during the search.
	everAssumedTimedOut bitset
	// assumedTimedOut holds the operations that return so late that they probably timed out. The search
	// assumes that the model allows them in every state. It removes an operation from this set as soon as the
	// model refuses it.
	assumedTimedOut bitset

	// points[i] holds the search's data for the i-th return of the history. The slice ends at the furthest
	// return that the search has reached.
	points []returnPoint
	// alwaysLegal holds one bitset for each return: the operations that are open at that return, and that
	// update the state whatever it is, as writes and appends do.
	alwaysLegal []uint64
	// called counts the operations that were called before the furthest return that the search has reached.
	called int
	// farLists holds lists of open operations back to back, each sorted by return time; see returnPoint.near.
	farLists []int32
	frontier

	candidates     candidateStore
	cache          stepCache
	hasNumberState bool

	// orderTree records the sequences of operations that the search has tried.
	orderTree []orderNode
	liveNodes int // the length of orderTree after the last pruning
	probed    probeStates

	// scratch is one allocation that backs the fixed-size bitsets of this struct.
	scratch []uint64
	// parentSets and childSets are temporaries, for the candidate being extended and for the new candidate.
	parentSets, childSets opSets
	successors            []successor // a temporary of tryOtherOps
	selected              []int32     // backs the result of openExcept
	everySlot             bitset      // has all bits set

	// succeeded is set once the search has linearized the whole history.
	succeeded bool
	// solution is the index in orderTree of the last operation of the linearization that was found.
	solution int32
	// reliedOnInference is set if the search may have linearized an operation without running it, because
	// another operation seemed to overwrite its effect. That inference can be wrong.
	reliedOnInference bool
	// reliedOnEqual is set if the search may have merged two states whose contents differ; see sameState.
	reliedOnEqual bool
	mismatches    int // how often the contents of two Equal states have differed
}

// strategy says which shortcuts a search takes. If a shortcut leaves the result in doubt,
// partitionCheck.concludeSearch searches again with a more careful strategy.
type strategy struct {
	// assumeTimeoutsFrom is an index into timeline.returns. The search assumes that the operations from there
	// on timed out, and that the model therefore allows them in every state. That is likely for operations
	// that return after the history's last call, because Porcupine's users record a timeout that way.
	assumeTimeoutsFrom int32
	// infersOverwrites lets the search try each operation on two sample states, to find out without a hint
	// whether it replaces the whole state, as a write does.
	infersOverwrites bool
	// distrustsEqual keeps states apart whenever their contents differ; see sameState.
	distrustsEqual bool
}

// start begins a search of the timeline t. It reuses the memory of any previous search in s.
func (s *search) start(ctx context.Context, m *Model, t *timeline, how strategy) {
	n, w := len(t.ops), t.words
	s.reset()
	s.stepper, s.strategy = stepper{timeline: t, ctx: ctx, model: m}, how
	s.points, s.alwaysLegal = slices.Grow(s.points, n), slices.Grow(s.alwaysLegal, n*w)
	s.candidates.opSetsSize, s.orderTree = 2*w, slices.Grow(s.orderTree, 3*n)
	s.scratch = zeroed(s.scratch, 7*w)
	s.everAssumedTimedOut, s.assumedTimedOut, s.everySlot = s.scratch[:w], s.scratch[w:2*w], s.scratch[2*w:3*w]
	s.parentSets, s.childSets = s.scratch[3*w:5*w], s.scratch[5*w:]
	for i := range s.everySlot {
		s.everySlot[i] = ^uint64(0)
	}
	s.selected = zeroed(s.selected, 64*w)
	for _, op := range t.returns[how.assumeTimeoutsFrom:] {
		s.everAssumedTimedOut.set(t.info[op].slot)
	}
	copy(s.assumedTimedOut, s.everAssumedTimedOut)
	initial := m.Init()
	s.probed.initial, s.hasNumberState = initial, isNumber(initial)
	s.addReturnPoint(initial)
	s.insert(0, &candidate{state: initial, lastNode: none}, s.parentSets)
}

// reset empties s, but keeps the capacity of its slices for reuse. It drops all references to the model's
// states, so that they can be garbage collected.
func (s *search) reset() {
	clear(s.points)
	s.candidates.reset()
	clear(s.cache.entries)
	clear(s.successors[:cap(s.successors)])
	*s = search{
		points: s.points[:0], alwaysLegal: s.alwaysLegal[:0], farLists: s.farLists[:0],
		candidates: s.candidates, cache: stepCache{s.cache.entries[:0]}, orderTree: s.orderTree[:0],
		scratch: s.scratch, successors: s.successors, selected: s.selected,
	}
}

// zeroed returns a slice of n zero values, in the memory of buffer if that is large enough.
func zeroed[T any](buffer []T, n int) []T { return append(buffer[:0], make([]T, n)...) }

func (s *search) hasStarted() bool { return len(s.points) > 0 }

// furthestReturn returns how far the search has got in the history, as an index into timeline.returns. Some
// candidate linearization has reached that return, but none has got past it, unless the search has succeeded.
func (s *search) furthestReturn() int32 { return int32(len(s.points) - 1) }

// With more than lateOpsPerStrideMax operations after the last call, the search pauses after each of them, so that its
// meter can stop it. In a nondeterministic model, each may double the state, and the time of the next step.
const lateOpsPerStrideMax = 8

// run implements [task]. It takes candidate linearizations from the queues, and tries to extend them.
//
// A search ends in one of four ways:
//   - It linearizes the whole history, and sets s.succeeded.
//   - It hits an error, and sets s.err.
//   - Its context ends.
//   - It runs out of candidates, because there is an operation that none of them can linearize before it
//     returns.
func (s *search) run(work int) (done int, ended bool) {
	before := s.work
	if s.ctx.Err() != nil {
		return 0, true
	}
	for ; s.work-before < work; s.work++ {
		if s.queued == 0 || s.succeeded || s.err != nil {
			return s.work - before, true
		}
		id := s.dequeue()
		c := s.candidates.at(id)
		if !isScalar(c.state) {
			c.state = withoutSpareCapacity(c.state)
			if c.nextReturn >= s.firstLateReturn && len(s.lateOps) > lateOpsPerStrideMax {
				work = 0
			}
		}
		switch c.stage {
		case returningOpNext:
			s.tryReturningOp(c.nextReturn, id)
		case otherOpsNext, staleOpsNext:
			s.tryOtherOps(c.nextReturn, id)
		default:
			s.candidates.release(id)
		}
	}
	return s.work - before, s.succeeded
}
