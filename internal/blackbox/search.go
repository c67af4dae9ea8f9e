package blackbox

import (
	"context"
	"slices"
)

// search looks for a linearization of one timeline. The package comment defines levels, configurations, and the terms
// "used" and "settled". The order in which configurations are expanded is the subject of frontier.go.
type search struct {
	*timeline
	strategy
	ctx   context.Context
	model *Model

	lenient  bitset // operations that this search began by treating as optional
	optional bitset // the operations in `lenient` that the model has not refused so far

	levels    []level  // the levels that some configuration has reached
	hideable  []uint64 // for each level, a bitset of the open operations that an overwrite can hide
	called    int      // number of operations called before the deepest level's return
	openLists []int32  // for each level, the open operations outside the tail, in order of return
	frontier

	configs configStore

	trail     []trailEntry // empty unless orders are recorded
	overwrote []result     // each operation's first result, to check the Overwrites hint
	probes    probes

	scratch        []uint64 // storage for the bitsets and marks of this struct
	hidden         bitset   // scratch for search.apply: the operations that the overwrite has just settled
	current, child marks    // in an expansion: the marks of the parent and of a successor
	successors     []successor
	selected       []int32 // the result of search.openExcept
	everySlot      bitset  // has all bits set

	legal   bool  // whether a configuration has passed the last level
	found   int32 // the last trail entry of that configuration
	guessed bool  // whether a guess may have settled an operation
	err     error
}

// strategy holds the settings that vary between the searches of one partition. See partition.conclude.
type strategy struct {
	// The operations in timeline.returns[lenientFrom:] are "optional". The search assumes that they are
	// timeouts, which can always go last in the order. See partition.conclude.
	lenientFrom int32
	// guesses lets the search guess which operations overwrite the state (see guess.go).
	guesses       bool
	recordsOrders bool
}

// successor is an operation together with the state that it produces.
type successor struct {
	op    int32
	state any
}

// result holds an optional model state. The `state` field is valid only if `known` is set.
type result struct {
	state any
	known bool
}

// start begins a search of the timeline t. It reuses the memory of any previous search in s.
func (s *search) start(ctx context.Context, m *Model, t *timeline, how strategy) {
	n, w := len(t.ops), t.words
	s.reset()
	s.ctx, s.model, s.timeline, s.strategy = ctx, m, t, how
	s.levels, s.hideable = slices.Grow(s.levels, n), slices.Grow(s.hideable, n*w)
	s.configs.marksSize = 2 * w
	s.openLists = slices.Grow(s.openLists, min(t.openTotal, 32*n)) // the total may be quadratic
	s.scratch = zeroed(s.scratch, 8*w)
	s.lenient, s.optional, s.hidden = s.scratch[:w], s.scratch[w:2*w], s.scratch[2*w:3*w]
	s.current, s.child = s.scratch[3*w:5*w], s.scratch[5*w:7*w]
	s.everySlot = s.scratch[7*w:]
	for i := range s.everySlot {
		s.everySlot[i] = ^uint64(0)
	}
	s.selected = zeroed(s.selected, 64*w)
	for _, ret := range t.returns[how.lenientFrom:] {
		s.lenient.set(t.info[ret.op].slot)
	}
	copy(s.optional, s.lenient)
	if m.Overwrites != nil {
		s.overwrote = make([]result, n)
	}
	initial := m.Init()
	s.probes.initial = initial
	s.addLevel(initial)
	s.insert(0, &config{state: initial, trail: none}, s.current)
}

// reset empties s, but keeps the capacity of its slices for reuse. It drops all references to the model's
// states, so that they can be garbage collected.
func (s *search) reset() {
	clear(s.levels)
	s.configs.reset()
	clear(s.successors[:cap(s.successors)])
	*s = search{
		levels: s.levels[:0], hideable: s.hideable[:0], openLists: s.openLists[:0],
		configs: s.configs, trail: s.trail[:0], scratch: s.scratch, successors: s.successors, selected: s.selected,
	}
}

// zeroed returns a slice of n zero values, in the memory of buffer if that is large enough.
func zeroed[T any](buffer []T, n int) []T { return append(buffer[:0], make([]T, n)...) }

