package search

import (
	"cmp"
	"math"
	"math/bits"
	"slices"

	"senkei/checker/linearizable/engine"
)

// This file holds the moves from one search state to the next. The depth-first and the breadth-first search
// share them.
//
// A search state has two bits for each running operation. "May" means that the search can still apply the
// operation, and "must" means that the operation cannot complete until it has taken effect. A write starts
// with both bits set, and applying it clears both. If another write is applied first, only "must" is cleared,
// because our write could have been overwritten before anybody saw it.
//
// An optimization here may skip moves, but must never change the answer. If a legal order can be reached from
// a search state, at least one of the remaining moves must still lead to a legal order.

// walker is a cursor that moves through the events of a history, in both directions. It tracks which
// operations are running at the cursor, and works out which of them a search can apply next.
type walker struct {
	object engine.Object
	states engine.States
	*Timeline
	layout
	at         int          // the cursor: the index in Events of the next event
	occupant   []int32      // by slot: the open operation, or none
	observing  []uint64     // slots of open operations that observe
	blind      []uint64     // slots of open operations that overwrite or extend
	extending  []uint64     // slots of open operations that extend
	begun      []int32      // by crashed class: how many have begun
	stepCache  []cachedStep // a cache of steps, by hash
	firstToEnd []int32      // by class: the open member that completes first; see walker.candidates
	steps      int          // model steps taken so far
	isCell     bool         // whether the model is a cell, so that every update is a swap
	options    []option     // the result of the last call to candidates
	lookahead  *lookahead   // nil if the model has no Lookahead hint
}

// cachedStep is the cached result of applying one operation to one state; see walker.stepCache.
type cachedStep struct {
	key  uint64 // the state and the operation, packed; plus 1, so that 0 means an empty entry
	next int32  // the resulting state, or `none` if the model refuses the operation
}

// option is an operation that may take effect next.
type option struct {
	op   int32 // an open operation, ^n for the next member of crashed class n, or the constant applyNothing
	next int32 // the resulting state
}

// applyNothing is a special value of option.op. It stands for letting an operation complete without applying
// it. The search may do that if the operation could have taken effect unnoticed, like a write that was
// overwritten before anybody read it.
const applyNothing = math.MinInt32

func newWalker(o engine.Object, t *Timeline) *walker {
	w := &walker{
		object: o, states: o.States(), Timeline: t, layout: t.layout(),
		occupant: slices.Repeat([]int32{none}, t.slots), begun: make([]int32, len(t.crashed)),
		firstToEnd: slices.Repeat([]int32{none}, len(t.crashedOf)),
	}
	w.stepCache = make([]cachedStep, 1<<min(12, bits.Len(uint(4*len(t.Ops)))))
	w.isCell = o.Knows(t.Ops)
	w.lookahead = newLookahead(w.states, t.Ops)
	w.observing, w.blind, w.extending = make([]uint64, w.masks), make([]uint64, w.masks), make([]uint64, w.masks)
	return w
}

// initialConfig returns the configuration before the first event.
func (w *walker) initialConfig() configuration { return make(configuration, w.words()) }

// pass moves the cursor past the next event. It does not update any configuration.
func (w *walker) pass() {
	e := w.Events[w.at]
	w.at++
	if e.Ends {
		w.leave(e.Op)
	} else {
		w.enter(e.Op)
	}
}

// stepBack undoes walker.pass. It moves the cursor back by one event, and restores the set of running
// operations.
func (w *walker) stepBack() {
	w.at--
	e := w.Events[w.at]
	if e.Ends {
		w.enter(e.Op)
	} else {
		w.leave(e.Op)
	}
}

func (w *walker) enter(op int32) {
	slot := w.slot[op]
	if slot == none {
		w.begun[w.crashedOf[w.class[op]]]++
		return
	}
	w.occupant[slot] = op
	switch w.effects[op] {
	case observes:
		set(w.observing, slot)
	case overwrites:
		set(w.blind, slot)
	case extends:
		set(w.blind, slot)
		set(w.extending, slot)
	}
}

func (w *walker) leave(op int32) {
	slot := w.slot[op]
	if slot == none {
		w.begun[w.crashedOf[w.class[op]]]--
		return
	}
	w.occupant[slot] = none
	unset(w.observing, slot)
	unset(w.blind, slot)
	unset(w.extending, slot)
}

