package growonly

import (
	"fmt"
	"slices"

	"senkei/checker/model"
	"senkei/checker/models/internal/decision"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// This file holds the last step of DecideSet and DecideList. By then, each operation has a rank, its place
// in the order (see [decision.RankedOp]). This step checks the ranks against real time. If they disagree, it builds a
// proof: a small subset of the history that is not linearizable on its own.

// noIndex marks a missing position or index.
const noIndex = -1

// growOnlyHistory is the history of a set or a list. Its methods check the order of the operations against
// real time, and build the proof if the two disagree. Sets and lists can share this code, because neither
// ever loses an element, and a read of either returns all elements.
type growOnlyHistory struct {
	ops    []history.Op
	verb   string                    // the verb for messages, such as "appended"
	adder  func(v history.Value) int // position of the first operation that added v, or noIndex
	reader func(v history.Value) int // position of a read that returned v
}

// decide returns a violation if the ranks of the operations contradict real time (see decision.FindInversion).
// Otherwise it declares the history legal.
func (h growOnlyHistory) decide(ranked []decision.RankedOp) model.Decision {
	_, late, found := decision.FindInversion(ranked)
	if !found {
		return model.Decision{Legal: true}
	}
	early := decision.CheapestInversion(ranked, late, func(r decision.RankedOp) int {
		if h.ops[r.Position].In.F != history.Read && h.ops[late.Position].In.F == history.Read {
			return 0 // prefer an insertion, so that the proof has only one read
		}
		return r.MinRank
	})
	return h.refute(early.Position, late.Position)
}

// refute returns the violation for two operations that took effect in an impossible order: ops[early] ended
// before ops[late] began, yet the reads require the opposite order.
func (h growOnlyHistory) refute(early, late int) model.Decision {
	x, y := h.ops[early], h.ops[late]
	proof := []int{early, late}
	switch {
	case x.In.F != history.Read && y.In.F == history.Read:
		return h.violationForElements([]history.Value{x.In.Value}, proof, "a read lacks %s, which %s",
			x.In.Value, describeOrigin(x, "had been "+h.verb+" before it began"))
	case y.In.F == history.Read:
		v := inspect.MissingElement(x, y)
		return h.violationForElements([]history.Value{v}, proof,
			"a read lacks %s, which another one had returned before it began", v)
	case x.In.F == history.Read:
		return h.violationForElements([]history.Value{y.In.Value}, proof,
			"a read returned %s before the first %s of it began", y.In.Value, y.In.F)
	default:
		read, how := h.reader(y.In.Value), "but lacks"
		if slices.Contains(slices.Collect(h.ops[read].Out.Value.Elements()), x.In.Value) {
			how = "before"
		}
		return h.violationForElements([]history.Value{x.In.Value, y.In.Value}, append(proof, read),
			"a read returned %s %s %s, which %s",
			y.In.Value, how, x.In.Value, describeOrigin(x, fmt.Sprintf("had been %s before %s was",
				h.verb, y.In.Value)))
	}
}

// violationForElements returns a violation that concerns only the given elements. When the violation is
// reported, all other elements are hidden, so a read of [1, 2] may be shown as a read of [1] (see
// model.Decision.Parts).
//
// proof holds the positions of the operations that show the violation.
func (h growOnlyHistory) violationForElements(
	elements []history.Value, proof []int, why string, args ...any,
) model.Decision {
	var parts []string
	for _, v := range elements {
		parts = append(parts, string(v))
		returned := slices.ContainsFunc(proof, func(i int) bool {
			return slices.Contains(slices.Collect(h.ops[i].Out.Value.Elements()), v)
		})
		// If the proof has a read of v, it needs the insertion of v too, or v would seem to come from nowhere.
		if by := h.adder(v); by != noIndex && returned {
			proof = append(proof, by)
		}
	}
	d := decision.Violationf(proof, why, args...)
	d.Parts = parts
	return d
}

// describeOrigin returns phrase, which says how op's element got into the collection. If the element was
// part of the initial state, it returns "was there from the beginning" instead.
func describeOrigin(op history.Op, phrase string) string {
	if model.IsStep(op) {
		return "was there from the beginning"
	}
	return phrase
}
