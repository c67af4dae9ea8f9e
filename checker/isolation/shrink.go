package isolation

import (
	"context"
	"slices"

	"senkei/checker"
)

// This file finds the core of a violation: a small set of transactions that violates the isolation level by
// itself. A failed check names some suspect transactions, but these may be too few or too many. So growSuspects
// first adds transactions until the set violates the level, and shrinkToCore then removes those that are not
// needed. Each candidate set is checked as a history of its own (see Part).

const (
	smallCoreSize = 8       // a core of this size is easy to read
	shrinkBudget  = 400_000 // how many transactions shrinkToCore may examine, over all tries
)

// isViolatedBy reports whether the transactions in txns violate l by themselves, without the rest of the history. txns
// must be sorted.
func (r *record) isViolatedBy(ctx context.Context, l Level, txns []int32, p searchMode) bool {
	return Examine(Part(r.h, txns)).checkLevel(ctx, l, p).Status == checker.Invalid
}

// growSuspects returns a superset of txns that violates the isolation level l by itself, without the rest of
// the history. It works in rounds, and each round adds the transactions whose writes the current set has read.
// If a few rounds are not enough, it gives up and returns all transactions that took effect.
func (r *record) growSuspects(ctx context.Context, l Level, txns []int32) []int32 {
	const rounds = 6
	txns = sortUnique(slices.Clone(txns))
	for round := 0; round < rounds && ctx.Err() == nil; round++ {
		if r.isViolatedBy(ctx, l, txns, boundedSearch) {
			return txns
		}
		txns = withSources(r.h, txns...)
	}
	var all []int32
	for i, counts := range r.tookEffect {
		if counts {
			all = append(all, int32(i))
		}
	}
	return all
}

// sortUnique sorts transactions in place and removes repeated ones.
func sortUnique(txns []int32) []int32 {
	slices.Sort(txns)
	return slices.Compact(txns)
}

// shrinkToCore removes transactions from a set that violates l, for as long as the remaining set still violates l. It
// tries to drop halves, then quarters and so on (Zeller and Hildebrandt, "Simplifying and isolating failure-inducing
// input", 2002). If ctx is done or shrinkBudget is spent, it returns the smallest set found so far.
func (r *record) shrinkToCore(ctx context.Context, l Level, txns []int32) []int32 {
	effort := shrinkBudget
	refuted := func(txns []int32) bool {
		effort -= len(txns)
		return effort > 0 && r.isViolatedBy(ctx, l, txns, boundedSearch)
	}
	for size := (len(txns) + 1) / 2; size > 0; {
		smaller := false
		for at := 0; at < len(txns) && ctx.Err() == nil; {
			rest := slices.Concat(txns[:at], txns[min(at+size, len(txns)):])
			if refuted(rest) {
				txns, smaller = rest, true
			} else {
				at += size
			}
		}
		if size == 1 && !smaller {
			break
		}
		size = max(1, min(size, len(txns))/2)
		if ctx.Err() != nil {
			break
		}
	}
	return txns
}
