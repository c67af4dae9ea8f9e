package queue

import (
	"cmp"
	"slices"

	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// This file guesses which push each pop undid, for histories in which the same value is pushed more than
// once. decideDuplicates verifies each guess before it trusts it, so a wrong guess cannot cause a wrong
// verdict.

// stackGuesses returns four ways to guess which push each pop undid, for values that were pushed more than
// once. Each guess simulates the stack, and lets a pop take the topmost copy of its value.
//
// The guesses differ in when operations take effect. Pushes take effect either at their invocations or at
// their completions. The same choice is made separately for pops.
func stackGuesses() []guess {
	var all []guess
	for _, push := range []func(history.Op) int{completeTime, invokeTime} {
		for _, pop := range []func(history.Op) int{completeTime, invokeTime} {
			all = append(all, func(ops []history.Op) []pair { return matchTopmost(ops, push, pop) })
		}
	}
	return all
}

func invokeTime(op history.Op) int   { return op.Invoke }
func completeTime(op history.Op) int { return op.Complete }

// guessMax limits the work of matching one pop with a push. matchTopmost examines at most this many stack
// entries, and pendingPush at most this many operations.
const guessMax = 1 << 10

// stackEntry is an element on a simulated stack. ops[push] is the operation that pushed it.
//
// "until" is the time by which the element must be gone, or history.Never. If 2 lies on top of 1, and 1 is
// popped by time 10, then 2 must be gone by 10 too.
type stackEntry struct{ push, until int }

// matchTopmost guesses which push each pop undid, by simulating a stack. Each pop is matched with the topmost
// copy of the value that it returned. matchTopmost returns nil if some pop has no match.
//
// pushTime and popTime give the time at which the simulation applies each operation.
func matchTopmost(ops []history.Op, pushTime, popTime func(history.Op) int) []pair {
	at := func(i int) int {
		if inspect.IsInsertion(ops[i]) {
			return pushTime(ops[i])
		}
		return popTime(ops[i])
	}
	var inTurn []int
	for i, op := range ops {
		if inspect.IsAcked(op) && (inspect.IsInsertion(op) || op.Out.Value != history.Absent) {
			inTurn = append(inTurn, i)
		}
	}
	slices.SortFunc(inTurn, func(a, b int) int { return cmp.Compare(at(a), at(b)) })
	pairs := []pair{}
	var pile []stackEntry
	claimed := make([]bool, len(ops)) // pushes matched to a pop before the simulation reached them
	for _, i := range inTurn {
		if inspect.IsInsertion(ops[i]) {
			if !claimed[i] {
				pile = append(pile, stackEntry{i, history.Never})
			}
			continue
		}
		height := len(pile) - 1
		lowest := max(0, len(pile)-guessMax)
		for ; height >= lowest; height-- {
			if e := pile[height]; ops[e.push].In.Value == ops[i].Out.Value && e.until >= ops[i].Invoke {
				break
			}
		}
		if height < lowest {
			// We found no usable copy of the popped value in pile, our replay of the stack. The replay only guesses
			// when each operation took effect, so the push of that value may be one that it has not reached yet.
			// Look ahead for such a push, and match the pop with it.
			pending := pendingPush(ops, claimed, i, at)
			if pending == noIndex {
				return nil
			}
			claimed[pending] = true
			pairs = append(pairs, pair{pending, i})
			continue
		}
		taken := pile[height].push
		pile = slices.Delete(pile, height, height+1)
		for k := height; k < len(pile); k++ {
			if ops[pile[k].push].Invoke > ops[taken].Complete {
				pile[k].until = min(pile[k].until, ops[i].Complete)
			}
		}
		pairs = append(pairs, pair{taken, i})
	}
	return pairs
}

// pendingPush finds a push for ops[pop] when matchTopmost, which replays the history on a simulated stack, has no
// matching element on that stack. It looks for a push of the same value that the replay has not applied, but that
// began before the pop ended. It returns the position of the one that ends first, or noIndex.
//
// at(i) is the time at which the replay applies ops[i]. claimed[i] is true if ops[i] has already been matched with
// another pop.
func pendingPush(ops []history.Op, claimed []bool, pop int, at func(int) int) int {
	found, until := noIndex, firstInvokedAfter(ops, ops[pop].Complete)
	for i := max(0, until-guessMax); i < until; i++ {
		if !inspect.IsInsertion(ops[i]) || claimed[i] || ops[i].In.Value != ops[pop].Out.Value {
			continue
		}
		comesLater := inspect.IsAcked(ops[i]) && at(i) > at(pop)
		pending := ops[i].Outcome == history.Unknown || comesLater
		endsFirst := found == noIndex || ops[i].Complete < ops[found].Complete
		if pending && endsFirst {
			found = i
		}
	}
	return found
}
