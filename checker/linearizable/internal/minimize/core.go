package minimize

import (
	"slices"

	"senkei/checker/linearizable/engine"
	"senkei/checker/model"
	"senkei/history"
)

// Minimizer shrinks a non-linearizable history while keeping it provably non-linearizable.
type Minimizer struct {
	// Decide checks ops, which are sorted by Invoke, in about stepsMax steps. A stepsMax of 0 means no limit. Decide
	// returns the answer and the number of steps that it took.
	Decide func(ops []history.Op, stepsMax int) (a engine.Answer, steps int)
	// Removable and Closure come from model.Hints, and Parts comes from model.Composite. Each is nil if the
	// model does not provide it.
	Removable func(ops []history.Op) []bool
	Closure   func(ops []history.Op) func(part []int, most int) []int
	Parts     func(op history.Op) []string
}

// Core returns a small subset of bad that still shows the violation. bad is a non-linearizable prefix of
// a history.
//
// Core drops groups of operations that the model marks as removable, and halves the group size after each
// pass (Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", 2002). It stops when no
// operation can be dropped, or when a budget runs out.
//
// The result is never linearizable. The operation with the ID culprit is never dropped.
func (m Minimizer) Core(bad []history.Op, culprit int) []history.Op {
	bad = model.Relevant(bad)
	if small := m.smallCore(bad, culprit); small != nil {
		return small
	}
	if m.Removable == nil {
		return bad
	}
	r := &reduction{Minimizer: m, culprit: culprit, steps: reductionBudget(bad)}
	for groupSize := len(bad); groupSize > 0 && !r.exhausted; {
		smaller := r.dropGroups(bad, groupSize)
		// We try to drop groupSize operations at a time, and halve that number in each round until we are down
		// to single operations.
		//
		// Even then we may not be done. Once a read has been dropped, the write of its value may no longer be
		// needed. So if the round of single operations dropped anything, start over with large groups.
		if len(smaller) < len(bad) && groupSize == 1 {
			groupSize = len(smaller)
		} else {
			groupSize /= 2
		}
		bad = smaller
	}
	return bad
}

// smallCore is a shortcut for the common case in which just two operations contradict each other. One of them
// is the operation that revealed the violation, whose ID is culprit. smallCore looks for the other, latest
// first.
//
// It returns the pair and the operations that they depend on, such as the write whose value a read returned.
// It returns nil if it finds no such pair.
func (m Minimizer) smallCore(bad []history.Op, culprit int) []history.Op {
	const most, tries = 12, 20_000
	if m.Closure == nil {
		return nil
	}
	last := slices.IndexFunc(bad, func(op history.Op) bool { return op.ID == culprit })
	if last < 0 {
		return nil
	}
	closure := m.Closure(bad)
	// expandAndCheck tests whether a subset of the illegal history is itself illegal. "part" holds the subset,
	// as indices into that history.
	//
	// A read of 5 would look wrong merely because the write of 5 was left out, so expandAndCheck first adds the
	// writes that the subset's reads may have seen. It returns the expanded subset, sorted, and the answer.
	expandAndCheck := func(part []int) ([]int, engine.Answer) {
		part = closure(part, most)
		if part == nil {
			// With its dependencies, the set is too large to be a useful counterexample. Treat it like a set
			// that shows no violation, so that the caller moves on to the next candidate.
			return nil, engine.Legal
		}
		slices.Sort(part)
		a, _ := m.Decide(model.Chosen(bad, part), 0)
		return part, a
	}
	for i := len(bad) - 1; i >= max(0, len(bad)-tries); i-- {
		switch part, a := expandAndCheck(slices.Compact([]int{last, i})); a {
		case engine.Legal:
		case engine.Illegal:
			return model.Chosen(bad, shrinkClosure(part, last, expandAndCheck))
		default:
			return nil
		}
	}
	return nil
}

