package models

import (
	"senkei/checker/model"
	"senkei/history"
)

// lookahead implements the Lookahead hint (see model.Hints). Say that x = 1 is written only once, and
// transaction T reads it. If the search overwrites the 1 before it places T, it can never place T. The hint
// rules out that dead end.
//
// This works only for values that no other operation can write again; see hasSingleOrigin.
func (m Store) lookahead(ops []history.Op) model.Lookahead[StoreState] {
	s := m.indexValues(ops)
	resources := idTable[cellValue]{}
	needs := make([][]int32, len(ops))
	writes := make([][]string, len(ops))
	for i := range ops {
		written := map[string]bool{}
		for _, part := range m.micros(&ops[i]) {
			v := cellValue{part.Key, part.Value}
			switch {
			case part.F == history.Write && !s.lists[part.Key]:
				writes[i] = append(writes[i], part.Key)
				written[part.Key] = true
			case part.F != history.Read || !isAcked(ops[i]):
			case written[part.Key] || !s.hasSingleOrigin(v):
			default:
				needs[i] = append(needs[i], resources.of(v))
			}
		}
	}
	var gone []int32
	return model.Lookahead[StoreState]{Needs: needs, Ends: func(s StoreState, op int) []int32 {
		gone = gone[:0]
		for _, key := range writes[op] {
			if n, ok := resources[cellValue{key, s.get(key)}]; ok {
				gone = append(gone, n)
			}
		}
		return gone
	}}
}

// hasSingleOrigin reports whether there is at most one way for v.key to get the value v.value. If so, the value
// can never come back once it is overwritten.
func (s valueIndex) hasSingleOrigin(v cellValue) bool {
	most := 1
	if v.value == history.Absent {
		// Being absent at the start already counts as one way, so there must be no write of Absent.
		most = 0
	}
	// Counting writes is not enough if the value is a list, or if the key is ever appended to. Appends might
	// build the same value again, so answer false in those cases.
	return s.stored[v] <= most && !s.lists[v.key] && !v.value.IsList()
}
