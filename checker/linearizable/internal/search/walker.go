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
// A search state has two bits for each running operation: whether the search must still apply it, and whether
// the search may still apply it. A write can be in three situations:
//
//   - Must and may. The write has been invoked, and has yet to take effect.
//   - Neither. The search has applied the write.
//   - May only. The search has applied a different write while this one was running. This write could have come
//     just before that one, and left no trace, so the search can skip it. It could also come later, so the
//     search can still apply it.
//
// An optimization here may skip moves, but must never change the answer. If a legal order can be reached from a
// search state, at least one of the remaining moves must still lead to a legal order.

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
	next int32  // the resulting state, or "none" if the model refuses the operation
}

// option is an operation that may take effect next.
type option struct {
	op   int32 // an open operation, ^n for the next member of crashed class n, or the constant applyNothing
	next int32 // the resulting state
}

// applyNothing is a special value of option.op, for the move that lets an operation complete without changing
// the model's state. The move is allowed if the operation fits into the order at an earlier point where nobody
// would have noticed it. A write, for example, fits just before a concurrent write that overwrites it.
const applyNothing = math.MinInt32

func newWalker(o engine.Object, t *Timeline) *walker {
	w := &walker{
		object: o, states: o.States(), Timeline: t, layout: t.layout(),
		occupant: slices.Repeat([]int32{none}, t.slots), begun: make([]int32, len(t.crashed)),
		firstToEnd: slices.Repeat([]int32{none}, len(t.crashedOf)),
	}
	w.stepCache = make([]cachedStep, 1<<min(12, bits.Len(uint(4*len(t.Ops)))))
	w.isCell = o.Supports(t.Ops)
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
		// An update has to take effect at some point while it is running, so normally set both "must" and
		// "may".
		//
		// Leave out "must" if the update would change nothing right now, like adding 1 to a set that has 1. One
		// valid choice is then that it took effect at this very moment, which needs no work from the search.
		// The other is that it takes effect later, in a state where it does matter, so "may" is still set.
		required := w.optional == nil || !w.optional[op]
		if required && !w.isNoOp(c.state(), op) {
			set(w.must(c), slot)
		}
		set(w.may(c), slot)
		return
	}
	// A read changes nothing, so the search need not try different places for it in the order. The first state
	// that matches its result is as good as any. If the current state does not match, mark the read as waiting
	// for one that does.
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

// passCompletion updates the search state c for the completion of the operation in slot. From now on, the
// search may no longer apply that operation. The caller must make sure that c is not still required to apply
// it.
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
// first. The walker must be just before the completion of an operation, which is passed as completing. The
// result is valid only until the next call.
func (w *walker) candidates(c configuration, completing int32) []option {
	// If several running operations are identical, such as two writes of 1, the search needs to try only the
	// one that completes first. No legal order is lost: if an order uses the other write first, the two can
	// trade places, because the other write keeps running for longer. See mustAlsoTry for the one exception.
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
	w.prioritize(c, completing)
	return w.options
}

// mustAlsoTry reports whether the search must try op as well as best, an identical operation that completes
// earlier. Normally best is enough. The exception is when the search is required to apply op, but is free to
// skip best. For example:
//
//	best  |------------- append("a") -------------|
//	        |- write("x") -|
//	op                       |----- append("a") -----|
//	                           |- read = "xa" -|       |- read = "xa" -|
//
// This history is legal: best came before the write and was overwritten, and op came after it. The first read
// makes the search apply one of the appends, and it has to choose op. If it chose best, op would still have
// to follow, and the second read would see "xaa".
//
// Writes need no exception, because writing a value twice is the same as writing it once.
func (w *walker) mustAlsoTry(c configuration, op, best int32) bool {
	return w.effects[op] == extends && has(w.must(c), w.slot[op]) && !has(w.must(c), w.slot[best])
}

// addCrashedOptions extends w.options with the operations that never complete, for example because their client
// crashed. Such an operation can take effect at any time after its invocation.
//
// Identical operations of this kind are grouped together. One option per group is enough, so addCrashedOptions
// considers only the first member that the search state c has not applied.
func (w *walker) addCrashedOptions(c configuration) {
	used := w.used(c)
	for n := range w.crashed {
		l := &w.crashed[n]
		k := l.count(used)
		if w.begun[n] == 0 {
			return // classes are sorted by their first invocation
		}
		// This group holds identical operations that never complete, such as several timed-out writes of 1.
		// There is nothing to try if the search has already applied all those that have been invoked.
		//
		// Also skip the group if the search could apply a write of 1 that will complete. That write has to take
		// effect soon, whereas the timed-out ones can be saved for later.
		if k >= w.begun[n] || w.firstToEnd[w.class[l.members[0]]] != none {
			continue
		}
		if next, ok := w.try(c, l.members[k]); ok {
			w.options = append(w.options, option{^int32(n), next})
		}
	}
}

// prioritize sorts w.options, the operations that the search could apply next, so that the most promising
// come first. completing is the operation that completes at the current event.
func (w *walker) prioritize(c configuration, completing int32) {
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
		// The search cannot advance until the operation that is about to complete has taken effect. So prefer
		// that operation itself, and any operation that leads to a state in which the model accepts it.
		if o.op == completing {
			return true
		}
		_, ok := w.step(o.next, completing)
		return ok
	})
}

// apply lets the operation o.op take effect in the search state c, which it modifies in place.
//
// Other running operations may take effect along with it, so that the search no longer has to apply them. For
// example, applying write(1) also takes care of a running read that returned 1.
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
	// This operation overwrites the whole state. Any running write or append could have come just before it,
	// and left no trace. So the search is no longer required to apply those, although it still may.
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
		// The model's state has just changed, so some running updates may have become no-ops, like adding 1 to
		// a set that now has 1. Such an update could go at this point in the order without changing anything,
		// so the search is free to skip it.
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

// advance moves the search state c through the history until the search has a decision to make. That is the
// case just before the completion of an operation that c has yet to apply. advance returns false if it reaches
// the end of the history first.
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

// isPending reports whether the search state c has yet to apply the running operation in slot. An operation
// counts even if the search is free to skip it.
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
