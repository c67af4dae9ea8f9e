package isolation

import "slices"

// marks holds a number for each key, and forgets them all when it is asked for another
// transaction. So a pass over millions of transactions needs no map.
type marks struct {
	txn   []int32
	value []int32
}

func newMarks(keys int) marks {
	return marks{nones(keys), make([]int32, keys)}
}

// nones returns n numbers that are all none.
func nones(n int) []int32 { return slices.Repeat([]int32{none}, n) }

// of returns the number that transaction i has at a key; none at first.
func (m marks) of(i, key int32) *int32 {
	if m.txn[key] != i {
		m.txn[key], m.value[key] = i, none
	}
	return &m.value[key]
}