// begin records in the search state c that op has been invoked. The walker must have just passed that
// invocation.
func (w *walker) begin(c configuration, op int32) {
	slot := w.slot[op]
	if slot == none {
		return
	}
	if w.effects[op] != observes {
		// The search normally has to apply an update before it completes. One exception is an update that
		// would not change the current state. We can pretend that it took effect right now, so applying it
		// later is allowed but not required.
		required := w.optional == nil || !w.optional[op]
		if required && !w.isNoOp(c.state(), op) {
			set(w.must(c), slot)
		}
		set(w.may(c), slot)
		return
	}
	// The search does not branch on when a read takes effect. A read changes nothing, so the first state that
	// matches its result is as good as any. If the current state does not match, the read has to wait for one
	// that does.
	if _, ok := w.step(c.state(), op); !ok {
		set(w.must(c), slot)
	}
}

// isNoOp reports whether applying op in the given state would go unnoticed: op would leave the state
// unchanged, and its result says nothing about the state. An example is adding 1 to a set that already has 1.
func (w *walker) isNoOp(state, op int32) bool {
	if w.effects[op] != extends {
		return false
	}
	next, ok := w.step(state, op)
	return ok && next == state
}

// passCompletion records in the search state c that an operation has completed, so that it can no longer be
// applied. `slot` identifies the operation, which must either have taken effect or be optional.
func (w *walker) passCompletion(c configuration, slot int32) { unset(w.may(c), slot) }

// step applies op to the state with the given ID, and returns the ID of the resulting state. It caches the results.
func (w *walker) step(state, op int32) (next int32, ok bool) {
	key := uint64(uint32(state))<<32 | uint64(uint32(op))
	known := &w.stepCache[mix(key)&uint64(len(w.stepCache)-1)]
	if known.key == key+1 {
		return known.next, known.next != none
	}
	w.steps++
	next, ok = w.states.Step(state, &w.Ops[op])
	if !ok {
		next = none
	}
	*known = cachedStep{key: key + 1, next: next}
	return next, ok
}

// try works out whether op can take effect next in the search state c, and returns the ID of the resulting
// model state. ok is false if the model refuses op, or if op would destroy a value that another operation
// still needs (see isDeadEnd).
func (w *walker) try(c configuration, op int32) (next int32, ok bool) {
	next, ok = w.step(c.state(), op)
	return next, ok && !w.isDeadEnd(c, op)
}

// candidates returns the operations that could take effect next in the search state c, the most promising
// first. `wanted` is the operation that completes at the current event. The result is valid only until the
// next call.
func (w *walker) candidates(c configuration, wanted int32) []option {
	// Of several identical operations, such as two writes of 1, offer only the one that completes first. This
	// loses no legal order: if an order uses the other write first, the two can trade places, because the
	// other write stays open for longer. See mustAlsoTry for the one exception.
	w.options = w.options[:0]
	for i, word := range w.may(c) {
		for ; word != 0; word &= word - 1 {
			op := w.occupant[i*64+bits.TrailingZeros64(word)]
			if best := &w.firstToEnd[w.class[op]]; *best == none || w.Ops[op].Complete < w.Ops[*best].Complete {
				*best = op
			}
		}
	}
	for i, word := range w.may(c) {
		for ; word != 0; word &= word - 1 {
			op := w.occupant[i*64+bits.TrailingZeros64(word)]
			if best := w.firstToEnd[w.class[op]]; best != op && !w.mustAlsoTry(c, op, best) {
				continue
			}
			if next, ok := w.try(c, op); ok {
				w.options = append(w.options, option{op, next})
			}
		}
	}
	// By default, try the operations in order of completion, and those that never complete last.
	slices.SortFunc(w.options, func(a, b option) int { return cmp.Compare(w.Ops[a.op].Complete, w.Ops[b.op].Complete) })
	w.addCrashedOptions(c)
	for i, word := range w.may(c) {
		for ; word != 0; word &= word - 1 {
			w.firstToEnd[w.class[w.occupant[i*64+bits.TrailingZeros64(word)]]] = none
		}
	}
	w.prioritize(c, wanted)
	return w.options
}

// mustAlsoTry reports whether the search must try op as well as `best`, an identical operation that completes
// earlier. Normally `best` is enough.
//
// The exception arises when op still has to be applied, but `best` does not, because a concurrent write may
// already have erased its effect. Say that both append "a", and the value is "x". Applying op alone gives
// "xa". If the search applied `best` instead, op would still have to follow, giving "xaa".
//
// Writes need no exception, because writing a value twice is the same as writing it once.
func (w *walker) mustAlsoTry(c configuration, op, best int32) bool {
	return w.effects[op] == extends && has(w.must(c), w.slot[op]) && !has(w.must(c), w.slot[best])
}

