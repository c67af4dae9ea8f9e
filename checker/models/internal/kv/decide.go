package kv

import (
	"cmp"
	"slices"
	"strings"

	"senkei/checker/model"
	"senkei/checker/models/internal/decision"
	"senkei/checker/models/internal/inspect"
	"senkei/history"
)

// noIndex marks a missing position or index.
const noIndex = -1

// StepFunc is the Step method of the model of a key.
type StepFunc func(s history.Value, op history.Op) (next history.Value, ok bool)

// Decide looks for a simple violation in a history with appends: a read that contradicts one earlier operation. If
// it finds none, it leaves the history undecided. A history with deletes and no appends is usually decided
// either way, if its values are unique; see deletes.go.
//
// For example, this read should have returned "ac", because nothing overwrote the key after the append:
//
//	write "a"     |--|
//	append "c"           |--|
//	read = "a"                  |--|
//
// To stay fast, Decide compares each read with at most lookBackMax earlier operations.
//
// A violation comes with a subset of ops as proof. That subset holds the read, the operation that it contradicts,
// and all updates.
func Decide(ops []history.Op, step StepFunc) (model.Decision, bool) {
	if fitsRegister(ops) {
		return model.Decision{}, false
	}
	if inspect.CountFunc(ops, history.Append) == 0 {
		return decideWithDeletes(ops, step)
	}
	p := newCompletionIndex(ops)
	for _, read := range p.ended {
		if other := p.findContradiction(read); other != noIndex {
			proof := []int{read}
			for i := range ops {
				mayUpdate := ops[i].Outcome != history.Failed && !inspect.IsReadOnly(&ops[i])
				if i == other || mayUpdate {
					proof = append(proof, i)
				}
			}
			d := decision.Violationf(proof, "what was stored and appended cannot have led to what was found")
			if !p.refusalCouldExplain(ops[read]) {
				d.Essential = []int{other, read}
			}
			return d, true
		}
	}
	return model.Decision{}, false
}

// Order returns a linearization of a history that Decide has found legal.
func Order(ops []history.Op) []int {
	order, _ := orderWithDeletes(ops)
	return order
}

// completionIndex indexes operations by completion time.
type completionIndex struct {
	ops    []history.Op
	ended  []int // positions of acknowledged operations, by completion
	stores storeIndex
}

func newCompletionIndex(ops []history.Op) completionIndex {
	p := completionIndex{ops: ops, stores: newStoreIndex(ops)}
	for i, op := range ops {
		if inspect.IsAcked(op) {
			p.ended = append(p.ended, i)
		}
	}
	slices.SortFunc(p.ended, func(a, b int) int { return cmp.Compare(ops[a].Complete, ops[b].Complete) })
	return p
}

// lookBackMax limits how many earlier operations each read is compared with. Only the most recent ones are
// compared, because they say the most about the value at the time of the read.
const lookBackMax = 64

// findContradiction returns the position of an earlier operation that contradicts the given read, or noIndex.
func (c completionIndex) findContradiction(read int) int {
	r := c.ops[read]
	found, sees := inspect.ObservedValue(r)
	if !sees {
		return noIndex
	}
	// Find the latest time at which the key may have been overwritten. From then until the read, the value can only
	// have grown by appends. So the read's result must contain every string that was appended or observed during
	// that period.
	lastOverwritten := c.stores.lastPossibleStore(r, found)
	before, _ := slices.BinarySearchFunc(c.ended, r.Invoke, func(i, at int) int {
		return cmp.Compare(c.ops[i].Complete, at)
	})
	for _, i := range slices.Backward(c.ended[max(0, before-lookBackMax):before]) {
		if op := c.ops[i]; op.Complete <= lastOverwritten {
			return noIndex
		} else if op.Invoke > lastOverwritten && !model.IsStep(op) && !isConsistentWith(found, op) {
			return i
		}
	}
	return noIndex
}

// refusalCouldExplain is called for a read whose result looks impossible. It reports whether the read might be
// correct after all, because the store applied a compare-and-set that it claimed to have refused. The explanation
// of the violation must then not blame the read.
//
// Say that the read returned "ab", and a compare-and-set to "a" was reported as refused. If the store applied it
// anyway, an append of "b" could then have produced "ab".
func (c completionIndex) refusalCouldExplain(read history.Op) bool {
	found, _ := inspect.ObservedValue(read)
	return slices.ContainsFunc(c.ops, func(op history.Op) bool {
		return inspect.IsRefusedCAS(&op) && op.Invoke < read.Complete && canGrowFrom(found, op.In.Value)
	})
}

// canGrowFrom reports whether its first argument can result from zero or more appends to v. For example, "ab"
// can grow from "a".
func canGrowFrom(found, v history.Value) bool {
	whole, isText := escapedText(found)
	part, alsoText := escapedText(v)
	switch {
	case found == v:
		return true
	case v == history.Absent:
		return isText
	default:
		return isText && alsoText && strings.HasPrefix(whole, part)
	}
}

// isConsistentWith reports whether a read after op can return the value "found", assuming that only appends
// happen in between. For example, after a write of "a", a read can return "ab" but not "b".
func isConsistentWith(found history.Value, op history.Op) bool {
	if op.In.F == history.Append {
		whole, isText := escapedText(found)
		piece, _ := escapedText(op.In.Value)
		return isText && strings.Contains(whole, piece)
	}
	if v, changes := inspect.StoredValue(op); changes {
		return canGrowFrom(found, v)
	}
	v, _ := inspect.ObservedValue(op)
	return canGrowFrom(found, v)
}

// escapedText strips the enclosing quotes from v, a JSON string. isText is false if v is not a string. Escape
// sequences are left alone, so escapedText takes constant time.
//
// A character is always escaped in the same way, so the results can be tested for prefixes and substrings without
// decoding them.
func escapedText(v history.Value) (text string, isText bool) {
	isText = strings.HasPrefix(string(v), `"`)
	if isText {
		text = string(v[1 : len(v)-1])
	}
	return text, isText
}
