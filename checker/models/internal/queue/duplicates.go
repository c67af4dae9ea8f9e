package queue

import (
	"cmp"
	"math"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/decision"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// This file handles queues and stacks in which the same value is inserted more than once. If 7 was inserted
// twice, a removal that returns 7 does not say which of the two copies it took. The code deals with that in two
// ways.
//
// To prove a history legal, it guesses which copy each removal took, and checks the history under that
// assumption. If that check fails, nothing is proved, because the guess may have been wrong.
//
// To prove a history illegal, it looks at one value at a time, which needs no guess. For example, if 7 was
// inserted twice and removed three times, it does not matter which removal took which copy.

// decideDuplicates decides the history of a queue or stack into which some value was inserted more than once.
// The second result is false if it cannot reach a verdict.
//
// decide is a checker for histories whose elements are all distinct. guesses holds heuristics that match
// each removal with an insertion, so that equal elements can be told apart and decide can be used.
func decideDuplicates(
	ops []history.Op, guesses []guess, decide func([]history.Op) (model.Decision, bool),
) (model.Decision, bool) {
	// First check the operations on each value separately. Copies of one value are interchangeable, so it
	// does not matter here which copy a removal took. A violation on one value is a violation of the history.
	if violation, ok := refuteSingleValue(ops); violation != nil || !ok {
		return decision.OrZero(violation), ok
	}
	// Next, try to prove the history legal. Guess which insertion each removal belongs to, and rename equal
	// elements so that they become distinct. If the renamed history is legal, so is the original.
	//
	// Skip this step if an operation that empties the queue has been split into single dequeues, because those
	// dequeues must also keep their order.
	applies := !slices.ContainsFunc(ops, isGradualDequeue) && renameByFirstLegalGuess(ops, guesses, decide) != nil
	return model.Decision{Legal: true}, applies
}

// A guess is a function that matches each removal with an insertion. It returns nil if it finds no matching.
type guess func(ops []history.Op) []pair

// renameByFirstLegalGuess tries to rename the elements in ops so that they are all distinct, and the history is
// legal. Say that 7 was enqueued twice and dequeued once. The enqueues become 7a and 7b, so to speak, and a
// guess chooses which of the two the dequeue returned.
//
// It tries each guess in turn, and returns the first renamed history that decide finds legal, or nil if there
// is none.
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
// entry of pairs matches an insertion with a removal, and the removal takes the insertion's new name.
//
// The renaming keeps smaller elements smaller, because a priority queue depends on their order.
func renameDistinct(ops []history.Op, pairs []pair) []history.Op {
	named, matched, last := slices.Clone(ops), make([]bool, len(ops)), map[history.Value]int64{}
	all, _ := groupByValue(ops)
	// Reserve a range of integers for each value, with lower ranges for smaller values.
	for rank, t := range all {
		last[t.element] = int64(rank) * int64(len(ops)+1)
	}
	name := func(v history.Value) history.Value { last[v]++; return history.Int(last[v]) }
	// Give each copy of a value the next unused integer from that value's range. For example, if the range for 7
	// starts at 101, three copies of 7 become 101, 102 and 103. Rename the copies that were removed first, so that
	// they get lower numbers than the copies that stay.
	for _, p := range pairs {
		v := name(ops[p.put].In.Value)
		named[p.put].In.Value, named[p.take].Out.Value, matched[p.put] = v, v, true
	}
	for i, op := range ops {
		if inspect.IsInsertion(op) && op.Outcome != history.Failed && !matched[i] {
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
// Their positions are returned separately, in "others".
func groupByValue(ops []history.Op) (all []valueGroup, others []int) {
	at := map[history.Value]int{}
	for i, op := range ops {
		v := op.In.Value
		if !inspect.IsInsertion(op) {
			v = op.Out.Value
		}
		switch {
		case op.Outcome == history.Failed:
			continue
		case v == history.Absent, !inspect.IsInsertion(op) && !inspect.IsAcked(op):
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
		x, _ := inspect.ParseInt(a.element, math.MaxInt64)
		y, _ := inspect.ParseInt(b.element, math.MaxInt64)
		return cmp.Or(cmp.Compare(x, y), cmp.Compare(a.element, b.element))
	})
	return all, others
}

// queueGuesses lists ways to guess which copy of a value a dequeue took, for example if 7 was enqueued twice.
// Unordered queues and priority queues need such a guess, because they may return equal elements in any order.
var queueGuesses = []guess{
	matchLIFO, // the newest copy left first; a quick simulation that ignores dequeues of unknown outcome
	matchFIFO, // the oldest copy left first; a search, in which those dequeues may take copies too
}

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
		found := matchTopmost(model.Chosen(ops, t.ops), completeTime, invokeTime)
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
		some, p, legal, _ := t.checkIsolated(ops, others)
		if !legal {
			return nil
		}
		for _, trace := range p.trail {
			if trace.put != noIndex && inspect.IsAcked(p.ops[trace.take]) {
				pairs = append(pairs, pair{some[trace.put], some[trace.take]})
			}
		}
	}
	return pairs
}

// checkIsolated checks whether the operations on g's value are linearizable when the rest of the history is
// ignored. "others" lists the positions of extra operations to include, such as removals that found nothing.
// legal is the verdict, and is meaningful only if the search finished within its budget.
//
// For callers that need the order that was found, it also returns the search itself, p. The search works on an
// excerpt of the history, in which p.ops[i] is ops[positions[i]].
func (g valueGroup) checkIsolated(
	ops []history.Op, others []int,
) (positions []int, p *pairing, legal, finished bool) {
	positions = slices.Concat(g.ops, others)
	slices.Sort(positions)
	// With only one value, all elements are equal, so a stack or any kind of queue behaves exactly like a FIFO
	// queue. The search for FIFO queues therefore works for all of them.
	p = newPairing(model.Chosen(ops, positions))
	legal, finished = p.search()
	return positions, p, legal, finished
}

// These constants limit the work that refuteSingleValue may do. One step is one look at an operation.
const (
	duplicateStepsFixed = 1 << 20 // the steps allowed for any history
	duplicateStepsPerOp = 1 << 6  // the extra steps allowed for each operation in the history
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
			return new(decision.Violationf(proof,
				"the results about %s contradict each other, whatever happened to other elements", t.element)), true
		}
	}
	return nil, true
}

// refute checks the operations on one value, and returns a proof if they are not linearizable, or nil if they
// are. ok is false if the search ran out of budget.
//
// "others" lists the removals that concern every value: those that found the collection empty, and those of
// unknown outcome. They are checked along with the value's own operations.
func (g valueGroup) refute(ops []history.Op, others []int) (proof []int, ok bool) {
	all, _, legal, ok := g.checkIsolated(ops, others)
	if legal || !ok {
		return nil, ok
	}
	// The operations are not linearizable. The removals that found the collection empty may have nothing to do with
	// that, so check again without them, in the hope of a smaller counterexample. The removals of unknown outcome
	// have to stay, because they may have taken a copy of the value.
	indeterminate := slices.DeleteFunc(slices.Clone(others), func(i int) bool { return inspect.IsAcked(ops[i]) })
	if fewer, _, legal, ok := g.checkIsolated(ops, indeterminate); ok && !legal {
		return fewer, true
	}
	return all, true
}