// deepest returns the highest level that any configuration has reached, which is the furthest that the search
// has got in the history.
func (s *search) deepest() int32 { return int32(len(s.levels) - 1) }

// addLevel appends the next level. The argument is the state of the first configuration to reach it.
func (s *search) addLevel(state any) {
	at := int32(len(s.levels))
	s.levels = s.levels[:at+1]
	s.stalled = 0
	l := &s.levels[at]
	l.head, l.first = none, none
	s.hideable = s.hideable[:len(s.hideable)+s.words]
	hideable := s.hideableAt(at)
	var inherited []int32
	if at == 0 {
		clear(hideable)
	} else {
		previous := &s.levels[at-1]
		l.tailCalled, l.hasOverwrites = previous.tailCalled, previous.hasOverwrites
		inherited = s.openLists[min(previous.openFrom+1, previous.openTo):previous.openTo]
		copy(hideable, s.hideableAt(at-1))
		hideable.clear(s.info[s.returns[at-1].op].slot)
	}
	l.openFrom = len(s.openLists)
	open := append(s.openLists, inherited...)
	for ; s.called < len(s.calls) && s.info[s.calls[s.called].op].firstLevel == at; s.called++ {
		op := s.calls[s.called].op
		info := &s.info[op]
		behavior := s.classify(op, state)
		info.hides = behavior == overwriting
		l.hasOverwrites = l.hasOverwrites || info.hides
		if behavior != conditional {
			hideable.set(info.slot)
		}
		if s.inTail(op) {
			l.tailCalled++
			continue
		}
		i := len(open)
		open = append(open, op)
		for ; i > l.openFrom && s.info[open[i-1]].level > info.level; i-- {
			open[i] = open[i-1]
		}
		open[i] = op
	}
	s.openLists, l.openTo = open, len(open)
}

func (s *search) hideableAt(at int32) bitset { return s.hideable[int(at)*s.words:][:s.words] }

// openAt returns the operations that are open at the given level, in two lists. The second list has the
// probable timeouts (see timeline.tail), and the first has the rest.
//
// A timeout stays listed even after it returns. search.pass marks it as "used", so callers skip it.
func (s *search) openAt(at int32) [2][]int32 {
	l := &s.levels[at]
	return [2][]int32{s.openLists[l.openFrom:l.openTo], s.tail[:l.tailCalled]}
}

// openExcept returns the operations that are open at the given level, apart from the one that returns there.
// It leaves out each read-only operation whose slot is in skipReads, and each other operation whose slot is
// in skipOthers. The result is valid until the next call.
func (s *search) openExcept(at int32, skipReads, skipOthers bitset) []int32 {
	returning := s.returns[at].op
	skip := [...]bitset{anyEffect: skipOthers, readOnly: skipReads, overwrites: skipOthers}
	selected, n := s.selected, 0
	for _, list := range s.openAt(at) {
		for _, op := range list {
			if op == returning {
				continue
			}
			// The processor cannot predict which operations are skipped. To avoid a branch, store every
			// operation, and let the next one overwrite it if it is skipped.
			info := &s.info[op]
			selected[n] = op
			n += 1 - skip[info.effect].bit(info.slot)
		}
	}
	return selected[:n]
}

// run expands at most the given number of configurations, and reports whether the search has ended. A search
// ends in one of four ways:
//   - It finds a legal order, and sets s.legal.
//   - It hits an error, and sets s.err.
//   - Its context ends.
//   - It runs out of configurations, because none can get past the deepest level.
func (s *search) run(expansions int) (ended bool) {
	for range expansions {
		if s.queued == 0 || s.legal || s.err != nil || s.ctx.Err() != nil {
			return true
		}
		id := s.dequeue()
		switch c := s.configs.at(id); c.stage {
		case toAdvance:
			s.advance(c.level, id)
		case toBranch:
			s.branch(c.level, id)
		default:
			s.configs.release(id)
		}
	}
	return false
}

