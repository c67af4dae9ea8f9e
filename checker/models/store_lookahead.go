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

// hasSingleOrigin reports whether the key can come to hold the value at most once, so that the value is gone
// for good once it is overwritten.
func (s valueIndex) hasSingleOrigin(v cellValue) bool {
	most := 1
	if v.value == history.Absent {
		// Every key starts out absent, so any write of Absent would be the second time.
		most = 0
	}
	// Lists never qualify, nor do keys that are appended to, because appends might build the same value
	// again.
	return s.stored[v] <= most && !s.lists[v.key] && !v.value.IsList()
}
