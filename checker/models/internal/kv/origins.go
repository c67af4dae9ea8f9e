package kv

import (
	"senkei/checker/model"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// This file finds a value's origins: the operations on a key that could have produced it. InferAppends and
// Lookahead take shortcuts when a value has only one origin. Counting too many origins only slows a
// check, but missing one can cause a false violation.

// origins is an index of the operations that can have produced a value. For example, "ab" can come from a
// write of "ab", or from an append of "b" or "ab".
type origins struct {
	stored  map[history.Value]int // by value: the number of operations that stored it
	texts   map[string]appendCount
	lengths []int // distinct lengths of the appended texts, in bytes
}

// appendCount counts the appends of one text.
type appendCount struct {
	n, last int // the number of appends, and the position of the last one
}

func newOrigins(ops []history.Op) origins {
	o := origins{stored: map[history.Value]int{history.Absent: 1}, texts: map[string]appendCount{}}
	lengths := map[int]bool{}
	for i, op := range ops {
		switch v, ok := inspect.StoredValue(op); {
		case op.Outcome == history.Failed:
		case op.In.F == history.Delete:
			o.stored[history.Absent]++
		case op.In.F == history.Append:
			text, _ := op.In.Value.Text()
			o.texts[text] = appendCount{n: o.texts[text].n + 1, last: i}
			if !lengths[len(text)] {
				lengths[len(text)] = true
				o.lengths = append(o.lengths, len(text))
			}
		case ok:
			o.stored[v]++
		}
	}
	return o
}

// find returns n, the number of operations that could have left the key holding v. For "ab", it counts the
// operations that store "ab", and the appends of "b" or "ab".
//
// If the only such operation is an append, find also returns its position in the history, and the value that the
// key held before it. If "ab" can only come from an append of "b", for example, "before" is "a". In all other
// cases, position is noIndex.
func (o origins) find(v history.Value) (n, position int, before history.Value) {
	n, position = o.stored[v], noIndex
	text, isText := v.Text()
	if !isText {
		return n, noIndex, history.Absent
	}
	for _, length := range o.lengths {
		if length > len(text) {
			continue
		}
		cut := len(text) - length
		if found := o.texts[text[cut:]]; found.n > 0 {
			n, position, before = n+found.n, found.last, history.Absent
			if cut > 0 {
				before = history.Text(text[:cut])
			}
		}
	}
	if n != 1 {
		return n, noIndex, history.Absent
	}
	return n, position, before
}

// Lookahead implements model.Hints.Lookahead. It stops the search from overwriting a value too soon. If "a"
// was written only once, for example, every read of "a" must take effect before the next write.
//
// It ignores a value that several operations can produce, because overwriting that value does no harm if
// another operation can write it again.
func Lookahead(ops []history.Op, step StepFunc) model.Lookahead[history.Value] {
	o := newOrigins(ops)
	resources := inspect.IDTable[history.Value]{}
	needs := make([][]int32, len(ops))
	for i, op := range ops {
		v, ok := inspect.ObservedValue(op)
		if n, _, _ := o.find(v); !ok || n > 1 {
			continue
		}
		needs[i] = []int32{resources.ID(v)}
	}
	var gone []int32
	return model.Lookahead[history.Value]{Needs: needs, Ends: func(s history.Value, op int) []int32 {
		gone = gone[:0]
		n, known := resources[s]
		if !known {
			return gone
		}
		if next, _ := step(s, ops[op]); next != s {
			gone = append(gone, n)
		}
		return gone
	}}
}
