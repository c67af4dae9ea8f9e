package blackbox

import (
	"context"
	"slices"

	"github.com/anishathalye/porcupine"
)

// Partition is what a check has found out about one independent part of a history. Its integers are indices into
// Ops.
type Partition struct {
	// Ops holds the operations in the order in which the model's Partition function gave them. For a history of
	// events, they are in order of call, and the time of an event is its index in the partition.
	Ops     []porcupine.Operation
	Verdict porcupine.CheckResult
	// Violation is set if the verdict is porcupine.Illegal, unless time ran out before the first violation was found.
	Violation *Violation

	model *Model
	// orders holds the orders that got furthest, longest first. Unless the verdict is porcupine.Ok, they may rest
	// on the shortcuts of a search.
	orders [][]int32
}

// Violation explains why a partition is not linearizable.
type Violation struct {
	// Culprit is the first operation that cannot be explained. The history is linearizable until just before this
	// operation returns.
	Culprit int
	// States lists the states that the object can be in just before Culprit returns. That operation is illegal in
	// all of them. The list may have duplicates, and is incomplete if it has StatesMax elements.
	States []any
	// Order is a legal order that leads up to the violation. It includes every operation that returns before
	// Culprit, and few others.
	Order []int
}

const (
	// StatesMax limits Violation.States.
	StatesMax = 1000
	// ordersMax limits the partial linearizations of a partition.
	ordersMax = 16
)

// Linearizations returns a linearization if the verdict is porcupine.Ok. Otherwise it returns the partial
// linearizations that got furthest, longest first. Each has an operation that those before it lack.
func (p *Partition) Linearizations() [][]int {
	var all [][]int
	for _, order := range p.orders {
		if p.Verdict != porcupine.Ok {
			legal, _ := p.model.refusingOnPanic().replay(context.Background(), p.Ops, order, nil)
			order = order[:legal]
		}
		if len(order) > 0 {
			all = append(all, convert[int](order))
		}
	}
	return all
}

// States calls visit with the state after each operation of an order. It stops if m refuses an operation.
func (m *Model) States(ops []porcupine.Operation, order []int, visit func(state any)) {
	accept := func(_ int32, _, after any) bool {
		visit(after)
		return true
	}
	appends := &appendGuard{alwaysClips: true}
	m.refusingOnPanic().replayGuarded(context.Background(), appends, ops, convert[int32](order), accept)
}

func convert[To, From int | int32](order []From) []To {
	converted := make([]To, len(order))
	for i, op := range order {
		converted[i] = To(op)
	}
	return converted
}

// progress describes the orders with which a search has got furthest. There is at least one.
type progress struct {
	nextReturn int32 // index in timeline.returns of the first operation that they all lack
	ends       []orderEnd
	order      func(id int32) []int32 // returns the operations of an order
}

// orderEnd is the end of one order.
type orderEnd struct {
	id    int32
	state any
	open  bitset // those of its operations that have not returned
}

// progress returns the candidate linearizations at the furthest return.
func (s *search) progress() progress {
	pr := progress{nextReturn: s.furthestReturn(), order: s.recordedOrder}
	s.eachCandidate(&s.points[pr.nextReturn], func(id int32) {
		c := s.candidates.at(id)
		pr.ends = append(pr.ends, orderEnd{c.lastNode, c.state, s.candidates.opSetsOf(id).linearized()})
	})
	return pr
}

// longestOrders returns the longest order, and for each operation that it lacks, the longest that has it.
func (pr progress) longestOrders() (orders [][]int32) {
	covered := make(bitset, len(pr.ends[0].open))
	for len(orders) < ordersMax {
		var longest *orderEnd
		for i := range pr.ends {
			end := &pr.ends[i]
			isNew := orders == nil || !covered.contains(end.open)
			if isNew && (longest == nil || end.open.count() > longest.open.count()) {
				longest = end
			}
		}
		if longest == nil {
			break
		}
		orders = append(orders, pr.order(longest.id))
		covered.addAll(longest.open)
	}
	return orders
}

// shortestOrder returns the order with the fewest unfinished operations, which is the simplest to follow.
func (pr progress) shortestOrder() []int32 {
	return pr.order(slices.MinFunc(pr.ends, func(a, b orderEnd) int { return a.open.count() - b.open.count() }).id)
}

// violation returns the explanation for a search that has tried every order.
func (pr progress) violation(t *timeline) *Violation {
	v := &Violation{Culprit: int(t.returns[pr.nextReturn]), Order: convert[int](pr.shortestOrder())}
	for _, end := range pr.ends[:min(len(pr.ends), StatesMax)] {
		v.States = append(v.States, end.state)
	}
	return v
}
