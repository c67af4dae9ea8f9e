package linearizable

import (
	"context"
	"slices"

	"senkei/checker/linearizable/engine"
	"senkei/checker/linearizable/internal/minimize"
	"senkei/checker/linearizable/internal/search"
	"senkei/checker/linearizable/internal/sums"
	"senkei/checker/model"
	"senkei/history"
)

// This file holds the specialized check for counters and banks. It treats such an object as a single number,
// called its sum (see model.Sums). For a counter that is simply the value, and for a bank it is a checksum of
// the balances. Every operation then either adds to the sum or reads it, and package linearizable/sums looks
// for an order in which each read returns the total of the additions before it.
//
// Checksums can collide, so an order that works for the sums is replayed on the real model before it is
// accepted.

// These constants limit the searches that check a counter or a bank. No search is the fastest on every
// history, so decideBySums tries several, and moves on to the next when one runs out of steps. The limits are
// listed in the order in which the searches run.
const (
	// quickRisingStepsPerOp is the step limit, per operation, for the first run of Sums.DecideRising, a search
	// for counters that never decrease. That search is slow if every increment has a different size. The low
	// limit makes it give up early on such a history, and leave it to Sums.Arrange, which is faster there.
	quickRisingStepsPerOp = 1 << 11
	// arrangeStepsPerOp is the step limit for Sums.Arrange, a quick search that can find a legal order but
	// cannot prove a violation.
	arrangeStepsPerOp = 1 << 8
	// risingStepsPerOp is the step limit for retrying Sums.DecideRising, the search for counters that never
	// decrease, after the quick searches have failed.
	risingStepsPerOp = 1 << 15
	// generalStepsPerOp is the step limit, per operation, for trying the general search, which works for any
	// model. It gets a short try before the exhaustive Sums.Decide, because it is the faster of the two when
	// many sets of increments have the same total.
	generalStepsPerOp = 1 << 9
	// exhaustiveStepsPerOp is the step limit for Sums.Decide, the exhaustive search that runs when all
	// quicker ones have failed.
	exhaustiveStepsPerOp = 1 << 12
	// longSearchBaseSteps lets the expensive searches run for a while even on a short history. Their step
	// limit is this number plus an allowance per operation (risingStepsPerOp or exhaustiveStepsPerOp).
	longSearchBaseSteps = 1 << 22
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
			locate := func() finding {
				return findingFromSums(known, terms, counter.RefuteRising(longSearchBaseSteps+steps))
			}
			return directResult{Answer: engine.Illegal, locate: locate}, true
		default:
			return directResult{}, false
		}
	}
	if r, decided := decideRising(quickRisingStepsPerOp * len(ops)); decided {
		return r
	}
	if order := sums.New(ctx, known, terms, memory).Arrange(arrangeStepsPerOp * len(ops)); order != nil {
		return legal(order)
	}
	if r, decided := decideRising(longSearchBaseSteps + risingStepsPerOp*len(ops)); decided {
		return r
	}
	if p.search(ctx, ops, generalStepsPerOp*len(ops)).Answer == engine.Legal {
		return directResult{} // the caller's search will find the order again
	}
	steps := longSearchBaseSteps + exhaustiveStepsPerOp*len(ops)
	answer, order, proof := sums.New(ctx, known, terms, memory).Decide(steps)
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
	// The evidence begins in the middle of the history, with a read of, say, 7. It omits the earlier increments
	// that brought the sum to 7. If the model does not know its initial state, it accepts a first read of any
	// value, so the evidence is complete as it is. Such a model leaves terms.Step nil.
	if terms.Step == nil {
		return f
	}
	// This model knows its initial state, such as 0 for a counter. If the evidence began with a read of 7 and
	// omitted the earlier add(3) and add(4), that read would look like the violation. So stand in for all
	// omitted additions with one synthetic operation, here add(7).
	var before []history.Op
	for i, op := range ops {
		if !terms.Terms[i].Reads && op.Outcome == history.OK && op.Complete < ops[proof.First].Invoke {
			before = append(before, op)
		}
	}
	if len(before) > 0 {
		f.steps = model.Steps(terms.Step(before))
	}
	if ended := withoutSetupSteps(slices.Clone(before)); len(ended) > 0 {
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
