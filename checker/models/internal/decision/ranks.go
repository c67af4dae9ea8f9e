package decision

import (
	"cmp"
	"math"
	"slices"

	"senkei/history"
)

// This file holds the last step that several deciders share. A decider infers from the results where each operation
// must come in any linearization, and expresses that place as a number, the rank. For example, the appends to a log are
// ranked by offset. The history is then linearizable unless the ranks contradict real time. Such a contradiction is
// called an inversion.

// RankedOp is an operation together with its rank, a number that says where the operation must come in any
// linearization. Lower ranks come first, and operations of equal rank may come in any order.
//
// The results do not always determine an exact rank, so a RankedOp holds a range, and may take any rank in it.
type RankedOp struct {
	Position         int // in the history
	Invoke, Complete int // the times between which it takes effect
	MinRank, MaxRank int // inclusive bounds on the rank
}

// AnyRank is the value of RankedOp.MaxRank for an operation that may come arbitrarily late in the linearization.
const AnyRank = history.Never

// FindInversion looks for two operations whose ranks contradict real time: early ended before late began,
// yet early must have the higher rank. The operations must be sorted by invocation. FindInversion takes O(n
// log n) time.
//
// If there is no such pair, the ranks can be satisfied, and Linearize returns a valid order.
func FindInversion(ranked []RankedOp) (early, late RankedOp, found bool) {
	return FindInversionWithEnds(ranked, SortCompletions(ranked))
}

// FindInversionWithEnds is like FindInversion, but takes the result of SortCompletions as an argument.
func FindInversionWithEnds(ranked []RankedOp, ends []Completion) (early, late RankedOp, found bool) {
	ended := 0
	for _, late := range ranked {
		for ; ended < len(ends) && ends[ended].Complete < late.Invoke; ended++ {
			if r := ranked[ends[ended].Index]; ended == 0 || r.MinRank > early.MinRank {
				early = r
			}
		}
		if ended > 0 && early.MinRank > late.MaxRank {
			return early, late, true
		}
	}
	return early, late, false
}

// CheapestInversion chooses the operation to blame, together with late, for a violation. The candidates are the
// operations that ended before late began, although their results require them to take effect after it.
//
// Any candidate would prove the violation, but some need a much larger proof than others. The function cost
// estimates that size, and the candidate with the lowest estimate is returned.
func CheapestInversion(ranked []RankedOp, late RankedOp, cost func(RankedOp) int) (early RankedOp) {
	least := math.MaxInt
	for _, r := range ranked {
		if r.Complete < late.Invoke && r.MinRank > late.MaxRank && cost(r) < least {
			early, least = r, cost(r)
		}
	}
	return early
}

// Linearize returns a linearization, as positions in the history. It puts operations with lower ranks
// first, and keeps each operation after all those that ended before it began. The caller must have checked
// with FindInversion that such an order exists.
//
// ranked must be sorted by invocation. Linearize takes O(n log n) time.
func Linearize(ranked []RankedOp) []int {
	type place struct{ rank, index int }
	ends := SortCompletions(ranked)
	places := make([]place, len(ranked))
	ended := 0
	highestEnded := 0 // the highest MinRank among the operations that have ended so far
	for i, op := range ranked {
		for ; ended < len(ends) && ends[ended].Complete < op.Invoke; ended++ {
			highestEnded = max(highestEnded, ranked[ends[ended].Index].MinRank)
		}
		// Choose op's sort key. To respect real time, op must not sort before any operation that ended before op
		// began, so the key must be at least highestEnded. That is still within op's allowed range, or
		// FindInversion would have reported a violation.
		places[i] = place{max(highestEnded, op.MinRank), i}
	}
	slices.SortFunc(places, func(a, b place) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.index, b.index))
	})
	order := make([]int, len(ranked))
	for i, p := range places {
		order[i] = ranked[p.index].Position
	}
	return order
}

// A Completion records when one RankedOp ended.
type Completion struct {
	Complete int
	Index    int32 // the operation's index in the []RankedOp
}

// SortCompletions returns the completions in time order, omitting operations that never completed.
func SortCompletions(ranked []RankedOp) []Completion {
	ends := make([]Completion, 0, len(ranked))
	for i, r := range ranked {
		if r.Complete != history.Never {
			ends = append(ends, Completion{r.Complete, int32(i)})
		}
	}
	slices.SortFunc(ends, func(a, b Completion) int { return cmp.Compare(a.Complete, b.Complete) })
	return ends
}
