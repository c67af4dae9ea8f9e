package search

import (
	"math/bits"
	"slices"

	"senkei/checker/linearizable/engine"
	"senkei/history"
)

// lookahead lets a search avoid dead ends. Suppose that 5 is written to a register only once, and that some
// read returns 5. Overwriting the 5 before that read has taken effect is a dead end, because the 5 can never
// come back.
//
// In general, the model names resources, like the 5, that some operations need and others destroy for good.
// See model.Lookahead.
type lookahead struct {
	needs    [][]int32                         // see model.Lookahead
	destroys func(state int32, op int) []int32 // see model.Lookahead
	last     map[int32]int                     // by resource: the last invocation that needs it
}

// lookaheadBytes estimates the memory that the tables for detecting dead ends take, per operation of the
// history.
const lookaheadBytes = 200

// newLookahead returns the lookahead for ops, or nil if the model provides none.
func newLookahead(s engine.States, ops []history.Op) *lookahead {
	needs, destroys := s.Lookahead(ops)
	if destroys == nil {
		return nil
	}
	l := &lookahead{needs: needs, destroys: destroys, last: map[int32]int{}}
	for i, needs := range l.needs {
		for _, resource := range needs {
			l.last[resource] = ops[i].Invoke // ops are sorted by Invoke
		}
	}
	return l
}

// isDeadEnd reports whether applying op in the search state c would make another operation impossible. Say
// that 5 is written only once, and a read of 5 has yet to take effect. Then overwriting the 5 is a dead end.
func (w *walker) isDeadEnd(c configuration, op int32) bool {
	if w.lookahead == nil {
		return false
	}
	now := w.Ops[w.Events[w.at].Op].Complete // the current event is a completion
	for _, resource := range w.lookahead.destroys(c.state(), int(op)) {
		if w.lookahead.last[resource] > now || w.isNeeded(c, resource, op) {
			return true
		}
	}
	return false
}

// isNeeded reports whether some running operation is still waiting for a value, as a read that returned 5 waits
// for the register to hold 5. resource is the value's ID in model.Lookahead.
//
// An operation counts only if the search state c is still required to apply it. The operation except does not
// count.
func (w *walker) isNeeded(c configuration, resource, except int32) bool {
	for i, word := range w.must(c) {
		for ; word != 0; word &= word - 1 {
			op := w.occupant[i*64+bits.TrailingZeros64(word)]
			if op != except && slices.Contains(w.lookahead.needs[op], resource) {
				return true
			}
		}
	}
	return false
}
