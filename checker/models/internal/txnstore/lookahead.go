package txnstore

import (
	"senkei/checker/models/internal/dict"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// Lookahead helps the search to avoid dead ends (see model.Hints.Lookahead). Say that x = 1 is written only once,
// and transaction T reads it. Once x is overwritten, the 1 can never come back, so T has to take effect first. A
// Lookahead lists such dependencies.
//
// It leaves out values that are written more than once, because those can come back.
type Lookahead struct {
	// Needs lists, for each transaction, the IDs of the values that it reads and that cannot come back.
	Needs [][]int32

	resources inspect.IDTable[cellValue]
	writes    [][]string // by position: the keys that the transaction overwrites
	gone      []int32    // scratch space for Ends
}

// NewLookahead finds the dependencies in ops.
func NewLookahead(ops []history.Op, cache Cache) *Lookahead {
	s := indexValues(ops, cache)
	resources := inspect.IDTable[cellValue]{}
	needs := make([][]int32, len(ops))
	writes := make([][]string, len(ops))
	for i := range ops {
		written := map[string]bool{}
		for _, part := range cache.Micros(&ops[i]) {
			v := cellValue{part.Key, part.Value}
			switch {
			case part.F == history.Write && !s.lists[part.Key]:
				writes[i] = append(writes[i], part.Key)
				written[part.Key] = true
			case part.F != history.Read || !inspect.IsAcked(ops[i]):
			case written[part.Key] || !s.hasSingleOrigin(v):
			default:
				needs[i] = append(needs[i], resources.ID(v))
			}
		}
	}
	return &Lookahead{Needs: needs, resources: resources, writes: writes}
}

// Ends returns the IDs of the needed values that the transaction at position op overwrites, if the keys have the given
// values. The result is valid until the next call.
func (l *Lookahead) Ends(values dict.Map, op int) []int32 {
	l.gone = l.gone[:0]
	for _, key := range l.writes[op] {
		held, _ := values.Get(history.Value(key))
		if n, ok := l.resources[cellValue{key, held}]; ok {
			l.gone = append(l.gone, n)
		}
	}
	return l.gone
}

// hasSingleOrigin reports whether there is at most one way for v.key to get the value v.value. If so, the value
// can never come back once it is overwritten.
func (i valueIndex) hasSingleOrigin(v cellValue) bool {
	most := 1
	if v.value == history.Absent {
		// Every key starts out absent. A write of Absent would make the key absent a second time, so allow none.
		most = 0
	}
	// Counting writes is not enough if the key ever holds a list. Appends might build the same list again, and
	// i.found does not tell a value from an equal element of a list.
	return i.stored[v] <= most && !i.lists[v.key] && !v.value.IsList()
}
