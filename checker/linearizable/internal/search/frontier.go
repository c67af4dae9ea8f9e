package search

import (
	"context"
	"slices"

	"senkei/checker/linearizable/engine"
)

// Frontier is a breadth-first search for a legal order. It moves through the history one event at a time, and
// keeps the set of all search states that are possible at that event. A search state (a configuration) is a
// state of the model, plus a record of which running operations have taken effect.
//
// Frontier forgets the search states of earlier events. The number that it holds therefore depends on how
// many operations run at once, and not on the length of the history.
//
// Like Depth, Frontier puts off applying operations until a completion forces it to (just-in-time
// linearization: Lowe, "Testing for linearizability", 2017, section 3.2, and Knossos).
type Frontier struct {
	*walker
	live         *configSet // the configurations before the current event
	next         *configSet // the configurations after the current event
	intermediate *configSet // the configurations in which the completing operation can still take effect
	classified   int        // entries of live processed for the current event
	extended     int        // entries of intermediate extended so far
	inEvent      bool
	scratch      configuration
	passed       configuration
}

// NewFrontier returns a breadth-first search of t.
func NewFrontier(o engine.Object, t *Timeline) *Frontier {
	w := newWalker(o, t)
	f := &Frontier{walker: w, scratch: w.initialConfig(), passed: w.initialConfig()}
	f.live, f.next, f.intermediate = newConfigSet(w.layout), newConfigSet(w.layout), newConfigSet(w.layout)
	f.live.add(f.scratch)
	return f
}

func (f *Frontier) Name() string { return "frontier search" }
func (f *Frontier) Reached() int { return f.at }

// bytes estimates the memory that the search holds, excluding the timeline.
func (f *Frontier) bytes() int64 {
	return f.walker.bytes() + f.live.bytes() + f.next.bytes() + f.intermediate.bytes()
}

// Turn implements engine.Engine. It carries all possible search states through the history together, one
// event at a time. The answer is Illegal if no state survives some completion, and Legal at the end of the
// history.
//
// Turn may return in the middle of an event, so its progress is kept in the fields of f.
func (f *Frontier) Turn(ctx context.Context, steps int, bytes int64) engine.Answer {
	until := f.steps + steps
	for n := 1; ; n++ {
		if n >= engine.Between {
			n = 0
			if a := engine.Spent(ctx, f.bytes(), bytes); a != engine.Undecided {
				return a
			}
			if f.steps >= until {
				return engine.Undecided
			}
		}
		switch {
		case f.inEvent && f.classified < f.live.n:
			// An operation is completing. First, sort the search states by whether they have applied it.
			f.classify(f.live.at(f.classified), f.slot[f.Events[f.at].Op])
			f.classified++
		case f.inEvent && f.extended < f.intermediate.n:
			// Second, some search states have not yet applied the operation that is about to complete. Other
			// running operations may take effect before that one, so try them in every order.
			f.extend()
		case f.inEvent:
			// Finally, continue with the states in which the operation is allowed to complete.
			if f.next.n == 0 {
				return engine.Illegal
			}
			n += f.next.n
			f.inEvent = false
			f.pass()
			f.live, f.next = f.next, f.live
			f.dropDominated()
		case f.at == len(f.Events):
			return engine.Legal
		default:
			n += f.live.n
			f.handleEvent(f.Events[f.at])
		}
	}
}

// handleEvent processes e, the next event of the history.
//
// Most events are quick, and handleEvent moves all search states past them at once. The exception is the
// completion of an operation that some search state has yet to apply, because the search then has to try many
// orders. In that case handleEvent only sets f.inEvent, and leaves the work to Frontier.Turn, which can pause
// between steps.
func (f *Frontier) handleEvent(e event) {
	f.steps += f.live.n
	if !e.Ends {
		f.pass()
		// Mark the invoked operation as running in every search state. Updating the states in place is safe:
		// it leaves the hash tables of f.live stale, but f.live is cleared before its next lookup.
		//
		// The update could also make two states equal, but so rarely that it is not worth looking for
		// duplicates.
		for i := range f.live.n {
			f.begin(f.live.at(i), e.Op)
		}
		return
	}
	slot := f.slot[e.Op]
	for i := range f.live.n {
		c := f.live.at(i)
		if has(f.must(c), slot) || has(f.may(c), slot) {
			f.beginCompletion()
			return
		}
	}
	f.pass()
}

// beginCompletion resets the scratch state, so that Frontier.Turn can start to process a completion event.
func (f *Frontier) beginCompletion() {
	f.next.clear()
	f.intermediate.clear()
	f.inEvent, f.classified, f.extended = true, 0, 0
}

// classify decides what happens to the search state c when an operation is about to complete. slot identifies
// that operation.
//
// If c has yet to apply the operation, c goes to f.intermediate for more work. If c can let the operation
// complete, c goes to f.next. Both happen if applying the operation is optional.
func (f *Frontier) classify(c configuration, slot int32) {
	must, may := has(f.must(c), slot), has(f.may(c), slot)
	if must || may {
		// This search state has not applied the completing operation. Queue the state for f.extend, which will
		// try the operations that could take effect next.
		f.intermediate.add(c)
	}
	if !must {
		// This search state lets the operation complete, so keep the state for the next event. Either the
		// operation has been applied, or it could have taken effect without a trace, like a write that was
		// overwritten at once.
		copy(f.passed, c)
		f.passCompletion(f.passed, slot)
		f.next.add(f.passed)
	}
}

// extend takes the next unprocessed search state from f.intermediate. For each operation that could take
// effect next in that state, it creates the resulting state and passes it to classify.
func (f *Frontier) extend() {
	n := f.extended
	f.extended++
	if f.intermediate.isDominated(n) {
		return
	}
	op := f.Events[f.at].Op
	slot := f.slot[op]
	for _, o := range f.candidates(f.intermediate.at(n), op) {
		copy(f.scratch, f.intermediate.at(n))
		f.apply(f.scratch, o)
		f.steps++
		f.classify(f.scratch, slot)
	}
}

// dropDominated removes the redundant search states from f.live. A state is redundant if another one can do
// everything that it can.
func (f *Frontier) dropDominated() {
	if !slices.ContainsFunc(f.live.dominated, func(word uint64) bool { return word != 0 }) {
		return
	}
	f.next.clear()
	for i := range f.live.n {
		if !f.live.isDominated(i) {
			f.next.add(f.live.at(i))
		}
	}
	f.live, f.next = f.next, f.live
}
