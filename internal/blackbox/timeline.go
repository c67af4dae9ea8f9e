package blackbox

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"github.com/anishathalye/porcupine"
)

// Special values for an index. `none` means that there is no such element, and notComputed means that the
// index has not been looked up yet.
const (
	none        = int32(-1)
	notComputed = int32(-2)
)

// An effect classifies an operation according to the user's hints.
type effect uint8

const (
	anyEffect effect = iota
	readOnly
	overwrites
)

// timeline is the history of one partition, indexed for the search. Operations are identified by
// their index in ops.
type timeline struct {
	ops     []porcupine.Operation
	info    []opInfo
	calls   []event // in order of call
	returns []event // in order of return; the index is the level
	// `tail` holds the operations that are still open after the last call. They probably timed out, because
	// Porcupine's users give a timeout an end time after all other events. Their levels start at tailLevel.
	tail      []int32 // in order of call
	tailLevel int32
	words     int // length of a bitset with one bit per slot
	openTotal int // the sum, over all levels, of the open operations outside the tail
}

// event is the call or the return of an operation.
type event struct {
	time int64
	op   int32
}

// opInfo is what the search knows about an operation.
type opInfo struct {
	// slot is the operation's bit position in the bitsets of a configuration. A slot is reused after its
	// operation has returned, except that each operation in timeline.tail has a slot of its own.
	slot       int32
	firstLevel int32 // the first level at which the operation is open
	level      int32 // the level of its return
	twin       int32 // cached by timeline.twin
	effect     effect
	mutates    bool // whether it has been seen to change a state
	hides      bool // whether the current search treats it as overwriting the state
}

// index fills t with the given operations, and builds the tables that the search needs. It reuses t's memory.
//
// If a call and a return have the same time, the call is ordered first, so the two operations count as
// concurrent.
func (t *timeline) index(m *Model, ops []porcupine.Operation) error {
	n := len(ops)
	*t = timeline{
		ops: ops, info: zeroed(t.info, n), calls: zeroed(t.calls, n), returns: zeroed(t.returns, n), tail: t.tail[:0],
	}
	for i := range ops {
		op := &ops[i]
		if op.Return < op.Call {
			return fmt.Errorf("%s returns at %d, before its call at %d", m.OperationText(*op), op.Return, op.Call)
		}
		t.calls[i], t.info[i].twin = event{op.Call, int32(i)}, notComputed
		t.info[i].effect = m.effect(op)
	}
	sortByTime(t.calls)
	t.sortReturns()
	t.assignLevels()
	t.assignSlots()
	return nil
}

// sortReturns fills t.returns. Operations that return at the same time stay in the order of their calls.
func (t *timeline) sortReturns() {
	// Returns come in nearly the same order as calls, except for operations that timed out. Put those last
	// from the start, so that sortByTime need not move every other event past them.
	lastCall := t.calls[len(t.calls)-1].time
	early, late := 0, len(t.returns)
	for _, call := range t.calls {
		ret := event{t.ops[call.op].Return, call.op}
		if ret.time < lastCall {
			t.returns[early] = ret
			early++
		} else {
			late--
			t.returns[late] = ret
		}
	}
	slices.Reverse(t.returns[late:])
	sortByTime(t.returns)
}

// sortByTime sorts events stably. Histories are nearly sorted, so it starts as an insertion sort,
// and falls back to a general sort if that moves too many elements.
func sortByTime(events []event) {
	movesLeft := 32 * len(events)
	for i, e := range events {
		j := i
		for ; j > 0 && events[j-1].time > e.time; j-- {
			events[j] = events[j-1]
		}
		events[j] = e
		movesLeft -= i - j
		if movesLeft < 0 {
			slices.SortStableFunc(events, func(a, b event) int { return cmp.Compare(a.time, b.time) })
			return
		}
	}
}

// assignLevels sets the range of levels in which each operation is open. An operation that is called just
// before the third return and ends with the sixth gets firstLevel 2 and level 5. It also sets t.tailLevel.
func (t *timeline) assignLevels() {
	called := 0
	for level, ret := range t.returns {
		t.info[ret.op].level = int32(level)
		for ; called < len(t.calls) && t.calls[called].time <= ret.time; called++ {
			t.info[t.calls[called].op].firstLevel = int32(level)
			t.tailLevel = int32(level)
		}
	}
}

// assignSlots gives each operation a position in the search's bitsets, and fills in t.tail.
//
// When an operation returns, its position can be reused. The operations in t.tail are an exception: each gets
// a position of its own. The size of a bitset thus depends on the concurrency and on len(t.tail), not on the
// length of the history.
func (t *timeline) assignSlots() {
	free := make([]int32, 0, 16)
	slots, returned := int32(0), int32(0)
	for _, call := range t.calls {
		op := call.op
		info := &t.info[op]
		for ; returned < info.firstLevel; returned++ {
			free = append(free, t.info[t.returns[returned].op].slot)
		}
		if t.inTail(op) {
			t.tail = append(t.tail, op)
		} else {
			t.openTotal += int(info.level-info.firstLevel) + 1
		}
		if t.inTail(op) || len(free) == 0 {
			info.slot = slots
			slots++
			continue
		}
		info.slot, free = free[len(free)-1], free[:len(free)-1]
	}
	t.words = int(slots+63) / 64
}

func (t *timeline) inTail(op int32) bool { return t.info[op].level >= t.tailLevel }

// twin returns the last operation before op in t.tail that has the same input and output as op. It returns
// `none` if there is no such operation, or if op's input or output cannot safely be compared with == (see
// isPlain).
func (t *timeline) twin(op int32) int32 {
	info := &t.info[op]
	if info.twin != notComputed {
		return info.twin
	}
	info.twin = none
	input, output := t.ops[op].Input, t.ops[op].Output
	if !isPlain(reflect.ValueOf(input)) || !isPlain(reflect.ValueOf(output)) {
		return none
	}
	for _, other := range slices.Backward(t.tail[:slices.Index(t.tail, op)]) {
		if input == t.ops[other].Input && output == t.ops[other].Output {
			info.twin = other
			break
		}
	}
	return info.twin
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