// advance tries the cheapest way to reach the next level: it applies this level's operation right away. It
// also requeues the configuration, so that search.branch can later try other operations first.
func (s *search) advance(at, id int32) {
	c, m, op := s.configs.at(id), s.configs.marksOf(id), s.returns[at].op
	info := &s.info[op]
	outcome, next := unchanged, any(nil)
	if !m.settled().has(info.slot) {
		outcome, next = s.step(c.state, op)
		c.unusable = outcome != changed
		if outcome == unchanged {
			s.observe(c, m, op)
		}
	}
	if outcome == changed {
		s.settleReads(at, c, m)
	}
	c.stage = toBranch
	// A legal read needs no second try, since running other operations first cannot help.
	if outcome == unchanged && info.effect == readOnly {
		c.stage = expanded
	} else {
		s.enqueue(id)
	}
	switch outcome {
	case unchanged:
		c.passed = true
		copy(s.child, m)
		copied := config{state: c.state, hash: c.hash, trail: c.trail, detours: c.detours}
		s.pass(at, &copied, s.child)
		s.arrive(at+1, &copied, s.child)
	case changed:
		c.applied = true
		s.apply(at, c, m, successor{op, next})
	}
}

// settleReads adds the open reads that are legal in c's state to c's order. search.advance calls it just
// before changing the state, because the reads may be illegal afterwards. Any operation that leaves the state
// unchanged counts as a read.
func (s *search) settleReads(at int32, c *config, m marks) {
	settled := m.settled()
	c.triedReads = true
	for _, op := range s.openExcept(at, settled, settled) {
		// An operation that has ever changed a state is probably no read. Leave it to search.branch.
		if s.info[op].mutates {
			continue
		}
		if outcome, _ := s.step(c.state, op); outcome == unchanged {
			s.observe(c, m, op)
		}
	}
}

// branch tries every open operation that the configuration has not applied yet.
//
// First it adds the legal reads to the configuration's order. Then it makes a new configuration for each
// operation that changes the state. That way every new configuration includes the reads.
func (s *search) branch(at, id int32) {
	c, m := s.configs.at(id), s.configs.marksOf(id)
	used, settled := m.used(), m.settled()
	s.successors = s.successors[:0]
	skipReads := settled
	if c.triedReads { // each read is either settled or illegal in this state
		skipReads = s.everySlot
	}
	for _, op := range s.openExcept(at, skipReads, used) {
		slot := s.info[op].slot
		if s.optional.has(slot) && s.hasUnusedTwin(used, op) {
			continue
		}
		outcome, next := s.step(c.state, op)
		if outcome == changed {
			s.successors = append(s.successors, successor{op, next})
		} else if outcome == unchanged && !settled.has(slot) {
			s.observe(c, m, op)
			c.applied = false
		}
	}
	c.stage = expanded
	parent := *c // insertions may release the original
	copy(s.current, m)
	// The loop skipped this level's operation. Try it now, unless we already know the result.
	if op := s.returns[at].op; !parent.applied && !parent.unusable {
		if outcome, next := s.step(parent.state, op); outcome == changed {
			s.apply(at, &parent, s.current, successor{op, next})
		}
	}
	for _, next := range s.successors {
		s.apply(at, &parent, s.current, next)
	}
}

// hasUnusedTwin reports whether the search can skip op in favor of its twin: an earlier operation with the
// same input and output. The twin must be a probable timeout that has not been applied yet. Both would have
// the same effect, so trying one is enough.
func (s *search) hasUnusedTwin(used bitset, op int32) bool {
	twin := s.twin(op)
	return twin != none && !used.has(s.info[twin].slot) && s.optional.has(s.info[twin].slot)
}

