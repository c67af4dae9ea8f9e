package blackbox

import (
	"math/bits"
	"slices"
)

// orderNode is one operation in a sequence that the search has tried. previous is the index in
// search.orderTree of the node before it, or none. Sequences share their common prefixes, so the nodes form a
// tree.
type orderNode struct{ op, previous int32 }

// record appends op to the sequence of operations that ends at s.orderTree[previous], and returns the index
// of the new node.
func (s *search) record(op, previous int32) int32 {
	s.orderTree = append(s.orderTree, orderNode{op, previous})
	return int32(len(s.orderTree) - 1)
}

// overwrittenAt returns a negative number to record in place of an operation, just before a write. It stands for
// the operations of search.alwaysLegalAt(at) that the sequence lacks so far. The write erases their effect, so no read
// sees it. The function is its own inverse.
func overwrittenAt(at int32) int32 { return ^at }

// recordedOrder returns the sequence of operations that ends at s.orderTree[last], from first to last.
//
// The search may first place an operation where it has no visible effect, and later move it to where it
// changes the state. The tree then has both positions, and only the later one counts.
func (s *search) recordedOrder(last int32) []int32 {
	path := make([]int32, 0, len(s.ops)*3/2)
	for node := last; node != none; node = s.orderTree[node].previous {
		path = append(path, s.orderTree[node].op)
	}
	order := make([]int32, 0, len(path)*5/4)
	position := make([]int32, len(s.ops)) // of each operation in order, plus one
	place := func(op int32) {
		if earlier := position[op]; earlier > 0 {
			order[earlier-1] = none
		}
		order = append(order, op)
		position[op] = int32(len(order))
	}
	neverOverwritten := make(bitset, s.words)
	for _, op := range slices.Backward(path) {
		if op >= 0 {
			place(op)
			continue
		}
		at := overwrittenAt(op)
		for i, word := range s.alwaysLegalAt(at) {
			neverOverwritten[i] = ^word
		}
		if returning := s.returns[at]; position[returning] == 0 && !neverOverwritten.has(s.info[returning].slot) {
			place(returning)
		}
		for _, open := range s.openExcept(at, neverOverwritten, neverOverwritten) {
			if position[open] == 0 {
				place(open)
			}
		}
	}
	return slices.DeleteFunc(order, func(op int32) bool { return op == none })
}

// orderNodesMin is the size up to which pruning an order tree is not worth the time.
const orderNodesMin = 1 << 15

// makeRoomInOrderTree prunes or grows an order tree that is nearly full. Without pruning, the tree would grow with the
// search's running time.
func (s *search) makeRoomInOrderTree() {
	n := len(s.orderTree)
	switch room := n / 8; {
	case cap(s.orderTree)-n >= room:
	case n >= max(orderNodesMin, 2*s.liveNodes, 2*int(s.candidates.size)):
		s.pruneOrderTree()
	default:
		s.orderTree = withRoom(s.orderTree, room)
	}
}

// pruneOrderTree drops the nodes that belong to no stored candidate. It moves the others together, in place.
func (s *search) pruneOrderTree() {
	live := make(bitset, (len(s.orderTree)+63)/64)
	for id := range s.candidates.size {
		for node := s.candidates.at(id).lastNode; node != none && !live.has(node); node = s.orderTree[node].previous {
			live.set(node)
		}
	}
	liveBefore := make([]int32, len(live)+1) // for each word of live
	for i, word := range live {
		liveBefore[i+1] = liveBefore[i] + int32(bits.OnesCount64(word))
	}
	newIndex := func(node int32) int32 {
		if node == none {
			return none
		}
		return liveBefore[node>>6] + int32(bits.OnesCount64(live[node>>6]&(1<<(node&63)-1)))
	}
	kept := s.orderTree[:0]
	for i, word := range live {
		for ; word != 0; word &= word - 1 {
			node := s.orderTree[i<<6+bits.TrailingZeros64(word)]
			kept = append(kept, orderNode{node.op, newIndex(node.previous)})
		}
	}
	for id := range s.candidates.size {
		c := s.candidates.at(id)
		c.lastNode = newIndex(c.lastNode)
	}
	s.orderTree, s.liveNodes = kept, len(kept)
}
