package blackbox

import (
	"context"
	"slices"
	"time"
)

// prefixesMax bounds the memory of a callOrderSearch to about a gigabyte, not counting the model's states. Porcupine
// needs several times as much to get as far.
const prefixesMax = 1 << 24

// A callOrderSearch drops the states that lie more than statesKept returns from the current prefix, except about
// one in checkpointEvery. If states are large, keeping them all costs several times as much as computing them. It
// drops none while more than one in stepsPerRecomputed of its steps has only restored a dropped state.
const (
	statesKept         = 1 << 8
	checkpointEvery    = 1 << 7
	stepsPerRecomputed = 4
)

// droppedState stands for a state that a callOrderSearch has dropped.
type droppedState struct{}

// callOrderSearch is Porcupine's search (Wing and Gong's, with Lowe's cache): a depth-first search that tries the
// open operations in the order of their calls, and skips a prefix if an earlier one had the same operations and an
// Equal state. It makes the same steps as Porcupine, but it can pause, the size of a prefix does not grow with the
// history, and it does not keep every state.
type callOrderSearch struct {
	stepper
	equal func(a, b any) bool
	// prefixes holds every legal prefix found so far. The first is the empty one.
	prefixes []prefix
	// openSets holds one bitset for each prefix: those of its operations that have not returned yet.
	openSets []uint64
	buckets  []int32 // a hash table of prefixes; its length is a power of two
	// pending is a circular list of the operations that the current prefix lacks, by index in timeline.calls. Its
	// last element is the head.
	pending []link

	current  int32 // the prefix that is being extended
	length   int   // the number of operations in that prefix
	nextCall int32 // the element of pending to try next
	furthest int32 // the greatest nextReturn of any prefix
	steps    int   // calls of the model's Step
	// droppable is a queue of the prefixes whose states may be dropped, in the order in which they were computed.
	droppable  []int32
	recomputed int // the steps that were made only because a state had been dropped

	initTime time.Duration // how long the model's Init took

	appends          appendGuard
	isNewPrefix      bool // whether the current prefix has not been extended before
	stoppedAdvancing bool // see advance
}

// A prefix is a legal order of some operations: the prefix "parent", followed by timeline.calls[call].
type prefix struct {
	state        any
	parent, call int32
	nextReturn   int32 // index in timeline.returns of the first operation that it lacks
	nextInBucket int32
	stateHash    uint32
	key          uint32 // hash of the state and the operations
}

type link struct{ previous, next int32 }

// start begins a search of the timeline t. s must be zero or reset.
func (s *callOrderSearch) start(ctx context.Context, m *Model, t *timeline) {
	n := int32(len(t.ops))
	s.stepper, s.pending, s.isNewPrefix = stepper{timeline: t, ctx: ctx, model: m}, zeroed(s.pending, int(n+1)), true
	for i := range s.pending {
		s.pending[i] = link{int32(i - 1), int32(i + 1)}
	}
	s.pending[0].previous, s.pending[n].next = n, 0
	s.equal = m.Equal // this search compares only the states that Porcupine does, so it needs no precautions
	if s.equal == nil {
		s.equal = m.equal
	}
	began := time.Now()
	initial := m.Init()
	s.initTime = time.Since(began)
	s.prefixes = append(s.prefixes, prefix{state: initial, parent: none, stateHash: uint32(mix(m.hash(initial)))})
	s.openSets = zeroed(s.openSets, t.words)
	s.rehash(64)
}

// reset empties s, but keeps the capacity of its slices for reuse.
func (s *callOrderSearch) reset() {
	clear(s.prefixes)
	*s = callOrderSearch{prefixes: s.prefixes[:0], openSets: s.openSets, buckets: s.buckets, pending: s.pending}
}

func (s *callOrderSearch) hasStarted() bool { return len(s.prefixes) > 0 }

func (s *callOrderSearch) head() int32 { return int32(len(s.ops)) }

