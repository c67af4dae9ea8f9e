package blackbox

import (
	"math/bits"
	"slices"

	"github.com/anishathalye/porcupine"
)

// Violation explains why a history is not linearizable. If the model splits the history into partitions, such
// as one per key, it covers only the partition that failed. Its integers are indices into Ops.
type Violation struct {
	// Ops holds all operations of the partition, in order of call. Their Call and Return times are
	// renumbered: each is the position of that event among the partition's events. No two times are therefore
	// equal.
	Ops []porcupine.Operation
	// Culprit is the index in Ops of the first operation that cannot be explained. The history is
	// linearizable until just before this operation returns.
	Culprit int
	// States lists every state that the object can be in just before Ops[Culprit] returns. That operation is
	// illegal in all of them. The list is sorted and has no duplicates.
	States []string
	// Order is a legal order that leads up to the violation, and ends in `State`. It includes every operation
	// that returns before Ops[Culprit].
	Order []int
	State string
}

// violation builds the explanation for a search that found no linearization. The search must have recorded
// the sequences of operations that it tried. It must not have relied on inferring which operations are
// writes, because a wrong inference can carry it past the first violation.
func (s *search) violation() *Violation {
	v := &Violation{Ops: make([]porcupine.Operation, len(s.ops))}
	index := make([]int, len(s.ops)) // each operation's index in v.Ops
	for i, call := range s.calls {
		op := call.op
		index[op], v.Ops[i] = i, s.ops[op]
		v.Ops[i].Call = int64(i) + int64(s.info[op].returnsBeforeCall)
	}
	called := 0
	for at, ret := range s.returns {
		for called < len(s.calls) && int(s.info[s.calls[called].op].returnsBeforeCall) <= at {
			called++
		}
		v.Ops[index[ret.op]].Return = int64(at + called)
	}
	v.Culprit = index[s.returns[s.furthestReturn()].op]

	// Collect the states of all candidate linearizations at the return where the search got stuck, and choose
	// one candidate to show as v.Order. The simplest to follow is the one in which the fewest unfinished
	// operations have changed the state. Break ties by the state's text, so that the choice does not depend
	// on the order of the hash table.
	shown, fewest := none, 0
	s.eachCandidate(&s.points[s.furthestReturn()], func(id int32) {
		state, changes := s.model.StateText(s.candidates.at(id).state), 0
		for _, word := range s.candidates.opSetsOf(id).changedState() {
			changes += bits.OnesCount64(word)
		}
		v.States = append(v.States, state)
		if shown == none || changes < fewest || changes == fewest && state < v.State {
			shown, fewest, v.State = id, changes, state
		}
	})
	slices.Sort(v.States)
	v.States = slices.Compact(v.States)

	for _, op := range s.recordedOrder(s.candidates.at(shown).lastNode) {
		v.Order = append(v.Order, index[op])
	}
	return v
}
