package search

import (
	"math/bits"

	"senkei/checker/linearizable/engine"
)

// linearize expands the path of a depth-first search into a legal order, given as indices into t.Ops. The
// order covers t.Events[:until].
//
// Two kinds of operation are missing from the path, because the search never applies them explicitly.
// linearize inserts them:
//
//   - An observer (a read-only operation) is placed at the first state that allows it.
//   - A write that was overwritten before anybody saw it is placed just before the overwriting operation.
func linearize(o engine.Object, t *Timeline, path []pathStep, until int) []int32 {
	a := &orderBuilder{walker: newWalker(o, t), insertAt: map[int32]int{}, placed: make([]bool, len(t.Ops))}
	a.config = a.initialConfig()
	for a.at < until {
		for ; len(path) > 0 && path[0].at == a.at; path = path[1:] {
			a.replayStep(path[0].op)
		}
		e := a.Events[a.at]
		a.pass()
		switch {
		case !e.Ends:
			a.begin(a.config, e.Op)
			switch {
			case a.slot[e.Op] == none || has(a.must(a.config), a.slot[e.Op]):
			case a.effects[e.Op] == observes:
				a.place(e.Op)
			default:
				a.insertAt[e.Op] = len(a.list)
			}
		case !a.placed[e.Op]:
			a.unobserved = append(a.unobserved, e.Op)
			fallthrough
		default:
			a.passCompletion(a.config, a.slot[e.Op])
		}
	}
	return a.finish()
}

// orderBuilder reconstructs a linearization from the choices that a depth-first search made. It replays those
// choices from the start of the history, and collects the operations in the field list.
type orderBuilder struct {
	*walker
	config configuration
	list   []int32
	placed []bool
	// insertAt is for updates that may have taken effect without anybody seeing them, such as a write that
	// was overwritten at once. It maps each of them to an index in list at which it can be inserted without
	// changing any result.
	insertAt   map[int32]int
	unobserved []int32 // operations that completed without being placed, so they took effect unseen
}

func (b *orderBuilder) place(op int32) {
	b.list = append(b.list, op)
	b.placed[op] = true
}

// replayStep applies one operation that the search chose, and appends it to the linearization. o is the
// operation's index in b.Ops. A negative o stands for the next operation in the group b.crashed[^o], whose
// members never complete.
func (b *orderBuilder) replayStep(o int32) {
	op := o
	if o < 0 {
		l := &b.crashed[^o]
		op = l.members[l.count(b.used(b.config))]
	}
	next, _ := b.step(b.config.state(), op)
	before, here := append(configuration{}, b.config...), len(b.list)
	b.apply(b.config, option{o, next})
	b.place(op)
	if b.effects[op] != overwrites {
		here++ // an unseen operation goes after op, where it leaves the state unchanged
	}
	// Some operations take effect implicitly when the search applies op. For example, applying write(1) also
	// takes care of a running read that returned 1. The search's path does not list such operations, but the
	// linearization has to. They are the ones whose "must" bit has just been cleared.
	must := b.must(b.config)
	for i, word := range b.must(before) {
		for word &^= must[i]; word != 0; word &= word - 1 {
			switch other := b.occupant[i*64+bits.TrailingZeros64(word)]; {
			case other == op:
			case b.effects[other] == observes:
				// This read returned the state that op produced, so it goes right after op.
				b.place(other)
			default:
				// other is an update that nobody would notice at this point in the order: either op
				// overwrites its effect, or it has no effect on the current state. Remember this place for it,
				// in case the search never applies it explicitly.
				b.insertAt[other] = here
			}
		}
	}
}

// finish returns the complete linearization. Some updates are still missing from b.list, because the search
// skips an update whose effect nobody saw, such as a write that was overwritten at once. finish inserts each of
// them at the index recorded in b.insertAt.
func (b *orderBuilder) finish() []int32 {
	before := make([][]int32, len(b.list)+1)
	for _, op := range b.unobserved {
		before[b.insertAt[op]] = append(before[b.insertAt[op]], op)
	}
	all := make([]int32, 0, len(b.list)+len(b.unobserved))
	for i, op := range b.list {
		all = append(append(all, before[i]...), op)
	}
	return append(all, before[len(b.list)]...)
}

// Ids maps indices into t.Ops to operation IDs.
func (t *Timeline) Ids(list []int32) []int {
	ids := make([]int, len(list))
	for i, op := range list {
		ids[i] = t.Ops[op].ID
	}
	return ids
}
