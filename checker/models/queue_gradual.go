package models

import (
	"cmp"
	"slices"

	"senkei/checker/model"
	"senkei/history"
)

// decideGradual decides ops with the dequeues of gradual drains in the place of these.
func decideGradual(ops []history.Op, decide func([]history.Op) (model.Decision, bool)) (model.Decision, bool) {
	apart, from := dequeuesApart(ops)
	d, applies := decide(apart)
	if from == nil || d.Proof == nil {
		return d, applies
	}
	gradual := false
	var elements []string
	for n, i := range d.Proof {
		op := apart[i]
		if comesBy(op) {
			elements = append(elements, string(op.In.Value))
		} else if told(op) && op.Out.Value != history.Absent {
			elements = append(elements, string(op.Out.Value))
		}
		d.Proof[n] = from[i]
		gradual = gradual || ops[from[i]].In.F == history.Drain
	}
	if !gradual {
		return d, applies
	}
	slices.Sort(d.Proof)
	slices.Sort(elements)
	d.Proof, d.Parts = slices.Compact(d.Proof), slices.Compact(elements) // a drain took others as well
	// It found nothing after all that it took, which may be earlier where other elements are left out.
	some, _ := dequeuesApart(provenBy(ops, d))
	if alone, still := decide(some); !still || alone.Legal {
		return model.Decision{Why: d.Why}, applies
	}
	return d, applies
}

// orderGradual returns an order of ops, in which a gradual drain stands once for each of its dequeues.
func orderGradual(ops []history.Op, order func([]history.Op) []int) []int {
	apart, from := dequeuesApart(ops)
	list := order(apart)
	if from != nil {
		for n, i := range list {
			list[n] = from[i]
		}
	}
	return list
}

// decideDequeues decides ops with the dequeues of all drains in the place of these. It does not apply if a drain
// took everything at one moment while something else may have taken elements.
func decideDequeues(ops []history.Op, decide func([]history.Op) (model.Decision, bool)) (model.Decision, bool) {
	if !model.HasGradual(ops) && model.SharesDrains(ops) {
		return model.Decision{}, false
	}
	return decideGradual(model.Gradual(ops), decide)
}

// orderDequeues returns an order of ops, of which decideDequeues decided. A drain that took everything at one
// moment stands where it found nothing.
func orderDequeues(ops []history.Op, order func([]history.Op) []int) []int {
	list := orderGradual(model.Gradual(ops), order)
	if model.HasGradual(ops) {
		return list
	}
	last := map[int]int{} // by drain: where it stands last
	for k, i := range list {
		last[i] = k
	}
	kept := list[:0]
	for k, i := range list {
		if last[i] == k {
			kept = append(kept, i)
		}
	}
	return kept
}

// dequeuesApart returns what model.ApartFrom does, with a position of its own for each beginning and
// each end: first comes an element, and then what takes it.
func dequeuesApart(ops []history.Op) (apart []history.Op, from []int) {
	if apart, from = model.ApartFrom(ops); from == nil {
		return apart, from
	}
	events := make([]*int, 0, 2*len(apart))
	for i := range apart {
		events = append(events, &apart[i].Invoke)
	}
	for i := range apart {
		if apart[i].Complete != history.Never {
			events = append(events, &apart[i].Complete)
		}
	}
	slices.SortStableFunc(events, func(a, b *int) int { return cmp.Compare(*a, *b) })
	for position, e := range events {
		*e = position
	}
	return apart, from
}

// followers returns for each element of a group the one that the same gradual drain returned next, as
// indexes; nowhere where there is none.
func followers[E any](ops []history.Op, group []E, dequeue func(E) int) []int32 {
	next := slices.Repeat([]int32{nowhere}, len(group))
	var drained []int32
	for i, e := range group {
		if by := dequeue(e); by != nowhere && hasTurn(ops[by]) {
			drained = append(drained, int32(i))
		}
	}
	slices.SortFunc(drained, func(a, b int32) int { return cmp.Compare(dequeue(group[a]), dequeue(group[b])) })
	last := map[history.Value]int32{} // by drain
	for _, i := range drained {
		drain, _ := model.TurnOf(ops[dequeue(group[i])].In)
		if before, follows := last[drain]; follows {
			next[before] = i
		}
		last[drain] = i
	}
	return next
}
