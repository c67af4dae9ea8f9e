package blackbox

import (
	"math/bits"
	"reflect"
	"slices"
	"sort"
)

// A repair gets a guidedSearch past an operation that the model has refused. It is a limited discrepancy search
// (Harvey and Ginsberg, 1995) around the plan, which is the order so far followed by the rest of the guide. Take a
// queue, and two enqueues that overlap:
//
//	plan:     enqueue(a)  enqueue(b)  enqueue(c)  dequeue = b  ...
//
// The model refuses the dequeue. The repair goes back one position after another. At each, it runs some other open
// operation in place of the planned one, and then follows the plan again. Running enqueue(b) first gets it past the
// dequeue, and so that order becomes the plan. Later repairs start from it, and need not find this change again.
//
// Each departure from the plan has a cost, which is roughly the logarithm of the number of departures that are at
// least as likely. The cheapest orders are tried first. So one change far back comes about as soon as two nearby.
type repair struct {
	nodes []repairNode
	sets  []uint64         // opSet.open of each node
	seen  map[uint64]int32 // nodes by a hash of their operations and state
	// queues holds the departures that remain to be tried, by the total cost of the orders that they lead to.
	queues   [costMax]departureQueue
	cheapest int   // all queues before this one are empty
	current  int32 // the node from which the plan is being followed, or none
	oldest   int   // the shortest prefix of guidedSearch.linearized that has a node
}

const (
	// costMax and repairNodesMax make a search give up.
	costMax        = 32
	repairNodesMax = 1 << 16
	// unhashedNodesMax is the size up to which a repair does not look for duplicates among its own nodes.
	unhashedNodesMax = 1 << 6
)

// A repairNode is a legal order: the node "parent" followed by op, or a prefix of guidedSearch.linearized if parent
// is none.
type repairNode struct {
	state      any
	parent, op int32
	nextReturn int32
	length     int32 // the number of operations
	planned    int32 // the position in the plan of the operation that comes next
	cost       int32 // of all its departures
}

// A departure is a way to extend a node other than with the planned operation.
type departure struct {
	node int32
	kind departureKind
	// index is a position in the plan for runEarly and postpone, and in timeline.lateOps for runTimedOut.
	index int32
	rank  int32 // one more than the number of likelier departures of its kind from this node
}

type departureQueue struct {
	all   []departure // oldest first
	taken int
}

type departureKind uint8

const (
	runEarly     departureKind = iota // run an operation that is planned for later
	runRefused                        // run the operation that has caused the repair
	runTimedOut                       // run an operation that timed out
	skipTimedOut                      // leave out the planned operation, which timed out
	goBack                            // add a node for the next shorter prefix of the order so far
)

func (r *repair) isActive() bool { return len(r.nodes) > 0 }

func (r *repair) enqueue(cost int32, d departure) {
	if cost < costMax {
		r.queues[cost].all = append(r.queues[cost].all, d)
		r.cheapest = min(r.cheapest, int(cost))
	}
}

// dequeue removes the cheapest departure. ok is false if there is none.
func (r *repair) dequeue() (d departure, cost int32, ok bool) {
	for ; r.cheapest < costMax; r.cheapest++ {
		if q := &r.queues[r.cheapest]; q.taken < len(q.all) {
			q.taken++
			return q.all[q.taken-1], int32(r.cheapest), true
		}
	}
	return departure{}, 0, false
}

// reset ends the repair, but keeps the capacity of its slices for the next one.
func (r *repair) reset() {
	clear(r.nodes)
	r.nodes, r.sets, r.seen = r.nodes[:0], r.sets[:0], nil
	for cost := range r.queues {
		r.queues[cost] = departureQueue{all: r.queues[cost].all[:0]}
	}
}

func log2(n int32) int32 { return int32(bits.Len32(uint32(max(n, 1)))) - 1 }

// plannedAt returns the operation at a position of the plan, or "none" beyond its end. An operation can occur twice.
func (s *guidedSearch) plannedAt(position int32) int32 {
	if int(position) < len(s.linearized) {
		return s.linearized[position]
	}
	return s.guide.at(s.next + int(position) - len(s.linearized))
}