func (s *callOrderSearch) setOf(id int32) opSet {
	return opSet{s.prefixes[id].nextReturn, s.openSets[int(id)*s.words:][:s.words]}
}

func (s *callOrderSearch) succeeded() bool { return s.length == len(s.ops) }

// run implements [task]. The search ends when it has succeeded, hit an error or tried every prefix, or when its
// context ends.
func (s *callOrderSearch) run(work int) (done int, ended bool) {
	before := s.work
	for ; s.work-before < work; s.work++ {
		switch {
		case s.succeeded() || s.err != nil || s.ctx.Err() != nil:
			return s.work - before, true
		case s.isOpen(s.nextCall):
			s.tryNextCall()
		case s.length > 0:
			s.backtrack()
		default:
			return s.work - before, true
		}
	}
	return s.work - before, false
}

// advance is like run, but never backtracks. It sets s.stoppedAdvancing once it cannot go on, for whatever reason.
func (s *callOrderSearch) advance(work int) {
	for before := s.work; s.work-before < work && !s.stoppedAdvancing; {
		s.tryNextCall()
		s.stoppedAdvancing = !s.isOpen(s.nextCall) || s.err != nil || s.ctx.Err() != nil
	}
}

// isOpen reports whether the given element of s.pending is an operation that may follow the current prefix.
func (s *callOrderSearch) isOpen(call int32) bool {
	return call != s.head() && s.info[s.calls[call]].returnsBeforeCall <= s.prefixes[s.current].nextReturn
}

// tryNextCall extends the current prefix with s.nextCall, if the result is legal and new.
func (s *callOrderSearch) tryNextCall() {
	call, parent := s.nextCall, &s.prefixes[s.current]
	op, neighbours := s.calls[call], s.pending[call]
	s.nextCall = neighbours.next
	s.recall(s.current)
	ok, state := s.step(parent, op, s.isNewPrefix)
	if !ok {
		return
	}
	id := int32(len(s.prefixes))
	s.openSets = withRoom(s.openSets[:int(id)*s.words], s.words)[:int(id+1)*s.words]
	set := s.with(s.setOf(s.current), op, s.openSets[int(id)*s.words:])
	p := prefix{state: state, parent: s.current, call: call, nextReturn: set.nextReturn, stateHash: parent.stateHash}
	if !identical(state, parent.state) {
		p.stateHash = uint32(mix(s.model.hash(state)))
	}
	if !s.insert(p, set) {
		return
	}
	s.pending[neighbours.previous].next, s.pending[neighbours.next].previous = neighbours.next, neighbours.previous
	s.current, s.nextCall, s.isNewPrefix = id, s.pending[s.head()].next, true
	s.length++
	s.furthest = max(s.furthest, p.nextReturn)
	s.keepForNow(id)
	s.dropDistantStates()
}

// step runs op on the state of p. isFirst says that p has not been extended before.
func (s *callOrderSearch) step(p *prefix, op int32, isFirst bool) (ok bool, next any) {
	s.steps++
	s.work++
	p.state = s.appends.protect(p.state, isFirst)
	ok, next = s.model.apply(s.ctx, p.state, &s.ops[op])
	s.checkHint(p.state, op, ok, next)
	s.appends.observe(p.state, ok, next)
	return ok, next
}

// keepForNow lets dropDistantStates drop the state of a prefix later, unless that prefix is a checkpoint.
func (s *callOrderSearch) keepForNow(id int32) {
	p := &s.prefixes[id]
	isCheckpoint := p.nextReturn/checkpointEvery != s.prefixes[p.parent].nextReturn/checkpointEvery
	if len(s.ops) > statesKept && !isCheckpoint && !isNumber(p.state) {
		s.droppable = append(s.droppable, id)
	}
}

