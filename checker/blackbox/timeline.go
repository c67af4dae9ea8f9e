package blackbox

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"github.com/anishathalye/porcupine"
)

// Special values for an index. "none" means that there is no such element, and notComputed means that the
// index has not been looked up yet.
const (
	none        = int32(-1)
	notComputed = int32(-2)
)

// A hint is what the user has promised about an operation, through Model.ReadOnly or Model.Overwrites: that
// it never changes the state, that it replaces the whole state, or nothing.
type hint uint8

const (
	noHint hint = iota
	readOnlyHint
	overwritesHint
)

// timeline is the history of one partition, indexed for the search. Operations are identified by
// their index in ops.
type timeline struct {
	ops     []porcupine.Operation
	info    []opInfo
	calls   []int32 // the operations in order of call
	returns []int32 // the operations in order of return
	// lateOps holds the operations that return after the history's last call, in order of call. Most of them
	// probably timed out, because Porcupine's users give such an operation a return time after all other
	// events.
	lateOps []int32
	// firstLateReturn is the index in returns of the first return after the history's last call.
	firstLateReturn int32
	// words is the length of a bitset that has one bit for each opInfo.slot.
	words int
	// openTotal is the number of open operations, summed over all returns. It does not count lateOps.
	openTotal int
	// firstResults holds, for each operation with the Overwrites hint, the state that it produced the first
	// time. If the hint is true, the operation produces that state every time.
	firstResults []maybeState
}

// opInfo is what the search knows about an operation.
type opInfo struct {
	// slot is the bit that represents this operation in a set of open operations. Operations that do not
	// overlap in time can share a slot, which keeps the sets small.
	slot              int32
	returnsBeforeCall int32 // how many operations returned before this one was called
	returnIndex       int32 // the index of its return in timeline.returns
	previousIdentical int32 // caches the result of timeline.previousIdentical
	hint              hint
	seenToChangeState bool // whether it has changed any state on which it was run
	isOverwrite       bool // whether the current search treats it as replacing the whole state
}

// index fills t with the given operations, and builds the tables that the search needs. It reuses t's memory.
//
// If a call and a return have the same time, the call is ordered first, so the two operations count as
// concurrent.
func (t *timeline) index(m *Model, ops []porcupine.Operation) error {
	n := len(ops)
	*t = timeline{
		ops: ops, info: zeroed(t.info, n), calls: zeroed(t.calls, n), returns: zeroed(t.returns, n),
		lateOps: t.lateOps[:0], firstResults: t.firstResults[:0],
	}
	if m.Overwrites != nil {
		t.firstResults = zeroed(t.firstResults, n)
	}
	for i := range ops {
		op := &ops[i]
		if op.Return < op.Call {
			return fmt.Errorf("%s returns at %d, before its call at %d", m.OperationText(*op), op.Return, op.Call)
		}
		t.calls[i], t.info[i].previousIdentical = int32(i), notComputed
		t.info[i].hint = m.hintFor(op)
	}
	t.sortByTime(t.calls, false)
	t.sortReturns()
	t.assignReturnIndices()
	t.assignSlots()
	return nil
}

// sortReturns fills t.returns. Operations that return at the same time stay in the order of their calls.
func (t *timeline) sortReturns() {
	// Returns come in nearly the same order as calls, except for operations that timed out. Put those last
	// from the start, so that sortByTime need not move every other event past them.
	lastCall := t.ops[t.calls[len(t.calls)-1]].Call
	early, late := 0, len(t.returns)
	for _, op := range t.calls {
		if t.ops[op].Return < lastCall {
			t.returns[early] = op
			early++
		} else {
			late--
			t.returns[late] = op
		}
	}
	slices.Reverse(t.returns[late:])
	t.sortByTime(t.returns, true)
}

// sortByTime sorts operations stably by their calls or returns. Histories are nearly sorted, so it starts as an
// insertion sort, and falls back to a general sort if that moves too many elements.
func (t *timeline) sortByTime(ops []int32, byReturn bool) {
	all := t.ops
	timeOf := func(op int32) int64 {
		if byReturn {
			return all[op].Return
		}
		return all[op].Call
	}
	movesLeft := 32 * len(ops)
	for i, op := range ops {
		j := i
		for time := timeOf(op); j > 0 && timeOf(ops[j-1]) > time; j-- {
			ops[j] = ops[j-1]
		}
		ops[j] = op
		movesLeft -= i - j
		if movesLeft < 0 {
			slices.SortStableFunc(ops, func(a, b int32) int { return cmp.Compare(timeOf(a), timeOf(b)) })
			return
		}
	}
}