func (s *guidedSearch) setOf(node int32) opSet {
	return opSet{s.repair.nodes[node].nextReturn, s.repair.sets[int(node)*s.words:][:s.words]}
}

// beginRepair starts a repair, after the model has refused the guide's next operation.
func (s *guidedSearch) beginRepair() {
	s.repair.current, s.repair.oldest = none, len(s.linearized)+1
	s.goBack()
}

// goBack adds a node for the longest prefix of s.linearized that has none.
func (s *guidedSearch) goBack() {
	r := &s.repair
	r.oldest--
	state, set := s.prefixAt(r.oldest)
	length := int32(r.oldest)
	r.nodes = append(r.nodes, repairNode{
		state: state, parent: none, nextReturn: set.nextReturn, length: length, planned: length,
	})
	r.sets = append(r.sets, set.open...)
	node := int32(len(r.nodes) - 1)
	s.enqueueDepartures(node)
	if r.oldest < len(s.linearized) && s.mayFollow(set, s.guide.at(s.next)) {
		r.enqueue(0, departure{node: node, kind: runRefused})
	}
	if r.oldest > s.frozen {
		r.enqueue(s.costAt(length-1), departure{kind: goBack})
	}
}

// costAt returns the cost of the likeliest departure at a position of the plan.
func (s *guidedSearch) costAt(position int32) int32 {
	return 1 + log2(int32(len(s.linearized))-position+1)
}

// enqueueDepartures queues the first departure of each kind from a new node.
func (s *guidedSearch) enqueueDepartures(node int32) {
	n := &s.repair.nodes[node]
	s.enqueueEarly(node, n.planned+1, 1)
	called := sort.Search(len(s.lateOps), func(i int) bool {
		return s.info[s.lateOps[i]].returnsBeforeCall > n.nextReturn
	})
	s.enqueueTimedOut(node, int32(called-1), 1)
	if int(n.planned) < len(s.linearized) && s.seemsTimedOut(s.linearized[n.planned]) {
		s.repair.enqueue(n.cost+1, departure{node: node, kind: skipTimedOut})
	}
}

// enqueueEarly queues a runEarly departure for the first open operation at or after a position of the plan.
func (s *guidedSearch) enqueueEarly(node, position, rank int32) {
	n := &s.repair.nodes[node]
	cost := s.costAt(n.planned) + log2(rank)
	if rank == 1 && n.parent != none && s.repair.nodes[n.parent].planned == n.planned {
		cost = 1 // the planned operation has been passed over already, so it may be due much later
	}
	s.repair.enqueue(n.cost+cost, departure{node, runEarly, position, rank})
}

// enqueueTimedOut queues a runTimedOut departure for the last suitable operation in s.lateOps[:i+1].
func (s *guidedSearch) enqueueTimedOut(node, i, rank int32) {
	n, set := &s.repair.nodes[node], s.setOf(node)
	for ; i >= 0; i-- {
		if op := s.lateOps[i]; s.seemsTimedOut(op) && !s.includes(set, op) {
			age := n.nextReturn - s.info[op].returnsBeforeCall
			s.repair.enqueue(n.cost+s.costAt(n.planned)+1+log2(age/4+rank), departure{node, runTimedOut, i, rank})
			return
		}
	}
}

// continueRepair tries one more step.
func (s *guidedSearch) continueRepair() {
	r := &s.repair
	if node := r.current; node != none {
		n := &r.nodes[node]
		s.tryAfter(node, s.plannedAt(n.planned), n.planned, n.cost)
		return
	}
	d, cost, ok := r.dequeue()
	if !ok || len(r.nodes) > repairNodesMax {
		s.gaveUp, s.repair = true, repair{}
		return
	}
	planned, set := r.nodes[d.node].planned, s.setOf(d.node)
	switch d.kind {
	case goBack:
		s.goBack()
	case runRefused:
		s.tryAfter(d.node, s.guide.at(s.next), planned, cost)
	case runTimedOut:
		s.enqueueTimedOut(d.node, d.index-1, d.rank+1)
		s.tryAfter(d.node, s.lateOps[d.index], planned, cost)
	case skipTimedOut:
		planned = s.firstLacking(set, planned+1)
		if op := s.plannedAt(planned); op != none {
			s.tryAfter(d.node, op, planned, cost)
		}
	case runEarly:
		s.tryEarly(d, cost)
	}
}