// shrinkClosure removes unneeded operations from "part", an illegal subset of a history. The operation with
// index keep always stays.
//
// expandAndCheck tests whether a subset is linearizable. It first expands the subset with any missing
// dependencies, such as the write whose value a read returned, and it returns the expanded subset too.
func shrinkClosure(part []int, keep int, expandAndCheck func(part []int) ([]int, engine.Answer)) []int {
	for n := 0; n < len(part); {
		rest := slices.Delete(slices.Clone(part), n, n+1)
		// Removing an operation can make the subset grow. Say that a client writes 1, 2 and 1, and then reads
		// 1. While the write of 2 is in the subset, the read can have seen only the second write of 1. Without
		// the write of 2, expandAndCheck has to bring in the first write of 1 too. So accept the new subset
		// only if it really is smaller.
		smaller, a := expandAndCheck(rest)
		if part[n] != keep && a == engine.Illegal && len(smaller) < len(part) {
			part, n = smaller, 0
		} else {
			n++
		}
	}
	return part
}

// [Minimizer.Core] and [Minimizer.FewerParts] search many smaller versions of a history. These constants
// limit that work, which is counted in calls of the model's Step method.
const (
	// CoreSteps is the number of model steps that may be spent on shrinking a violation, however short the
	// history is. A longer history gets more on top of that.
	CoreSteps = 1 << 16
	// searchesPerBudget makes the budget for minimizing a history grow with the history's length. The budget
	// is enough to search the whole history about this many times, provided that the searches hardly
	// backtrack.
	searchesPerBudget = 20
)

func reductionBudget(bad []history.Op) int { return searchesPerBudget*4*len(bad) + CoreSteps }

// reduction tracks the remaining budget while [Minimizer.Core] drops operations from an illegal history.
type reduction struct {
	Minimizer
	culprit   int // the ID of the operation that must not be dropped
	steps     int // remaining budget
	exhausted bool
}

// dropGroups makes one pass over the illegal history bad, and tries to drop its removable operations in
// groups of groupSize. A group is dropped if the history stays illegal without it. dropGroups returns the
// remaining operations.
func (r *reduction) dropGroups(bad []history.Op, groupSize int) []history.Op {
	removable := r.Removable(bad)
	drop := map[int]bool{}
	var pending []int
	for i, op := range bad {
		if removable[i] && op.ID != r.culprit {
			pending = append(pending, op.ID)
		}
		isLastGroup := i == len(bad)-1 && len(pending) > 0
		if len(pending) < groupSize && !isLastGroup {
			continue
		}
		for _, id := range pending {
			drop[id] = true
		}
		if !r.staysIllegal(bad, drop) {
			for _, id := range pending {
				delete(drop, id)
			}
		}
		pending = pending[:0]
		if r.exhausted {
			break
		}
	}
	return withoutIDs(bad, drop)
}

// staysIllegal reports whether the history bad is provably illegal even without the operations whose IDs
// are in drop.
func (r *reduction) staysIllegal(bad []history.Op, drop map[int]bool) bool {
	a, steps := r.Decide(withoutIDs(bad, drop), r.steps)
	r.steps -= steps
	decided := a == engine.Legal || a == engine.Illegal
	r.exhausted = r.steps <= 0 || !decided
	return a == engine.Illegal
}

func withoutIDs(ops []history.Op, drop map[int]bool) []history.Op {
	return slices.DeleteFunc(slices.Clone(ops), func(op history.Op) bool { return drop[op.ID] })
}

// FewerParts shrinks the illegal history of a composite object by dropping the parts, such as keys, that the
// violation does not need. It tries groups of parts, and halves the group size after each pass.
//
// It returns the names of the remaining parts, and the history restricted to those parts. If no part can be
// dropped, it returns nil and the unchanged history.
func (m Minimizer) FewerParts(bad []history.Op) (parts []string, left []history.Op) {
	if m.Parts == nil {
		return nil, bad
	}
	for _, op := range bad {
		parts = append(parts, m.Parts(op)...)
	}
	slices.Sort(parts)
	parts = slices.Compact(parts)
	all, steps := len(parts), reductionBudget(bad)
	left = bad
	for groupSize := (all + 1) / 2; groupSize > 0; groupSize /= 2 {
		for from := 0; from < len(parts) && steps > 0; {
			rest := slices.Concat(parts[:from], parts[min(from+groupSize, len(parts)):])
			some := Within(bad, rest)
			a, taken := engine.Undecided, 0
			if len(rest) > 0 {
				a, taken = m.Decide(some, steps)
			}
			steps -= len(some) + taken
			if a == engine.Illegal {
				parts, left = rest, some
			} else {
				from += groupSize
			}
		}
	}
	if len(parts) == all {
		return nil, bad
	}
	return parts, left
}