// assignReturnIndices works out where each operation's call and return fall among the returns of the history.
// An operation is open at t.returns[i] if returnsBeforeCall <= i <= returnIndex. It also sets
// t.firstLateReturn.
func (t *timeline) assignReturnIndices() {
	called := 0
	for at, op := range t.returns {
		t.info[op].returnIndex = int32(at)
		for ; called < len(t.calls) && t.ops[t.calls[called]].Call <= t.ops[op].Return; called++ {
			t.info[t.calls[called]].returnsBeforeCall = int32(at)
			t.firstLateReturn = int32(at)
		}
	}
}

// assignSlots chooses the bit that represents each operation in the search's bitsets, and fills in t.lateOps.
//
// When an operation returns, a later one can reuse its bit. The size of a bitset thus depends on the
// concurrency and on the number of timeouts, not on the length of the history.
func (t *timeline) assignSlots() {
	free := make([]int32, 0, 16)
	slots, returned := int32(0), int32(0)
	for _, op := range t.calls {
		info := &t.info[op]
		for ; returned < info.returnsBeforeCall; returned++ {
			free = append(free, t.info[t.returns[returned]].slot)
		}
		if t.returnsLate(op) {
			t.lateOps = append(t.lateOps, op)
		} else {
			t.openTotal += int(info.returnIndex-info.returnsBeforeCall) + 1
		}
		// An operation that returns after the last call needs a bit that no earlier operation has used,
		// because search.assumedTimedOut has that bit set from the start of the search.
		if t.returnsLate(op) || len(free) == 0 {
			info.slot = slots
			slots++
			continue
		}
		info.slot, free = free[len(free)-1], free[:len(free)-1]
	}
	t.words = int(slots+63) / 64
}

// returnsLate reports whether op returns after the history's last call.
func (t *timeline) returnsLate(op int32) bool { return t.info[op].returnIndex >= t.firstLateReturn }

// seemsTimedOut reports whether op returns after the history's last call, and either last of all or long after its
// own call. The operations that just happen to be open at the end rarely do.
func (t *timeline) seemsTimedOut(op int32) bool {
	const long = 32 // returns
	if !t.returnsLate(op) {
		return false
	}
	last := t.returns[len(t.returns)-1]
	return t.firstLateReturn-t.info[op].returnsBeforeCall > long || t.ops[op].Return == t.ops[last].Return
}

// previousIdentical returns the last operation before op in t.lateOps that has the same input and output as
// op. It returns "none" if there is no such operation, or if op's input or output cannot safely be compared
// with ==.
func (t *timeline) previousIdentical(op int32) int32 {
	if t.info[op].previousIdentical == notComputed {
		t.findPreviousIdentical(op)
	}
	return t.info[op].previousIdentical
}

func (t *timeline) findPreviousIdentical(op int32) {
	defer func() { _ = recover() }() // == panics on a slice or a map
	t.info[op].previousIdentical = none
	input, output := t.ops[op].Input, t.ops[op].Output
	for _, other := range slices.Backward(t.lateOps[:slices.Index(t.lateOps, op)]) {
		if input != t.ops[other].Input || output != t.ops[other].Output {
			continue
		}
		if isPlain(reflect.ValueOf(input)) && isPlain(reflect.ValueOf(output)) {
			t.info[op].previousIdentical = other
		}
		return
	}
}

// pairEvents matches calls with returns by their Id. The time of an event is its index.
func pairEvents(events []porcupine.Event) ([]porcupine.Operation, error) {
	ops := make([]porcupine.Operation, 0, len(events)/2)
	open := map[int]int{} // index in ops, by Id
	for at := range events {
		e := &events[at]
		i, isOpen := open[e.Id]
		switch {
		case e.Kind == porcupine.CallEvent && isOpen:
			return nil, fmt.Errorf("two open calls have the Id %d", e.Id)
		case e.Kind == porcupine.CallEvent:
			open[e.Id] = len(ops)
			call := porcupine.Operation{ClientId: e.ClientId, Input: e.Value, Call: int64(at), Metadata: e.Metadata}
			ops = append(ops, call)
		case !isOpen:
			return nil, fmt.Errorf("the return with Id %d has no call before it", e.Id)
		default:
			delete(open, e.Id)
			ops[i].Output, ops[i].Return = e.Value, int64(at)
			if e.Metadata != nil {
				ops[i].Metadata = e.Metadata
			}
		}
	}
	if len(open) > 0 {
		first := slices.IndexFunc(ops, func(op porcupine.Operation) bool { return op.Return <= op.Call })
		return nil, fmt.Errorf("the call with Id %d has no return; if it timed out, add one at the end of the history",
			events[ops[first].Call].Id)
	}
	return ops, nil
}