// dropDistantStates drops the states that the search is unlikely to need again, unless that has cost too many steps.
func (s *callOrderSearch) dropDistantStates() {
	at := s.prefixes[s.current].nextReturn
	for ; len(s.droppable) > 0 && s.recomputed <= s.steps/stepsPerRecomputed; s.droppable = s.droppable[1:] {
		p := &s.prefixes[s.droppable[0]]
		if max(at-p.nextReturn, p.nextReturn-at) <= statesKept {
			return
		}
		if p.nextReturn < s.furthest { // the explanation of a violation needs the others
			p.state = droppedState{}
		}
	}
}

// recall computes the state of a prefix again if it has been dropped, and reports whether it did so.
func (s *callOrderSearch) recall(id int32) bool {
	p := &s.prefixes[id]
	if _, isDropped := p.state.(droppedState); !isDropped {
		return false
	}
	parentIsNew := s.recall(p.parent)
	ok, state := s.step(&s.prefixes[p.parent], s.calls[p.call], parentIsNew)
	if !ok {
		state = s.prefixes[p.parent].state // any state that Step can take, until the search notices that it has ended
		if s.ctx.Err() == nil {
			s.err = errUnrepeatable
		}
	}
	p.state = state
	s.recomputed++
	s.keepForNow(id)
	return true
}

// backtrack removes the last operation from the current prefix.
func (s *callOrderSearch) backtrack() {
	p := &s.prefixes[s.current]
	neighbours := s.pending[p.call]
	s.pending[neighbours.previous].next, s.pending[neighbours.next].previous = p.call, p.call
	s.current, s.nextCall, s.isNewPrefix = p.parent, neighbours.next, false
	s.length--
}

// insert stores p, whose operations are given, unless it duplicates a stored prefix.
func (s *callOrderSearch) insert(p prefix, set opSet) (isNew bool) {
	p.key = uint32(set.hash(p.stateHash))
	link := s.bucket(p.key)
	for ; *link != none; link = &s.prefixes[*link].nextInBucket {
		other := &s.prefixes[*link]
		if other.key != p.key || !set.equal(s.setOf(*link)) {
			continue
		}
		s.recall(*link)
		s.work++
		if s.equal(p.state, other.state) {
			return false
		}
	}
	*link, p.nextInBucket = int32(len(s.prefixes)), none
	s.prefixes = append(withRoom(s.prefixes, 1), p)
	if len(s.prefixes) > len(s.buckets) {
		s.rehash(4 * len(s.buckets))
	}
	return true
}

// rehash rebuilds the hash table with the given number of buckets. Each lists its oldest prefix first, as in
// Porcupine.
func (s *callOrderSearch) rehash(buckets int) {
	s.buckets = slices.Grow(s.buckets[:0], buckets)[:buckets]
	for i := range s.buckets {
		s.buckets[i] = none
	}
	for id := len(s.prefixes) - 1; id > 0; id-- {
		head := s.bucket(s.prefixes[id].key)
		s.prefixes[id].nextInBucket, *head = *head, int32(id)
	}
}

func (s *callOrderSearch) bucket(key uint32) *int32 { return &s.buckets[int(key)&(len(s.buckets)-1)] }

// order returns the operations of a prefix, from first to last.
func (s *callOrderSearch) order(id int32) []int32 {
	var order []int32
	for ; id != 0; id = s.prefixes[id].parent {
		order = append(withRoom(order, 1), s.calls[s.prefixes[id].call])
	}
	slices.Reverse(order)
	return order
}

// progress returns the prefixes that have got furthest.
func (s *callOrderSearch) progress() progress {
	pr := progress{nextReturn: s.furthest, order: s.order}
	for id := range int32(len(s.prefixes)) {
		if p := &s.prefixes[id]; p.nextReturn == s.furthest {
			pr.ends = append(pr.ends, orderEnd{id, p.state, s.setOf(id).open})
		}
	}
	return pr
}

// withRoom returns buffer with capacity for n more elements. It doubles the capacity, whereas append would grow a
// large slice in smaller steps, and copy more.
func withRoom[T any](buffer []T, n int) []T {
	if cap(buffer)-len(buffer) >= n {
		return buffer
	}
	return slices.Grow(buffer, max(n, len(buffer), 64))
}
