package relax

import (
	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/projection"
	"senkei/checker/linearizable/internal/search"
	"senkei/checker/model"
	"senkei/history"
)

// This file looks for a violation in a window: a short stretch of a register's history between two positions,
// both inclusive. That is much cheaper than searching the whole history for a legal order.
//
// A violation in the window must be a violation of the whole history too. So the search allows for everything
// that can have happened outside the window:
//
//   - The register holds some value when the window starts. The search starts from every possible value.
//   - An operation that began before the window may already have taken effect. The search need not apply it.
//   - An operation that completes after the window may take effect later. The search need not apply it
//     either.
//
// If the whole history has a legal order, the search therefore accepts the piece of that order that falls
// within the window.

// ValueWindow returns a search for a legal order of one stretch of a register's history. It takes the same
// arguments as [CellWindow], but the search is faster and less precise, because it tracks only whether the
// register holds the given value.
func ValueWindow[S comparable](m model.Cell[S], ops []history.Op, value S, from, to int) *search.Frontier {
	list := projection.Of(m, overlapping(ops, from, to), value)
	for i := range list {
		if list[i].Invoke < from {
			list[i].Outcome = history.Unknown // see CellWindow
		}
	}
	return newWindow(projection.Model{}, list, []bool{false, true}, from, to)
}

// CellWindow sets up a search for a violation in a short stretch (a window) of a register's history. The window
// runs from position "from" to position "to", inclusive. If the search answers Illegal, the whole history is
// illegal.
//
// ops must be sorted by Invoke. Each operation must amount to a read, a write or a compare-and-set, which
// model.Supports(m, ops) checks.
func CellWindow[S comparable](m model.Cell[S], ops []history.Op, from, to int) *search.Frontier {
	var list []history.Op
	for _, op := range overlapping(ops, from, to) {
		if op.Invoke < from {
			switch m.Access(&op).Kind {
			case model.Stores:
			case model.Swaps:
				// This compare-and-set began before the stretch that we are searching. It may already have
				// taken effect, so the search need not apply it.
				//
				// An identical compare-and-set that begins inside the stretch does have to be applied. But of
				// two identical operations, the search tries only one. Erase this one's outcome, so that the
				// two no longer look identical.
				op.Outcome, op.Out = history.Unknown, history.Output{}
			default:
				continue // it may have taken effect before the window
			}
		}
		list = append(list, op)
	}
	return newWindow(m, list, startStates(m, ops, list, from), from, to)
}

func newWindow[S comparable](m model.Model[S], list []history.Op, first []S, from, to int) *search.Frontier {
	states := engine.Number(m)
	numbers := make([]int32, len(first))
	for i, s := range first {
		numbers[i] = states.Of(s)
	}
	return search.NewWindow(engine.ObjectOf(m), states, list, numbers, from, to)
}

// startStates returns the values that the register may hold at position, where a window starts: the initial
// value, and any value that an earlier operation may have stored.
//
// To keep the list short, it omits values that the operations in window cannot tell apart. If no read returns
// 7 or 8, and no compare-and-set expects either, then starting from 7 is the same as starting from 8, and only
// one of them is listed.
func startStates[S comparable](m model.Cell[S], ops, window []history.Op, position int) []S {
	found := map[S]bool{} // the values that the window expects; true once added to states
	for i := range window {
		if access := m.Access(&window[i]); access.Kind == model.Finds || access.Kind == model.Swaps {
			found[access.Found] = false
		}
	}
	var states []S
	wanted := len(found) + 1
	other := false
	add := func(v S) {
		if listed, ok := found[v]; ok && !listed {
			found[v] = true
		} else if !ok && !other {
			other = true
		} else {
			return
		}
		states = append(states, v)
	}
	add(m.Init())
	for i := 0; i < len(ops) && ops[i].Invoke < position && len(states) < wanted; i++ {
		if access := m.Access(&ops[i]); access.Kind == model.Stores || access.Kind == model.Swaps {
			add(access.Stored)
		}
	}
	return states
}

// overlapping returns the operations that are open at some point in a window.
func overlapping(ops []history.Op, from, to int) []history.Op {
	var part []history.Op
	for i := range ops {
		if ops[i].Invoke > to {
			break
		}
		if ops[i].Complete >= from {
			part = append(part, ops[i])
		}
	}
	return part
}