// apply makes a new configuration by appending next.op to the parent's order. Its state is next.state. If
// next.op returns at this level, the new configuration also moves past that return.
func (s *search) apply(at int32, parent *config, parentMarks marks, next successor) {
	c, m := config{state: next.state, trail: parent.trail, detours: parent.detours}, s.child
	info := &s.info[next.op]
	copy(m, parentMarks)
	s.settle(&c, m, next.op)
	m.used().set(info.slot)
	// Say next.op is write(2), and write(1) is open too. write(1) could have happened just before, unseen, so
	// mark it "settled". Do not mark it "used": it could also happen later, if a read returns 1.
	if info.hides {
		settled := m.settled()
		for i, word := range s.hideableAt(at) {
			s.hidden[i] = word &^ settled[i]
			settled[i] |= word
		}
	}
	if info.level != at {
		c.detours = min(c.detours+1, detoursMax)
		if parent.passed {
			c.passed, c.stage = true, toBranch
		}
	}
	entry := c.trail
	kept := s.arrive(at, &c, m)
	hasHidden := info.hides && !s.hidden.isEmpty()
	s.guessed = s.guessed || s.guesses && hasHidden
	switch {
	case !s.recordsOrders:
	case !kept:
		s.trail = s.trail[:entry]
	case hasHidden:
		s.recordHidden(at, entry)
	}
}

// recordHidden adds the writes in s.hidden to the order in s.trail. They go just before the write at
// s.trail[entry], so that no read can see their values (see search.apply).
func (s *search) recordHidden(at, entry int32) {
	previous := s.trail[entry].previous
	for _, list := range s.openAt(at) {
		for _, op := range list {
			if s.hidden.has(s.info[op].slot) {
				previous = s.record(op, previous)
			}
		}
	}
	s.trail[entry].previous = previous
}

// observe adds op to c's order. The caller has found that op is legal and leaves c's state unchanged, as a
// read does.
func (s *search) observe(c *config, m marks, op int32) {
	s.settle(c, m, op)
	// A legal read suggests that this order is right, so restore its priority. A timeout suggests nothing,
	// because it is legal in any state.
	if !s.optional.has(s.info[op].slot) {
		c.detours = 0
	}
}

// settle marks op as having a place in the order. m holds the marks of configuration c. If the search records
// orders, settle also appends op to c.trail.
func (s *search) settle(c *config, m marks, op int32) {
	m.settled().set(s.info[op].slot)
	if s.recordsOrders {
		c.trail = s.record(op, c.trail)
	}
}

// record appends op to the order that ends at s.trail[previous], and returns the index of the new entry.
func (s *search) record(op, previous int32) int32 {
	if len(s.trail) == cap(s.trail) { // append would grow in smaller steps, and copy more
		s.trail = slices.Grow(s.trail, max(len(s.trail), 2*len(s.ops)))
	}
	s.trail = append(s.trail, trailEntry{op, previous})
	return int32(len(s.trail) - 1)
}

// mergeEvery limits how far search.arrive moves a configuration without storing it: at most 16 levels of
// reads. Storing lets equal configurations merge, and lets the search notice that it was cancelled.
const mergeEvery = 16

// arrive moves a new configuration forward from the given level, and inserts it at the first level where the
// search has a choice to make. It passes over writes that are already applied, and over legal read-only
// operations.
//
// It modifies c and m. It returns false if insert dropped c in favor of a better configuration.
func (s *search) arrive(at int32, c *config, m marks) (kept bool) {
	for ; !s.legal; at++ {
		op := s.returns[at].op
		switch info := &s.info[op]; {
		case m.used().has(info.slot), info.effect == readOnly && m.settled().has(info.slot):
			// The order already includes op, so just move past its return.
		case info.effect != readOnly, at%mergeEvery == 0:
			return s.insert(at, c, m)
		default:
			if outcome, _ := s.step(c.state, op); outcome != unchanged {
				c.stage, c.unusable = toBranch, true
				return s.insert(at, c, m)
			}
			s.observe(c, m, op)
		}
		s.pass(at, c, m)
	}
	return true
}

// pass moves a configuration from the given level to the next. The level's operation must already have a
// place in the order. After the last level, pass sets s.legal.
func (s *search) pass(at int32, c *config, m marks) {
	if slot := s.info[s.returns[at].op].slot; at >= s.tailLevel {
		m.used().set(slot)
	} else {
		m.used().clear(slot)
		m.settled().clear(slot)
	}
	switch {
	case int(at) == len(s.returns)-1:
		s.legal, s.found = true, c.trail
	case at == s.deepest():
		s.addLevel(c.state)
		c.detours = 0 // no other configuration has come this far
	}
}
