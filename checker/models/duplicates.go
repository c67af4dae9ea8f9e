package models

import (
	"cmp"
	"math"
	"slices"

	"senkei/checker/model"
	"senkei/history"
)

// This file handles queues and stacks in which the same value is inserted more than once. The result of a
// removal then does not say which insertion it belongs to, so the code guesses a matching of removals with
// insertions.
//
// A guess that works proves the history legal. A guess that fails proves nothing. A violation is therefore
// reported only if it shows in the operations on a single value, where the matching does not matter.

// decideDuplicates decides the history of a queue or stack into which some value was inserted more than once.
// The function `decide` can handle only distinct elements, so decideDuplicates uses `guesses` to work out
// which copy each removal took. If it finds neither a violation nor a guess that works, the history is
// undecided, and the second result is false.
func decideDuplicates(
	ops []history.Op, guesses []guess, decide func([]history.Op) (model.Decision, bool),
) (model.Decision, bool) {
	// First check the operations on each value separately. Copies of one value are interchangeable, so it
	// does not matter here which copy a removal took. A violation on one value is a violation of the history.
	if violation, ok := refuteSingleValue(ops); violation != nil || !ok {
		return decisionOrZero(violation), ok
	}
	// Then guess which copy each removal took, and give the copies distinct names. If the renamed history is
	// legal, so is the original. Do not try this if a drain has been split into single dequeues, because
	// those dequeues must keep their order.
	applies := !slices.ContainsFunc(ops, isGradualDequeue) && renameByFirstLegalGuess(ops, guesses, decide) != nil
	return model.Decision{Legal: true}, applies
}

// A guess is a function that matches each removal with an insertion. It returns nil if it finds no matching.
type guess func(ops []history.Op) []pair

// renameByFirstLegalGuess turns a history with duplicate elements into a legal history with distinct
// elements. Each of `guesses` proposes which insertion each removal belongs to, and the elements are renamed
// to match. The result is the first renamed history that `decide` finds legal, or nil if there is none.
func renameByFirstLegalGuess(
	ops []history.Op, guesses []guess, decide func([]history.Op) (model.Decision, bool),
) []history.Op {
	for _, guess := range guesses {
		if pairs := guess(ops); pairs != nil {
			named := renameDistinct(ops, pairs)
			if d, applies := decide(named); applies && d.Legal {
				return named
			}
		}
	}
	return nil
}

// renameDistinct returns a copy of ops in which every inserted element is renamed to its own integer. Each
// entry of `pairs` matches an insertion with a removal, and the removal takes the insertion's new name.
//
// The renaming keeps smaller elements smaller. For example, the elements 7, 7 and 9 might become 1, 2 and 11.
// Of the two 7s, the one that comes first in `pairs` gets the lower number. A 7 that is never removed gets
// the higher one.
func renameDistinct(ops []history.Op, pairs []pair) []history.Op {
	named, matched, last := slices.Clone(ops), make([]bool, len(ops)), map[history.Value]int64{}
	all, _ := groupByValue(ops)
	for rank, t := range all {
		last[t.element] = int64(rank) * int64(len(ops)+1)
	}
	name := func(v history.Value) history.Value { last[v]++; return history.Int(last[v]) }
	for _, p := range pairs {
		v := name(ops[p.put].In.Value)
		named[p.put].In.Value, named[p.take].Out.Value, matched[p.put] = v, v, true
	}
	for i, op := range ops {
		if isInsertion(op) && op.Outcome != history.Failed && !matched[i] {
			named[i].In.Value = name(op.In.Value)
		}
	}
	return named
}

// valueGroup holds the operations that inserted or removed one particular value.
type valueGroup struct {
	element history.Value
	ops     []int // positions in the history
}

// groupByValue groups ops by the value that they insert or remove. The groups are in ascending order, with
// integers compared numerically.
//
// Two kinds of operation concern every value: removals that found nothing, and removals of unknown outcome.
// Their positions are returned separately, in `others`.
func groupByValue(ops []history.Op) (all []valueGroup, others []int) {
	at := map[history.Value]int{}
	for i, op := range ops {
		v := op.In.Value
		if !isInsertion(op) {
			v = op.Out.Value
		}
		switch {
		case op.Outcome == history.Failed:
			continue
		case v == history.Absent, !isInsertion(op) && !isAcked(op):
			others = append(others, i)
			continue
		}
		n, met := at[v]
		if !met {
			n = len(all)
			at[v] = n
			all = append(all, valueGroup{element: v})
		}
		all[n].ops = append(all[n].ops, i)
	}
	slices.SortFunc(all, func(a, b valueGroup) int {
		x, _ := parseInt(a.element, math.MaxInt64)
		y, _ := parseInt(b.element, math.MaxInt64)
		return cmp.Or(cmp.Compare(x, y), cmp.Compare(a.element, b.element))
	})
	return all, others
}

