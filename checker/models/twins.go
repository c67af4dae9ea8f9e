package models

import (
	"cmp"
	"math"
	"slices"

	"senkei/checker/model"
	"senkei/history"
)

// decideTwins decides about a collection into which equal elements came, given how to decide where none did.
// Each element gets a name of its own, by a guess which one every operation took. If that is legal, so is what
// happened. What happened to equal elements alone can be wrong for certain: then the order in which they leave
// does not matter. Else it does not apply; nor to what drains returned, which has to come in its turn.
func decideTwins(ops []history.Op, guesses []guess, decide func([]history.Op) (model.Decision, bool)) (model.Decision, bool) {
	if wrong, ok := twinsWrong(ops); wrong != nil || !ok {
		return verdictOf(wrong), ok
	}
	return model.Decision{Legal: true}, !slices.ContainsFunc(ops, hasTurn) && toldApart(ops, guesses, decide) != nil
}

// guess returns which operation took what another one had put there; nil if it has no idea.
type guess func(ops []history.Op) []pair

// toldApart returns ops with names by the first guess that is legal; nil if none is.
func toldApart(ops []history.Op, guesses []guess, decide func([]history.Op) (model.Decision, bool)) []history.Op {
	for _, guess := range guesses {
		if pairs := guess(ops); pairs != nil {
			named := tellApart(ops, pairs)
			if d, applies := decide(named); applies && d.Legal {
				return named
			}
		}
	}
	return nil
}

// tellApart returns ops with a name of its own for each element. The names are numbers that ascend as the
// elements do, and equal ones in the order of their pairs. What nobody took comes last.
func tellApart(ops []history.Op, pairs []pair) []history.Op {
	named, matched, last := slices.Clone(ops), make([]bool, len(ops)), map[history.Value]int64{}
	all, _ := twinsOf(ops)
	for rank, t := range all {
		last[t.element] = int64(rank) * int64(len(ops)+1)
	}
	name := func(v history.Value) history.Value { last[v]++; return history.Int(last[v]) }
	for _, p := range pairs {
		v := name(ops[p.put].In.Value)
		named[p.put].In.Value, named[p.take].Out.Value, matched[p.put] = v, v, true
	}
	for i, op := range ops {
		if comesBy(op) && op.Outcome != history.Failed && !matched[i] {
			named[i].In.Value = name(op.In.Value)
		}
	}
	return named
}

// twins are the operations on equal elements.
type twins struct {
	element history.Value
	ops     []int // positions
}

// twinsOf returns the elements in ascending order, numbers by their size, and the positions of what concerns
// each of them: what found nothing, and what may have taken anything.
func twinsOf(ops []history.Op) (all []twins, others []int) {
	at := map[history.Value]int{}
	for i, op := range ops {
		v := op.In.Value
		if !comesBy(op) {
			v = op.Out.Value
		}
		switch {
		case op.Outcome == history.Failed:
			continue
		case v == history.Absent || !comesBy(op) && !told(op):
			others = append(others, i)
			continue
		}
		n, met := at[v]
		if !met {
			n = len(all)
			at[v] = n
			all = append(all, twins{element: v})
		}
		all[n].ops = append(all[n].ops, i)
	}
	slices.SortFunc(all, func(a, b twins) int {
		x, _ := whole(a.element, math.MaxInt64)
		y, _ := whole(b.element, math.MaxInt64)
		return cmp.Or(cmp.Compare(x, y), cmp.Compare(a.element, b.element))
	})
	return all, others
}

// ofEqual guesses which of some equal elements left a queue where their order does not matter: the last to come or,
// else, the first. Where the last one left, the first one may have been lost before.
var ofEqual = []guess{lastAlone, pairsAlone}

// lastAlone returns the pairs of each of some equal elements alone, in the order in which they leave a stack. They
// are there for certain from the end of one operation to the beginning of another one, and no other pairs let them
// be there for less time.
func lastAlone(ops []history.Op) []pair {
	pairs := []pair{}
	all, _ := twinsOf(ops)
	for _, t := range all {
		found := topmost(model.Chosen(ops, t.ops), endedAt, beganAt)
		if found == nil {
			return nil
		}
		for _, p := range found {
			pairs = append(pairs, pair{t.ops[p.put], t.ops[p.take]})
		}
	}
	return pairs
}

// pairsAlone returns the pairs of each of some equal elements alone, in the order in which they leave a queue. It
// fails where one of these has no legal order, or where that takes too long.
func pairsAlone(ops []history.Op) []pair {
	pairs := []pair{}
	all, others := twinsOf(ops)
	for _, t := range all {
		some, p, legal, _ := t.alone(ops, others)
		if !legal {
			return nil
		}
		for _, trace := range p.trail {
			if trace.put != nowhere && told(p.ops[trace.take]) {
				pairs = append(pairs, pair{some[trace.put], some[trace.take]})
			}
		}
	}
	return pairs
}

// alone judges equal elements, with some other operations, at the positions that it returns. In which order they
// leave does not matter, so that a pairing decides, whatever the collection is.
func (t twins) alone(ops []history.Op, others []int) (some []int, p *pairing, legal, applies bool) {
	some = slices.Concat(t.ops, others)
	slices.Sort(some)
	p = newPairing(model.Chosen(ops, some))
	legal, applies = p.search()
	return some, p, legal, applies
}

// These bound how many operations twinsWrong looks at, for each that there is and besides.
const (
	twinsEach = 1 << 6
	twinsMore = 1 << 20
)

// twinsWrong looks for an element that was taken more often than it can have come by then, or that was there while
// an operation found nothing. It fails where that takes too long.
func twinsWrong(ops []history.Op) (wrong *model.Decision, ok bool) {
	all, others := twinsOf(ops)
	if len(all)*len(others) > twinsMore+twinsEach*len(ops) {
		return nil, false
	}
	for _, t := range all {
		proof, ok := t.wrong(ops, others)
		if !ok {
			return nil, false
		}
		if proof != nil {
			return new(refuted(proof, "the results about %s contradict each other, whatever happened to other elements", t.element)), true
		}
	}
	return nil, true
}

// wrong returns the positions of operations that show that equal elements alone have no legal order; nil if they
// have one. It fails where that takes too long to find out.
func (t twins) wrong(ops []history.Op, others []int) (proof []int, ok bool) {
	all, _, legal, ok := t.alone(ops, others)
	if legal || !ok {
		return nil, ok
	}
	lost := slices.DeleteFunc(slices.Clone(others), func(i int) bool { return told(ops[i]) })
	if fewer, _, legal, ok := t.alone(ops, lost); ok && !legal {
		return fewer, true
	}
	return all, true
}
