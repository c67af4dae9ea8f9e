// Package porcupinemodel is all that Porcupine needs to check the registers of a run: a model, and the operations of
// one key. It shares no logic with Senkei's own models and searches, so that a mistake in either shows as a
// disagreement.
//
//	porcupine.CheckOperations(porcupinemodel.Register(), porcupinemodel.Operations(ops))
package porcupinemodel

import (
	"github.com/anishathalye/porcupine"

	"senkei/history"
)

// Register returns Porcupine's model of a register that starts empty, with read, write, compare-and-set and
// delete. Its state is a [history.Value]. Its input is a *[history.Op], which holds the output too.
func Register() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return history.Absent },
		Step: func(state, input, _ any) (bool, any) {
			value, op := state.(history.Value), input.(*history.Op)

			switch {
			case op.In.F == history.Read:
				return op.Out.Value == value, state
			case op.In.F == history.Write:
				return true, op.In.Value
			case op.In.F == history.Delete:
				return true, history.Absent
			case op.Outcome == history.OK && !op.Out.Swapped:
				// A refused compare-and-set reports the value that it found.
				return op.Out.Value == value && op.In.Expect != value, state
			case op.In.Expect == value:
				return true, op.In.Value
			default:
				// The comparison fails, which is legal only if the client got no answer.
				return op.Outcome == history.Unknown, state
			}
		},
	}
}

// Operations converts the operations of one key for [Register]. Their times are their positions in
// the history. An operation of unknown outcome never returns, so it may take effect at any later time, or after all
// others, which is as good as never.
//
// Failed operations and reads without an answer say nothing about the register, and are left out. So is an update of
// unknown outcome whose value nobody saw, because each would double the orders that Porcupine must try. That rule
// keeps the verdict. A history that is legal without the update is legal with the update last. And in a legal order
// that has the update, no answer depends on its value, so the order stays legal without it.
func Operations(ops []history.Op) []porcupine.Operation {
	seen := map[history.Value]bool{}
	for _, op := range ops {
		if op.Outcome == history.OK && op.WasReadOnly() {
			seen[op.Out.Value] = true
		} else if op.In.F == history.CAS && op.Outcome != history.Failed {
			seen[op.In.Expect] = true // it has swapped, or may have
		}
	}

	var list []porcupine.Operation
	for i, op := range ops {
		mayMatter := op.Outcome == history.Unknown && op.In.F != history.Read && seen[op.In.Value]
		if op.Outcome == history.OK || mayMatter {
			list = append(list, porcupine.Operation{Input: &ops[i], Call: int64(op.Invoke), Return: int64(op.Complete)})
		}
	}
	return list
}