// tryEarly tries a runEarly departure, and queues the next one from the same node.
func (s *guidedSearch) tryEarly(d departure, cost int32) {
	planned, set := s.repair.nodes[d.node].planned, s.setOf(d.node)
	for position, last := d.index, planned+s.lookahead(); position <= last; position++ {
		op := s.plannedAt(position)
		if op == none {
			return
		}
		if !s.mayFollow(set, op) {
			continue
		}
		if s.tryAfter(d.node, op, planned, cost) {
			d.rank++
		}
		if s.repair.isActive() {
			s.enqueueEarly(d.node, position+1, d.rank)
		}
		return
	}
}

// lookahead returns how far beyond the planned operation a repair looks for others that are open. Few are further than
// a small multiple of the mean concurrency.
func (s *guidedSearch) lookahead() int32 { return int32(16 + 4*s.openTotal/len(s.ops)) }

// firstLacking returns the first position of the plan, from the given one on, whose operation is not in set.
func (s *guidedSearch) firstLacking(set opSet, position int32) int32 {
	for op := s.plannedAt(position); op != none && s.includes(set, op); op = s.plannedAt(position) {
		position++
	}
	return position
}

// tryAfter extends a node with op, and reports whether that is legal. planned is the position in the plan from which to
// go on. If the result is new, it becomes repair.current, or ends the repair.
func (s *guidedSearch) tryAfter(parent, op, planned, cost int32) (isLegal bool) {
	r := &s.repair
	r.current = none
	from := r.nodes[parent]
	ok, state := s.step(from.state, op, false)
	if !ok {
		return false
	}
	isOptional := s.seemsTimedOut(op) && op != s.plannedAt(planned) && op != s.guide.at(s.next)
	if isOptional && s.equal(state, from.state) {
		return true // it would only be used up
	}
	r.sets = slices.Grow(r.sets, s.words)
	set := s.with(s.setOf(parent), op, r.sets[len(r.sets):][:s.words])
	planned = s.firstLacking(set, planned)
	isPastRefusal := int(planned) > len(s.linearized)
	if !isPastRefusal && s.isDuplicate(int(from.length)+1, set, state) {
		return true
	}
	node := int32(len(r.nodes))
	r.sets = r.sets[:len(r.sets)+s.words]
	r.nodes = append(r.nodes, repairNode{state, parent, op, set.nextReturn, from.length + 1, planned, cost})
	if isPastRefusal {
		s.adopt(node)
		r.reset()
		return true
	}
	r.current = node
	s.enqueueDepartures(node)
	return true
}

// isDuplicate reports whether the repair has seen the given operations lead to an equal state. If not, it notes
// them as those of the next node. It may overlook a duplicate.
func (s *guidedSearch) isDuplicate(length int, set opSet, state any) bool {
	if length <= len(s.linearized) {
		if original, originalSet := s.prefixAt(length); set.equal(originalSet) && s.equal(state, original) {
			return true
		}
	}
	r := &s.repair
	if len(r.nodes) <= unhashedNodesMax {
		return false
	}
	stateHash := s.model.hash(state)
	if stateHash == 0 {
		stateHash = contentHash(reflect.ValueOf(state), 0)
	}
	key := set.hash(uint32(mix(stateHash)))
	if other, ok := r.seen[key]; ok && s.equal(state, r.nodes[other].state) {
		return true
	}
	if r.seen == nil {
		r.seen = map[uint64]int32{}
	}
	r.seen[key] = int32(len(r.nodes))
	return false
}

// adopt makes the order of a node the search's own.
func (s *guidedSearch) adopt(node int32) {
	n := &s.repair.nodes[node]
	if n.parent == none {
		s.linearized = s.linearized[:n.length]
		return
	}
	s.adopt(n.parent)
	s.push(n.op, n.state)
}
