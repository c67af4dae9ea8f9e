package blackbox

import "slices"

// orderNode is one operation in a sequence that the search has tried. `previous` is the index in
// search.orderTree of the node before it, or none. Sequences share their common prefixes, so the nodes form a
// tree.
type orderNode struct{ op, previous int32 }

// record appends op to the sequence of operations that ends at s.orderTree[previous], and returns the index
// of the new node.
func (s *search) record(op, previous int32) int32 {
	if len(s.orderTree) == cap(s.orderTree) { // append would grow in smaller steps, and copy more
		s.orderTree = slices.Grow(s.orderTree, max(len(s.orderTree), 2*len(s.ops)))
	}
	s.orderTree = append(s.orderTree, orderNode{op, previous})
	return int32(len(s.orderTree) - 1)
}

// recordOverwritten adds the operations in s.overwritten, which are open at s.returns[at], to a recorded
// sequence of operations. They go just before the write at s.orderTree[node]. That write erases their effect,
// so no read sees it.
func (s *search) recordOverwritten(at, node int32) {
	previous := s.orderTree[node].previous
	for _, list := range s.openAt(at) {
		for _, op := range list {
			if s.overwritten.has(s.info[op].slot) {
				previous = s.record(op, previous)
			}
		}
	}
	s.orderTree[node].previous = previous
}

// recordedOrder returns the sequence of operations that ends at s.orderTree[last], from first to last.
//
// The search may first place an operation where it has no visible effect, and later move it to where it
// changes the state. The tree then has both positions, and only the later one counts.
func (s *search) recordedOrder(last int32) []int32 {
	order, placed := make([]int32, 0, len(s.ops)), make([]bool, len(s.ops))
	for at := last; at != none; at = s.orderTree[at].previous {
		if op := s.orderTree[at].op; !placed[op] {
			placed[op], order = true, append(order, op)
		}
	}
	slices.Reverse(order)
	return order
}
