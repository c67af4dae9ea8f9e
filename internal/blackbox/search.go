package blackbox

import (
	"context"
	"slices"
)

// search looks for a linearization of one partition of a history. It keeps many candidate linearizations, and
// extends them one operation at a time, until one covers the whole history or none is left. The package
// comment walks through an example.
type search struct {
	*timeline
	strategy
	ctx   context.Context
	model *Model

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
	// `called` counts the operations that were called before the furthest return that the search has reached.
	called int
	// openLists holds one list for each return, back to back: the operations that are open at that return,
	// sorted by return time. Operations that return after the history's last call are in timeline.lateOps
	// instead.
	openLists []int32
	frontier

	candidates candidateStore

	// orderTree records the sequences of operations that the search has tried. It is empty unless
	// recordsOrders is set.
	orderTree []orderNode
	// firstResults holds, for each operation with the Overwrites hint, the state that it produced the first
	// time. If the hint is true, the operation produces that state every time.
	firstResults []maybeState
	probed       probeStates

	// scratch is one allocation that backs the fixed-size bitsets of this struct.
	scratch []uint64
	// `overwritten` is a temporary of linearizeUpdate. It holds the operations that were linearized just
	// before a write, which erases their effect.
	overwritten bitset
	// parentSets and childSets are temporaries, for the candidate being extended and for the new candidate.
	parentSets, childSets opSets
	successors            []successor // a temporary of tryOtherOps
	selected              []int32     // backs the result of openExcept
	everySlot             bitset      // has all bits set

	// steps counts the calls of search.step. Restarting the search does not reset it.
	steps int

	// `succeeded` is set once the search has linearized the whole history.
	succeeded bool
	// solution is the index in orderTree of the last operation of the linearization that was found.
	solution int32
	// reliedOnInference is set if the search may have linearized an operation without running it, because
	// another operation seemed to overwrite its effect. That inference can be wrong, so a linearization must
	// then be verified.
	reliedOnInference bool
	err               error
}

// strategy says which shortcuts a search takes. If a shortcut leaves the result in doubt,
// partitionCheck.conclude searches again with a more careful strategy.
type strategy struct {
	// assumeTimeoutsFrom is an index into timeline.returns. The search assumes that the operations from there
	// on timed out, and that the model therefore allows them in every state. That is likely for operations
	// that return after the history's last call, because Porcupine's users record a timeout that way.
	assumeTimeoutsFrom int32
	// infersOverwrites lets the search try each operation on two sample states, to find out without a hint
	// whether it replaces the whole state, as a write does.
	infersOverwrites bool
	// recordsOrders makes the search remember the sequence of operations behind each candidate linearization.
	// It needs that only to explain a violation, or to verify a linearization.
	recordsOrders bool
}

// maybeState is a model state that may be missing. It needs a flag because nil is a valid state.
type maybeState struct {
	state any
	known bool
}

// start begins a search of the timeline t. It reuses the memory of any previous search in s.
func (s *search) start(ctx context.Context, m *Model, t *timeline, how strategy) {
	n, w := len(t.ops), t.words
	s.reset()
	s.ctx, s.model, s.timeline, s.strategy = ctx, m, t, how
	s.points, s.alwaysLegal = slices.Grow(s.points, n), slices.Grow(s.alwaysLegal, n*w)
	s.candidates.opSetsSize = 2 * w
	s.openLists = slices.Grow(s.openLists, min(t.openTotal, 32*n)) // the total may be quadratic
	s.scratch = zeroed(s.scratch, 8*w)
	s.everAssumedTimedOut, s.assumedTimedOut, s.overwritten = s.scratch[:w], s.scratch[w:2*w], s.scratch[2*w:3*w]
	s.parentSets, s.childSets = s.scratch[3*w:5*w], s.scratch[5*w:7*w]
	s.everySlot = s.scratch[7*w:]
	for i := range s.everySlot {
		s.everySlot[i] = ^uint64(0)
	}
	s.selected = zeroed(s.selected, 64*w)
	for _, ret := range t.returns[how.assumeTimeoutsFrom:] {
		s.everAssumedTimedOut.set(t.info[ret.op].slot)
	}
	copy(s.assumedTimedOut, s.everAssumedTimedOut)
	if m.Overwrites != nil {
		s.firstResults = make([]maybeState, n)
	}
	initial := m.Init()
	s.probed.initial = initial
	s.addReturnPoint(initial)
	s.insert(0, &candidate{state: initial, lastNode: none}, s.parentSets)
}

// reset empties s, but keeps the capacity of its slices for reuse. It drops all references to the model's
// states, so that they can be garbage collected.
func (s *search) reset() {
	clear(s.points)
	s.candidates.reset()
	clear(s.successors[:cap(s.successors)])
	*s = search{
		points: s.points[:0], alwaysLegal: s.alwaysLegal[:0], openLists: s.openLists[:0],
		candidates: s.candidates, orderTree: s.orderTree[:0],
		scratch: s.scratch, successors: s.successors, selected: s.selected, steps: s.steps,
	}
}

// zeroed returns a slice of n zero values, in the memory of buffer if that is large enough.
func zeroed[T any](buffer []T, n int) []T { return append(buffer[:0], make([]T, n)...) }

// furthestReturn returns how far the search has got in the history, as an index into timeline.returns. Some
// candidate linearization has reached that return, but none has got past it, unless the search has succeeded.
func (s *search) furthestReturn() int32 { return int32(len(s.points) - 1) }

// run continues the search for a limited time, and reports whether the search has ended. Each of the given
// number of expansions takes one candidate linearization from the queues, and tries to extend it.
//
// A search ends in one of four ways:
//   - It linearizes the whole history, and sets s.succeeded.
//   - It hits an error, and sets s.err.
//   - Its context ends.
//   - It runs out of candidates, because there is an operation that none of them can linearize before it
//     returns.
func (s *search) run(expansions int) (ended bool) {
	for range expansions {
		if s.queued == 0 || s.succeeded || s.err != nil || s.ctx.Err() != nil {
			return true
		}
		id := s.dequeue()
		switch c := s.candidates.at(id); c.stage {
		case returningOpNext:
			s.tryReturningOp(c.nextReturn, id)
		case otherOpsNext:
			s.tryOtherOps(c.nextReturn, id)
		default:
			s.candidates.release(id)
		}
	}
	return false
}