// addCrashedOptions handles the operations that never complete, for example because their client crashed. It
// appends to w.options those that could take effect next in the search state c. Of several identical ones, it
// offers only the first that has not been applied.
func (w *walker) addCrashedOptions(c configuration) {
	used := w.used(c)
	for n := range w.crashed {
		l := &w.crashed[n]
		k := l.count(used)
		if w.begun[n] == 0 {
			return // classes are sorted by their first invocation
		}
		// Skip this group if all of its operations so far are used up. Also skip it if an identical operation
		// that does complete is available. That one should be used first, because it has a deadline.
		if k >= w.begun[n] || w.firstToEnd[w.class[l.members[0]]] != none {
			continue
		}
		if next, ok := w.try(c, l.members[k]); ok {
			w.options = append(w.options, option{^int32(n), next})
		}
	}
}

// prioritize sorts w.options, the operations that the search could apply next, so that the most promising
// come first. `wanted` is the operation that completes at the current event.
func (w *walker) prioritize(c configuration, wanted int32) {
	front := 0
	move := func(fits func(o option) bool) {
		for i := front; i < len(w.options); i++ {
			if o := w.options[i]; fits(o) {
				copy(w.options[front+1:i+1], w.options[front:i])
				w.options[front] = o
				front++
			}
		}
	}
	// On a register, give top priority to the compare-and-sets that still have to take effect. Those in
	// w.options all expect the current value, so they may lose their chance if another operation goes first
	// and overwrites it.
	if w.isCell {
		move(func(o option) bool { return o.op >= 0 && w.effects[o.op] == updates && has(w.must(c), w.slot[o.op]) })
	}
	move(func(o option) bool {
		// The search has to get past the completion of `wanted`. So prefer `wanted` itself, and any operation
		// that leads to a state in which `wanted` is legal.
		if o.op == wanted {
			return true
		}
		_, ok := w.step(o.next, wanted)
		return ok
	})
}

// apply lets the operation o.op take effect in the search state c, which it modifies in place.
//
// That can settle other running operations too, and apply clears their "must" bits. For example, applying
// write(1) satisfies a running read that returned 1.
func (w *walker) apply(c configuration, o option) {
	effect := updates
	if o.op < 0 {
		l := &w.crashed[^o.op]
		effect = w.effects[l.members[0]]
		w.used(c)[l.word] += 1 << l.shift
	} else {
		effect = w.effects[o.op]
		unset(w.may(c), w.slot[o.op])
		unset(w.must(c), w.slot[o.op])
	}
	must := w.must(c)
	// Any running write or append could have taken effect just before this write, and left no trace. So those
	// operations become optional.
	if effect == overwrites {
		for i := range must {
			must[i] &^= w.blind[i]
		}
	}
	if c.state() == o.next {
		return // the observers have already been tested against this state
	}
	c.setState(o.next)
	for i := range must {
		// The model's state has just changed, so some running updates may have become no-ops, like adding 1
		// to a set that now has 1. We can pretend that they take effect now, so the search no longer has to
		// apply them.
		for word := must[i] & w.extending[i]; word != 0; word &= word - 1 {
			slot := int32(i*64 + bits.TrailingZeros64(word))
			if w.isNoOp(o.next, w.occupant[slot]) {
				unset(must, slot)
			}
		}
		// Let each waiting read take effect if its result matches the state that the model has just reached.
		// A read changes nothing, so there is no reason to put it off.
		for word := must[i] & w.observing[i]; word != 0; word &= word - 1 {
			slot := int32(i*64 + bits.TrailingZeros64(word))
			if _, ok := w.step(o.next, w.occupant[slot]); ok {
				unset(must, slot)
			}
		}
	}
}

// advance moves c forward to the next completion of an operation that is still pending in c (see isPending). It returns
// false if it reaches the end of the timeline.
func (w *walker) advance(c configuration) bool {
	for w.at < len(w.Events) {
		e := w.Events[w.at]
		if e.Ends && w.isPending(c, w.slot[e.Op]) {
			return true
		}
		w.pass()
		if !e.Ends {
			w.begin(c, e.Op)
		}
	}
	return false
}

// isPending reports whether the search state c has yet to apply a running operation, whether it is required
// to or merely allowed to. `slot` is the operation's bit number in c's masks.
func (w *walker) isPending(c configuration, slot int32) bool {
	return has(w.must(c), slot) || has(w.may(c), slot)
}

// rewind moves the cursor back to just before Events[at].
func (w *walker) rewind(at int) {
	for w.at > at {
		w.stepBack()
	}
}

func (w *walker) Taken() int      { return w.steps }
func (w *walker) Operations() int { return len(w.Ops) }

// bytes estimates the memory that the walker holds, excluding the timeline.
func (w *walker) bytes() int64 {
	bytes := w.states.Bytes() + int64(len(w.firstToEnd))*4 + int64(len(w.stepCache))*16
	if w.lookahead != nil {
		bytes += lookaheadBytes * int64(len(w.Ops))
	}
	return bytes
}
