package zones

import "senkei/history"

// valueIDs assigns IDs to values, counting from 0 in order of first appearance. Most values are integers that are not
// much larger than the number of values. Such integers are looked up in a slice, which is several times faster than a
// map.
type valueIDs[S comparable] struct {
	numbers []int32 // indexed by an integer value: its ID plus 1, or 0 if it has none
	others  map[S]int32
	n       int32
}

// newValueIDs returns an empty table with room for the given number of values.
func newValueIDs[S comparable](values int) *valueIDs[S] {
	const spread = 2
	return &valueIDs[S]{numbers: make([]int32, spread*values), others: map[S]int32{}}
}

// id returns the ID of v, and reports whether v was seen for the first time.
func (i *valueIDs[S]) id(v S) (id int32, isNew bool) {
	if n, ok := parseSmallInt(v); ok && n < len(i.numbers) {
		at := &i.numbers[n]
		if *at == 0 {
			i.n++
			*at, isNew = i.n, true
		}
		return *at - 1, isNew
	}
	id, known := i.others[v]
	if !known {
		id = i.n
		i.others[v] = id
		i.n++
	}
	return id, !known
}

// parseSmallInt parses v if it is the canonical text of a non-negative integer of at most 9 digits.
func parseSmallInt[S comparable](v S) (n int, ok bool) {
	const digits = 9
	text, ok := any(v).(history.Value)
	if !ok || text == "" || len(text) > digits {
		return 0, false
	}
	if text[0] == '0' && len(text) > 1 { // a leading zero is not canonical
		return 0, false
	}
	for i := range len(text) {
		d := text[i] - '0'
		if d > 9 {
			return 0, false
		}
		n = 10*n + int(d)
	}
	return n, true
}
