package linearizable

import (
	"context"
	"slices"

	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/minimize"
	"senkei/checker/linearizable/search"
	"senkei/checker/linearizable/sums"
	"senkei/checker/model"
	"senkei/history"
)

// This file holds the specialized check for counters and banks. The model of such an object can represent
// each state by a single number, called its sum (see model.Sums). Every operation then either adds to that
// number or reads it. It remains to find an order in which each read returns the total of the additions
// before it, and linearizable/sums does that.
//
// Different states can have the same sum, so the model may still reject that order. The order is therefore
// replayed on the model before it is accepted.

// decideBySums tries five searches in turn, until one of them answers. These constants are their budgets, in
// the same order. Except for sumStepsFixed, they are in steps per operation of the history.
const (
	// quickRisingSteps is for a first attempt with Sums.DecideRising, the method for counters that never
	// decrease. It gives up early, because the next search is faster when all amounts differ.
	quickRisingSteps = 1 << 11
	// arrangeSteps is for Sums.Arrange, a quick search that can find a legal order but cannot prove a
	// violation.
	arrangeSteps = 1 << 8
	// risingSteps is for a second, longer attempt with Sums.DecideRising.
	risingSteps = 1 << 15
	// searchSteps is for the general search, which works for any model. It beats Sums.Decide when many sets
	// of additions have the same total.
	searchSteps = 1 << 9
	// sumSteps is for the last search, the exhaustive Sums.Decide.
	sumSteps = 1 << 12
	// sumStepsFixed is a flat number of extra steps for the two longest searches: the second
	// Sums.DecideRising, and Sums.Decide.
	sumStepsFixed = 1 << 22
)

// decideBySums decides the history of an object whose only updates are additions, such as a counter.
func (p portfolio) decideBySums(ctx context.Context, ops []history.Op) directResult {
	memory := p.limits.MemoryBytes - search.TimelineBytes(len(ops))
	if memory < 0 {
		return directResult{}
	}
	known, at := relevantWithIndices(ops)
	terms, ok := p.sums(known)
	if !ok {
		return directResult{}
	}
	legal := func(order []int) directResult {
		for i := range order {
			order[i] = at[order[i]]
		}
		if !p.Allows(ops, order) { // different states can have the same sum
			return directResult{}
		}
		return directResult{Answer: engine.Legal, order: func() []int { return order }}
	}
	decideRising := func(steps int) (r directResult, decided bool) {
		counter := sums.New(ctx, known, terms, memory)
		switch answer, order := counter.DecideRising(steps); answer {
		case engine.Legal:
			return legal(order), true
		case engine.Illegal:
			locate := func() finding { return findingFromSums(known, terms, counter.RefuteRising(sumStepsFixed+steps)) }
			return directResult{Answer: engine.Illegal, locate: locate}, true
		default:
			return directResult{}, false
		}
	}
	if r, decided := decideRising(quickRisingSteps * len(ops)); decided {
		return r
	}
	if order := sums.New(ctx, known, terms, memory).Arrange(arrangeSteps * len(ops)); order != nil {
		return legal(order)
	}
	if r, decided := decideRising(sumStepsFixed + risingSteps*len(ops)); decided {
		return r
	}
	if p.search(ctx, ops, searchSteps*len(ops)).Answer == engine.Legal {
		return directResult{} // the caller's search will find the order again
	}
	answer, order, proof := sums.New(ctx, known, terms, memory).Decide(sumStepsFixed + sumSteps*len(ops))
	switch answer {
	case engine.Legal:
		return legal(order)
	case engine.Illegal:
		return directResult{Answer: engine.Illegal, locate: func() (f finding) {
			if proof != nil {
				return findingFromSums(known, terms, proof)
			}
			f.bad, f.culprit = p.shortestBadPrefix(ctx, ops, minimize.Ends(ops), minimize.Always, minimize.Always)
			return f
		}}
	default:
		return directResult{}
	}
}

// findingFromSums converts the proof of a violation on a counter or bank to a finding, the checker's common
// description of a violation.
func findingFromSums(ops []history.Op, terms model.Sums, proof *sums.Proof) finding {
	f := finding{culprit: ops[proof.Culprit], steps: []history.Op{}}
	f.bad = minimize.Prefix(model.Chosen(ops, proof.Ops), f.culprit)
	if proof.First == sums.Nowhere {
		f.steps = nil
		return f
	}
	// The proof starts at a read in the middle of the history, and omits the additions that completed before
	// that read. If the initial state is unknown, the model accepts any starting sum, so they can stay
	// omitted. Otherwise terms.Step merges them into one synthetic operation: add(3) and add(4) become
	// add(7).
	if terms.Step == nil {
		return f
	}
	var before []history.Op
	for i, op := range ops {
		if !terms.Terms[i].Reads && op.Outcome == history.OK && op.Complete < ops[proof.First].Invoke {
			before = append(before, op)
		}
	}
	if len(before) > 0 {
		f.steps = model.Steps(terms.Step(before))
	}
	if ended := withoutSteps(slices.Clone(before)); len(ended) > 0 {
		f.summarized = model.Steps(terms.Step(ended))
	}
	f.bad = slices.Concat(f.steps, f.bad)
	return f
}

// relevantWithIndices returns model.Relevant(ops) and the index in ops of each of these operations.
func relevantWithIndices(ops []history.Op) (some []history.Op, at []int) {
	some = model.Relevant(ops)
	for i := range ops {
		if len(at) < len(some) && ops[i].ID == some[len(at)].ID {
			at = append(at, i)
		}
	}
	return some, at
}
