package converge

import (
	"strconv"

	"senkei/history"
)

// element is a value that a client tried to add to a set.
type element struct {
	value history.Value
	// add is the earliest attempt that may have added the element. If all attempts failed, it is the earliest
	// failure.
	add *history.Op
	// firstProof is the earliest proof that the element is in the set: an acknowledged add, or a read
	// that returned the element, whichever completed first. It is nil if there is no proof.
	firstProof *history.Op
}

// witness records op as proof that e is in the set, unless an earlier proof is known.
func (e *element) witness(op *history.Op) {
	if e.firstProof == nil || op.Complete < e.firstProof.Complete {
		e.firstProof = op
	}
}

const (
	// notAdded is the index of a value that nobody tried to add.
	notAdded = -1
	// smallMax is the largest integer element that is looked up in the slice bySmall instead of the map
	// byValue.
	smallMax = 1 << 20
)

// elementTable assigns each element of a set an index, in the order of the first adds. The set checks keep
// their per-element state in slices under these indexes, which avoids a map lookup for each item of each
// read.
type elementTable struct {
	elements []element
	byValue  map[history.Value]int32
	bySmall  []int32 // like byValue, for the integers from 0 to smallMax
	buffer   []int32
}

func newElementTable(ops []history.Op) *elementTable {
	t := &elementTable{byValue: map[history.Value]int32{}}
	for i := range ops {
		op := &ops[i]
		if op.In.F != history.Add {
			continue
		}
		index, ok := t.byValue[op.In.Value]
		if !ok {
			index = t.insert(op)
		}
		e := &t.elements[index]
		if e.add.Outcome == history.Failed && op.Outcome != history.Failed {
			e.add = op
		}
		if op.Outcome == history.OK {
			e.witness(op)
		}
	}
	return t
}

func (t *elementTable) insert(add *history.Op) int32 {
	v, index := add.In.Value, int32(len(t.elements))
	t.elements = append(t.elements, element{value: v, add: add})
	t.byValue[v] = index
	if n, err := strconv.ParseUint(string(v), 10, 32); err == nil && n <= smallMax {
		for len(t.bySmall) <= int(n) {
			t.bySmall = append(t.bySmall, notAdded)
		}
		t.bySmall[n] = index
	}
	return index
}

// indexes looks up each item of a list in the table, and returns the items' indexes in t.elements. An item that is not
// in the table gets the index notAdded. The result is valid until the next call.
func (t *elementTable) indexes(list history.Value) []int32 {
	if t.scanSmallIntegers(list) {
		return t.buffer
	}
	t.buffer = t.buffer[:0]
	for v := range list.Elements() {
		index, ok := t.byValue[v]
		if !ok {
			index = notAdded
		}
		t.buffer = append(t.buffer, index)
	}
	return t.buffer
}

// scanSmallIntegers is the fast path of elementTable.indexes, for a list of small integers. It looks up each
// item in t.bySmall, stores the results in t.buffer, and returns true. It returns false if any item cannot be
// looked up there.
//
// It is several times faster than the general path, which matters because the reads of a run hold millions of
// items.
func (t *elementTable) scanSmallIntegers(list history.Value) bool {
	if len(list) <= len("[]") || list[0] != '[' {
		return false
	}
	buffer, n := t.buffer[:0], 0
	for i := 1; i < len(list); i++ {
		c := list[i]
		if digit := c - '0'; digit <= 9 && n <= smallMax {
			n = 10*n + int(digit)
			continue
		}
		if c != ',' && c != ']' || n >= len(t.bySmall) {
			return false
		}
		buffer, n = append(buffer, t.bySmall[n]), 0
	}
	t.buffer = buffer
	return true
}
