package models_test

import (
	"flag"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"senkei/checker/model"
	"senkei/history"
)

var spared = flag.Int("spared", 3_000, "random histories of each collection of which to leave out what a decision allows")

// rule reports whether a proof may omit the operation at position i, given that the marked ones
// stay. It restates the comment on the model's Decide.
type rule func(ops []history.Op, stays []bool, i int) bool

// setRule allows omitting reads, and insertions of an element that no read returned or an earlier
// operation added.
func setRule(ops []history.Op, stays []bool, i int) bool {
	returned, before := false, false
	for j, op := range ops {
		switch {
		case !stays[j]:
		case op.In.F != history.Read:
			before = before || j < i && op.In.Value == ops[i].In.Value
		case op.Outcome == history.OK:
			for v := range op.Out.Value.Elements() {
				returned = returned || v == ops[i].In.Value
			}
		}
	}
	return ops[i].In.F == history.Read || !returned || before
}

// storeRule allows omitting transactions whose updates were never read.
func storeRule(ops []history.Op, stays []bool, i int) bool {
	seen := map[string]bool{}
	for j, op := range ops {
		if !stays[j] || op.Outcome != history.OK {
			continue
		}
		for m := range op.Out.Value.Micros() {
			for _, v := range append(slices.Collect(m.Value.Elements()), m.Value) {
				seen[history.ElementOf(m.Key, v)] = seen[history.ElementOf(m.Key, v)] || m.F == history.Read
			}
		}
	}
	for m := range ops[i].In.Value.Micros() {
		if m.F != history.Read && seen[history.ElementOf(m.Key, m.Value)] {
			return false
		}
	}
	return true
}

// revisionRule allows omitting read-only operations, and updates that no operation observed or
// expected.
func revisionRule(ops []history.Op, stays []bool, i int) bool {
	finds := func(op history.Op) bool {
		return op.In.F == history.Read || op.In.F == history.CAS && op.Outcome == history.OK && !op.Out.Swapped
	}
	made := map[uint64]bool{}
	for j, op := range ops {
		if stays[j] && !finds(op) {
			made[op.Out.Revision] = true
		}
	}
	for j, op := range ops {
		switch revision := op.Out.Revision; {
		case !stays[j] || finds(ops[i]):
		case op.In.F == history.CAS && !finds(op) && op.In.Expect == ops[i].In.Value:
			return false
		case !finds(op) || op.Outcome != history.OK:
		case ops[i].Outcome == history.OK && revision == ops[i].Out.Revision:
			return false
		case ops[i].Outcome == history.Unknown && op.Out.Value == ops[i].In.Value && !made[revision]:
			return false
		}
	}
	return true
}

// elementsOfQueue returns the elements that an operation enqueued, dequeued or drained.
func elementsOfQueue(op history.Op) []history.Value {
	switch v := op.In.Value + op.Out.Value; {
	case op.In.F == history.Drain:
		return slices.Collect(v.Elements())
	case v != history.Absent:
		return []history.Value{v}
	default:
		return nil
	}
}

// isInsert reports whether an operation inserts an element.
func isInsert(op history.Op) bool { return op.In.F == history.Enqueue || op.In.F == history.Push }

// queueRule allows omitting all operations of an element, and dequeues and drains that found
// nothing. It also allows omitting dequeues and drains of unknown outcome that can't have taken a
// remaining element, or that came too late to matter.
func queueRule(ops []history.Op, stays []bool, i int) bool {
	op := ops[i]
	if all := elementsOfQueue(op); len(all) > 0 {
		for j := range ops {
			if stays[j] && slices.ContainsFunc(elementsOfQueue(ops[j]), func(v history.Value) bool { return slices.Contains(all, v) }) {
				return false
			}
		}
		return true
	}
	if op.Outcome == history.OK {
		return true
	}
	returned, last := map[history.Value]bool{}, -1
	for j, op := range ops {
		if stays[j] && !isInsert(op) && op.Outcome == history.OK {
			for _, v := range elementsOfQueue(op) {
				returned[v] = true
			}
			last = max(last, op.Complete)
		}
	}
	for j, op := range ops {
		if stays[j] && isInsert(op) && !returned[op.In.Value] {
			return last < ops[i].Invoke
		}
	}
	return true
}