// queueGuesses lists two ways to guess which copy of a value a dequeue took. Unordered queues and priority
// queues need such a guess, because they may return equal elements in any order. If 7 was enqueued twice, one
// guess is that the newer 7 left first, and the other is that the older 7 did. Only the second guess
// considers that an indeterminate dequeue may have removed a 7.
var queueGuesses = []guess{matchLIFO, matchFIFO}

// matchLIFO matches each removal with the most recent unmatched insertion of the same value. It returns nil
// if some removal has no match.
//
// This is a good guess because it keeps each element's stay in the collection as short as possible. An
// element can be in the way of other operations only during that stay, from the end of its insertion to the
// start of its removal.
func matchLIFO(ops []history.Op) []pair {
	pairs := []pair{}
	all, _ := groupByValue(ops)
	for _, t := range all {
		found := matchTopmost(model.Chosen(ops, t.ops), endedAt, beganAt)
		if found == nil {
			return nil
		}
		for _, p := range found {
			pairs = append(pairs, pair{t.ops[p.put], t.ops[p.take]})
		}
	}
	return pairs
}

// matchFIFO matches each removal with an insertion of the same value, assuming that the copies of a value
// leave oldest first. It returns nil if the operations on some value are not linearizable, or if the search
// runs out of budget.
func matchFIFO(ops []history.Op) []pair {
	pairs := []pair{}
	all, others := groupByValue(ops)
	for _, t := range all {
		some, p, legal, _ := t.checkAlone(ops, others)
		if !legal {
			return nil
		}
		for _, trace := range p.trail {
			if trace.put != noIndex && isAcked(p.ops[trace.take]) {
				pairs = append(pairs, pair{some[trace.put], some[trace.take]})
			}
		}
	}
	return pairs
}

// checkAlone checks whether the operations on t's value are linearizable on their own. `others` lists the
// positions of extra operations to include, such as removals that found nothing.
//
// It uses the search for FIFO queues (see pairing). That works for any collection here, because the order of
// equal elements cannot matter.
//
// It returns the positions that it checked, the finished search and the verdict. `applies` is false if the
// search gave up.
func (t valueGroup) checkAlone(ops []history.Op, others []int) (positions []int, p *pairing, legal, applies bool) {
	positions = slices.Concat(t.ops, others)
	slices.Sort(positions)
	p = newPairing(model.Chosen(ops, positions))
	legal, applies = p.search()
	return positions, p, legal, applies
}

// The budget of refuteSingleValue, counted in operations examined, is duplicateStepsFixed plus duplicateStepsPerOp for
// each operation in the history.
const (
	duplicateStepsPerOp = 1 << 6
	duplicateStepsFixed = 1 << 20
)

// refuteSingleValue looks for a violation that involves just one value in a queue or stack. There are two
// kinds:
//
//   - The value was removed more often than it had been inserted.
//   - A removal found nothing, although the value was present the whole time.
//
// ok is false if the check would take too long, and was abandoned.
func refuteSingleValue(ops []history.Op) (violation *model.Decision, ok bool) {
	all, others := groupByValue(ops)
	if len(all)*len(others) > duplicateStepsFixed+duplicateStepsPerOp*len(ops) {
		return nil, false
	}
	for _, t := range all {
		proof, ok := t.refute(ops, others)
		if !ok {
			return nil, false
		}
		if proof != nil {
			return new(violationf(proof,
				"the results about %s contradict each other, whatever happened to other elements", t.element)), true
		}
	}
	return nil, true
}

// refute checks the operations on one value, and returns a proof if they are not linearizable, or nil if they
// are. ok is false if the search ran out of budget.
//
// `others` lists the removals that concern every value: those that found the collection empty, and those of
// unknown outcome. They are checked along with the value's own operations.
func (t valueGroup) refute(ops []history.Op, others []int) (proof []int, ok bool) {
	all, _, legal, ok := t.checkAlone(ops, others)
	if legal || !ok {
		return nil, ok
	}
	// To keep the proof small, leave out the removals that found the collection empty, unless the violation
	// depends on them.
	indeterminate := slices.DeleteFunc(slices.Clone(others), func(i int) bool { return isAcked(ops[i]) })
	if fewer, _, legal, ok := t.checkAlone(ops, indeterminate); ok && !legal {
		return fewer, true
	}
	return all, true
}
