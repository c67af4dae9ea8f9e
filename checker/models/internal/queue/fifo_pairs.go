package queue

import (
	"cmp"
	"encoding/binary"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/decision"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// This file holds the search that DecideFIFO falls back on when a value was enqueued more than once.
// duplicates.go also uses it, to check the operations on a single value. The search has a budget. When the
// budget runs out, the history must be left undecided, and never reported as a violation.

// pairing is a backtracking search for the order in which elements passed through a FIFO queue. It is needed
// when a value was enqueued twice, because a dequeue of that value could match either enqueue.
//
// Each step picks the element that passes through the queue next, and "places" it: the step adds both its
// enqueue and its dequeue to the order. Choosing both at once exposes a wrong choice immediately. A general
// search would pick only the enqueue, and would not notice the mistake until the element reached the head of the
// queue.
//
// Elements that are never dequeued go at the end. The method candidates has the rules for what may come next.
type pairing struct {
	ops                   []history.Op
	placed                []bool      // by position: whether the operation is placed
	enqueues              []int       // positions of acknowledged enqueues, by Invoke
	dequeues              []int       // positions of acknowledged dequeues, by Invoke
	empties               []int       // positions of the dequeues that found nothing, by Invoke
	indeterminateEnqueues []int       // enqueues of unknown outcome
	indeterminateDequeues []int       // dequeues of unknown outcome
	before                map[int]int // by position: the previous dequeue of the same drain

	cursors
	trail        []trailEntry
	open         []pair          // the untried alternatives of all choice points
	forks        []choicePoint   // choice points on the trail
	failed       map[string]bool // dead ends, keyed by stateKey
	first        []int           // scratch space for mostUrgentEnqueues
	examined     int             // operations examined, counted against the budget
	longestTrail int             // length of the longest trail that reached a dead end
	stuck        []history.Value // the values that could have come next at that dead end
}

// pair holds the positions of an element's enqueue (put) and dequeue (take). For a dequeue that found the
// queue empty, put is noIndex.
type pair struct{ put, take int }

// cursors records the progress of a pairing search through its lists of enqueues and dequeues.
type cursors struct {
	put, take, empty, indeterminateUsed int // index of the first unplaced entry in each list
	lastTaken                           int // latest invocation among the placed dequeues
}

type trailEntry struct {
	pair
	before cursors
}

type choicePoint struct{ trail, open int }

// These constants bound a pairing search. It gives up after it has examined pairingStepsFixed operations,
// plus pairingStepsPerOp for each operation in the history. It remembers at most pairingDeadEndsMax dead
// ends.
const (
	pairingStepsPerOp  = 1 << 10
	pairingStepsFixed  = 1 << 25
	pairingDeadEndsMax = 1 << 16
)

func newPairing(ops []history.Op) *pairing {
	p := &pairing{ops: ops, placed: make([]bool, len(ops)), before: map[int]int{}, failed: map[string]bool{}}
	last := map[history.Value]int{} // by drain: the position of its latest dequeue so far
	for i, op := range ops {
		switch {
		case op.Outcome == history.Failed:
		case inspect.IsInsertion(op) && inspect.IsAcked(op):
			p.enqueues = append(p.enqueues, i)
		case inspect.IsInsertion(op):
			p.indeterminateEnqueues = append(p.indeterminateEnqueues, i)
		case !inspect.IsAcked(op):
			p.indeterminateDequeues = append(p.indeterminateDequeues, i)
		default:
			p.dequeues = append(p.dequeues, i)
			if op.Out.Value == history.Absent {
				p.empties = append(p.empties, i)
			}
			if drain, _ := model.TurnOf(op.In); drain != history.Absent {
				if before, follows := last[drain]; follows {
					p.before[i] = before
				}
				last[drain] = i
			}
		}
	}
	return p
}

// search reports whether a linearization exists. If the budget runs out first, finished is false, and the answer
// is unknown.
func (p *pairing) search() (legal, finished bool) {
	for p.examined < pairingStepsFixed+pairingStepsPerOp*len(p.ops) {
		if p.take == len(p.dequeues) {
			return true, true
		}
		next := p.candidates()
		if len(next) > 1 {
			if p.failed[p.stateKey()] {
				next = nil
			} else {
				p.forks = append(p.forks, choicePoint{len(p.trail), len(p.open)})
				p.open = append(p.open, next...)
			}
		}
		switch {
		case len(next) == 1:
			p.place(next[0])
			continue
		case len(next) == 0 && len(p.trail) >= p.longestTrail:
			p.longestTrail, p.stuck = len(p.trail), p.eligibleValues()
		}
		if !p.backtrack() {
			return false, true
		}
	}
	return false, false
}

// eligibleValues returns the distinct values that the search could try to enqueue or dequeue next. When the search
// gets stuck, these are the values for which it could not match an enqueue with a dequeue.
func (p *pairing) eligibleValues() []history.Value {
	// Once an enqueue has ended, all enqueues that begin later must follow it. So the next enqueue has to be one
	// that began before the earliest end. The same goes for dequeues.
	var all []history.Value
	_, firstEnqueueEnd := p.firstToEnd(p.enqueues, p.put)
	for i := range p.unplacedBefore(p.enqueues, p.put, firstEnqueueEnd) {
		all = append(all, p.ops[i].In.Value)
	}
	_, firstDequeueEnd := p.firstToEnd(p.dequeues, p.take)
	for i := range p.unplacedBefore(p.dequeues, p.take, firstDequeueEnd) {
		all = append(all, p.ops[i].Out.Value)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// backtrack undoes steps until it reaches the latest choice point that has an untried alternative, and then places that
// alternative. It returns false if no alternative is left.
func (p *pairing) backtrack() bool {
	for len(p.forks) > 0 {
		f := p.forks[len(p.forks)-1]
		for len(p.trail) > f.trail {
			p.undo()
		}
		if last := len(p.open) - 1; last >= f.open {
			next := p.open[last]
			p.open = p.open[:last]
			p.place(next)
			return true
		}
		if len(p.failed) < pairingDeadEndsMax {
			p.failed[p.stateKey()] = true
		}
		p.forks = p.forks[:len(p.forks)-1]
	}
	return false
}

func (p *pairing) place(next pair) {
	p.trail = append(p.trail, trailEntry{next, p.cursors})
	p.placed[next.take] = true
	if next.put != noIndex {
		p.placed[next.put] = true
	}
	p.lastTaken = max(p.lastTaken, p.ops[next.take].Invoke)
	p.put = p.firstUnplaced(p.enqueues, p.put)
	p.take = p.firstUnplaced(p.dequeues, p.take)
	p.empty = p.firstUnplaced(p.empties, p.empty)
	if !inspect.IsAcked(p.ops[next.take]) {
		p.indeterminateUsed++
	}
}

func (p *pairing) firstUnplaced(list []int, from int) int {
	for from < len(list) && p.placed[list[from]] {
		from++
	}
	return from
}

func (p *pairing) undo() {
	t := p.trail[len(p.trail)-1]
	p.trail = p.trail[:len(p.trail)-1]
	p.placed[t.take], p.cursors = false, t.before
	if t.put != noIndex {
		p.placed[t.put] = false
	}
}

// unplacedBefore yields the operations in list[from:] that began before the given time, and that the search
// has not yet added to its order.
func (p *pairing) unplacedBefore(list []int, from, time int) func(yield func(int) bool) {
	return func(yield func(int) bool) {
		for ; from < len(list) && p.ops[list[from]].Invoke < time; from++ {
			p.examined++
			if !p.placed[list[from]] && !yield(list[from]) {
				return
			}
		}
	}
}

// firstToEnd looks at the operations in list[from:] that the search has not yet added to its order. It
// returns the one that ends first, and its end. It returns noIndex and history.Never if there is none.
func (p *pairing) firstToEnd(list []int, from int) (first, end int) {
	first, end = noIndex, history.Never
	for ; from < len(list) && p.ops[list[from]].Invoke < end; from++ {
		p.examined++
		if i := list[from]; !p.placed[i] && p.ops[i].Complete < end {
			first, end = i, p.ops[i].Complete
		}
	}
	return first, end
}

// stateKey returns a map key that identifies which operations the search has added to its order so far.
//
// The search works through p.enqueues and p.dequeues roughly from left to right. If 1 stands for an added
// operation, each list looks like 1111 0101 0000. To stay short, the key records only the mixed part in the
// middle, and where that part starts.
func (p *pairing) stateKey() string {
	key := binary.AppendUvarint(nil, uint64(p.indeterminateUsed))
	p.examined += len(p.indeterminateEnqueues)
	for _, i := range p.indeterminateEnqueues {
		if p.placed[i] {
			key = binary.AppendUvarint(key, uint64(i))
		}
	}
	for _, of := range []struct {
		list []int
		from int
	}{{p.enqueues, p.put}, {p.dequeues, p.take}} {
		key = binary.AppendUvarint(key, uint64(of.from))
		_, end := p.firstToEnd(of.list, of.from)
		bits := uint64(1)
		for _, i := range of.list[of.from:] {
			if p.ops[i].Invoke >= end {
				break
			}
			bits <<= 1
			if p.placed[i] {
				bits |= 1
			}
			if bits>>32 > 0 {
				key, bits = binary.AppendUvarint(key, bits), 1
			}
		}
		key = binary.AppendUvarint(key, bits)
	}
	return string(key)
}

// candidates returns the choices for the search's next step. A step decides which element passes through the queue
// next, so a choice is an enqueue and a dequeue of the same value. A choice can also be a lone dequeue that found
// the queue empty.
//
// The most urgent choice comes last, and the caller should try it first. If one choice is certain to be as good as
// any other, candidates returns only that choice.
func (p *pairing) candidates() []pair {
	urgent, firstEnqueueEnd := p.firstToEnd(p.enqueues, p.put)
	_, firstDequeueEnd := p.firstToEnd(p.dequeues, p.take)
	var next []pair
	// Find the enqueues that can come next in the linearization. They must have begun before any of the remaining
	// enqueues and dequeues ended. Enqueues of the same value are interchangeable, so keep only the most urgent one
	// for each value.
	puts := p.mostUrgentEnqueues(min(firstEnqueueEnd, firstDequeueEnd))
	// A dequeue must wait for all dequeues that ended before it began, and for the earlier dequeues of its
	// own drain.
	for i := range p.unplacedBefore(p.dequeues, p.take, firstDequeueEnd) {
		v := p.ops[i].Out.Value
		if before, follows := p.before[i]; follows && !p.placed[before] {
			continue
		}
		if v == history.Absent {
			// This dequeue found the queue empty. It can take effect once it has begun, and once all dequeues that
			// are already in the order have begun too. The queue can still be empty at that time only if all
			// remaining enqueues end later.
			//
			// If so, choose this dequeue without trying alternatives. It changes nothing, so it cannot spoil a
			// later choice.
			if max(p.lastTaken, p.ops[i].Invoke) < firstEnqueueEnd {
				return []pair{{noIndex, i}}
			}
			continue
		}
		at := slices.IndexFunc(puts, func(put int) bool { return p.ops[put].In.Value == v })
		if at < 0 {
			continue
		}
		if p.isSafeChoice(pair{puts[at], i}) {
			return []pair{{puts[at], i}}
		}
		next = append(next, pair{puts[at], i})
	}
	slices.SortFunc(next, func(a, b pair) int { return cmp.Compare(p.earlierEnd(b), p.earlierEnd(a)) })
	// As a last resort, assume that a dequeue of unknown outcome removed the next element. That dequeue could match
	// any enqueue, so choose the enqueue that ends first. It is the one that blocks progress, because every enqueue
	// that begins after its end has to wait for it.
	indeterminateHasBegun := p.indeterminateUsed < len(p.indeterminateDequeues) &&
		p.ops[p.indeterminateDequeues[p.indeterminateUsed]].Invoke < firstDequeueEnd
	if urgent != noIndex && p.ops[urgent].Invoke < firstDequeueEnd && indeterminateHasBegun {
		next = slices.Insert(next, 0, pair{urgent, p.indeterminateDequeues[p.indeterminateUsed]})
	}
	return next
}

// mostUrgentEnqueues returns the enqueues that are worth trying as the search's next step. It looks at the
// remaining enqueues that began before the given time. If several of them enqueue the same value, it returns only
// the one that ends first, because the others can wait longer.
func (p *pairing) mostUrgentEnqueues(time int) []int {
	first := p.first[:0]
	for _, list := range []struct {
		all  []int
		from int
	}{{p.enqueues, p.put}, {p.indeterminateEnqueues, 0}} {
		for i := range p.unplacedBefore(list.all, list.from, time) {
			at := slices.IndexFunc(first, func(put int) bool { return p.ops[put].In.Value == p.ops[i].In.Value })
			if at < 0 {
				first = append(first, i)
			} else if p.ops[i].Complete < p.ops[first[at]].Complete {
				first[at] = i
			}
		}
	}
	p.first = first
	return first
}

// earlierEnd returns the end of the given enqueue or the end of its dequeue, whichever is earlier. The search uses
// this time as a measure of urgency.
func (p *pairing) earlierEnd(next pair) int {
	return min(p.ops[next.put].Complete, p.ops[next.take].Complete)
}

// isSafeChoice reports whether the search can put the given enqueue and dequeue next, and never needs to backtrack
// over that choice. That is so if any legal order of the remaining operations can be rearranged to start with these
// two.
//
// The idea is that operations on equal values are interchangeable, so the most urgent one may as well go first.
// Here A and B both enqueue 7, and both have begun:
//
//	A: enqueue 7   |------|
//	B: enqueue 7     |----------|
//
// If a legal order has B before A, we can swap the two. No result changes, and B can take A's later place because B
// ends after A. The same goes for two dequeues of 7.
func (p *pairing) isSafeChoice(next pair) bool {
	put, take := p.ops[next.put], p.ops[next.take]
	_, firstEnqueueEnd := p.firstToEnd(p.enqueues, p.put)
	if !inspect.IsAcked(put) {
		return false
	}
	// If put and take go next, every remaining dequeue that found the queue empty has to follow take. That
	// may be too late if some enqueue ended before take began, because the queue may not be empty again in time.
	// In that case the choice is unsafe if such a dequeue might go first instead. We assume that it might if it
	// began before the later of the ends of put and take.
	emptyMayIntervene := p.empty < len(p.empties) &&
		p.ops[p.empties[p.empty]].Invoke < max(put.Complete, take.Complete)
	if take.Invoke > firstEnqueueEnd && emptyMayIntervene {
		return false
	}
	// Compare take with the other remaining dequeues that returned the same value. If one of them ends before
	// take does, it is more urgent, and may have to go first. A dequeue may also have to go first if it belongs
	// to a loop that empties the queue (a non-atomic drain), because the rest of that loop is waiting for it.
	for i := range p.unplacedBefore(p.dequeues, p.take, take.Complete) {
		other := &p.ops[i]
		if i == next.take || other.Out.Value != take.Out.Value {
			continue
		}
		inDrain := other.In.Expect != history.Absent
		if other.Complete < take.Complete || inDrain {
			return false
		}
	}
	// Compare put with the other remaining enqueues of the same value. If one of them ends before put does, it
	// is more urgent, and may have to go first.
	for i := range p.unplacedBefore(p.enqueues, p.put, put.Complete) {
		if p.ops[i].In.Value == put.In.Value && p.ops[i].Complete < put.Complete {
			return false
		}
	}
	return true
}

// order returns the linearization that a successful call of search found. Each operation takes effect as
// early as possible: as soon as it and all operations that must precede it have begun.
func (p *pairing) order() []int {
	var moments []moment
	in, out, emptied := 0, 0, 0
	at := func(position, turn int) int { return position*2*(len(p.empties)+1) + 2*emptied + turn }
	enqueue := func(i, turn int) {
		in = max(in, p.ops[i].Invoke)
		moments = append(moments, moment{at: at(in, 0), kind: enqueueMoment, turn: turn, op: i})
	}
	for turn, t := range p.trail {
		if t.put != noIndex {
			enqueue(t.put, turn)
		}
		out = max(out, in, p.ops[t.take].Invoke)
		if t.put != noIndex {
			moments = append(moments, moment{at: at(out, 0), kind: dequeueMoment, turn: turn, op: t.take})
			continue
		}
		in = out
		moments = append(moments, moment{at: at(out, 1), kind: emptyMoment, turn: turn, op: t.take})
		emptied++
	}
	for _, i := range p.enqueues {
		if !p.placed[i] {
			enqueue(i, len(p.trail)+i)
		}
	}
	return sortMoments(moments)
}

func orderPairs(ops []history.Op) []int {
	p := newPairing(ops)
	p.search()
	return p.order()
}

// decidePairs decides the history of a FIFO queue by searching for a matching of enqueues with dequeues; see
// the type pairing. If the history is illegal, decidePairs tries to narrow the proof down to the operations
// on one or two values.
func decidePairs(ops []history.Op) (model.Decision, bool) {
	p := newPairing(ops)
	legal, finished := p.search()
	if legal || !finished {
		return model.Decision{Legal: legal}, finished
	}
	all, others := groupByValue(ops)
	all = slices.DeleteFunc(all, func(t valueGroup) bool { return !slices.Contains(p.stuck, t.element) })
	for i, a := range all {
		for _, b := range all[i:] {
			both := valueGroup{ops: slices.Concat(a.ops, b.ops)}
			if a.element == b.element {
				both = a
			}
			if proof, _ := both.refute(ops, others); proof != nil {
				return decision.Violationf(proof, "no order of the enqueues explains in which order %s and %s came out",
					a.element, b.element), true
			}
		}
	}
	return decision.Violationf(nil, "no order of the enqueues explains in which order the elements came out"), true
}