// offsets returns the offsets of entries that an operation shows.
func offsets(op history.Op) map[history.Value]int {
	all := map[history.Value]int{}
	if op.Outcome != history.OK {
		return all
	}
	if op.In.F == history.Append {
		if offset, err := strconv.Atoi(string(op.Out.Value)); err == nil {
			all[op.In.Value] = offset
		}
		return all
	}
	offset, _ := strconv.Atoi(string(op.In.Value))
	for v := range op.Out.Value.Elements() {
		all[v] = max(all[v], offset)
		offset++
	}
	return all
}

// logRule allows omitting polls, and appends above every known offset or after every remaining
// result.
func logRule(ops []history.Op, stays []bool, i int) bool {
	top, last := -1, -1
	for j, op := range ops {
		for _, offset := range offsets(op) {
			if stays[j] {
				top, last = max(top, offset), max(last, op.Complete)
			}
		}
	}
	above := false
	for _, op := range ops {
		offset, tells := offsets(op)[ops[i].In.Value]
		above = above || tells && offset > top
	}
	return ops[i].In.F == history.Poll || above || last < ops[i].Invoke
}

// keptOps returns the operations that stay.
func keptOps(ops []history.Op, stays []bool) []history.Op {
	var rest []history.Op
	for i, op := range ops {
		if stays[i] {
			rest = append(rest, op)
		}
	}
	return rest
}

// requireProof checks that a proof is illegal by itself, and that its rule allows every omission.
func (c collection) requireProof(t *testing.T, ops []history.Op, d model.Decision) {
	stays, elsewhere, some := make([]bool, len(ops)), make([]bool, len(ops)), make([]history.Op, len(ops))
	for _, i := range d.Proof {
		stays[i] = true
	}
	for i, op := range ops {
		within, touches := op.Within(d.Parts)
		some[i], elsewhere[i] = within, !touches
	}
	require.False(t, c.oracle(keptOps(some, stays)), "%v is no proof of %s", d, dump(ops))
	for i, op := range ops {
		require.True(t, stays[i] || elsewhere[i] || op.Outcome == history.Failed || c.spares(some, stays, i),
			"%v leaves out %d, which may not be left out of %s", d, i, dump(ops))
	}
}

func TestProofOmissionRulesAreSound(t *testing.T) {
	for _, c := range collections() {
		if c.spares == nil { // its proofs omit nothing
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			legal, left := 0, 0
			for seed := range uint64(*spared) {
				c.restart()
				r := rand.New(rand.NewPCG(seed, 7))
				ops := c.random(r, 1+r.IntN(operations), false)
				if seed%2 == 0 {
					ops = c.jumble(r, 2+r.IntN(operations-1))
				}
				ops = slices.DeleteFunc(ops, func(op history.Op) bool { return op.Outcome == history.Failed })
				if _, applies := c.decider.Decide(ops); len(ops) == 0 || !applies || !c.oracle(ops) {
					continue
				}
				legal++
				stays := make([]bool, len(ops))
				for range 1 + r.IntN(3) {
					stays[r.IntN(len(ops))] = true
				}
				for again := true; again; {
					again = false
					for i := range ops {
						if !stays[i] && !c.spares(ops, stays, i) {
							stays[i], again = true, true
						}
					}
				}
				rest := keptOps(ops, stays)
				left += len(ops) - len(rest)
				require.True(t, c.oracle(rest), "seed %d: of %s\nthis was left: %s", seed, dump(ops), dump(rest))
			}
			t.Logf("%d operations were left out of %d legal histories", left, legal)
			require.Greater(t, legal, *spared/4)
			require.Greater(t, left, legal, "too little was left out")
		})
	}
}
