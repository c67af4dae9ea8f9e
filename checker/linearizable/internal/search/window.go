package search

import (
	"slices"

	"senkei/checker/linearizable/engine"
	"senkei/history"
)

// NewWindow returns a search of one stretch (a window) of a history, which is a cheap way to look for a
// violation there. The window runs from position "from" to position "to", inclusive, and list holds the
// operations that overlap it.
//
// The model's state at the start of the window is not known, so the search tries each of startStates. These
// are state IDs that s has assigned.
func NewWindow(o engine.Object, s engine.States, list []history.Op, startStates []int32, from, to int) *Frontier {
	t := NewTimeline(list, o.Kind)
	t.Events = t.Events[:t.eventsBefore(to+1)]
	f := NewFrontier(o, t)
	f.states = s
	f.lookahead = nil // unsound here: a value written once in the window may also have been written before it
	for range t.eventsBefore(from) {
		f.pass()
	}
	f.live.clear()
	// The search starts in the middle of the history, at "from". An update that is already running there may
	// have taken effect earlier, so the search may apply it, but does not have to.
	for slot, op := range f.occupant {
		if op != none && f.effects[op] != observes {
			set(f.may(f.scratch), int32(slot))
		}
	}
	for _, state := range startStates {
		f.scratch.setState(state)
		f.live.add(f.scratch)
	}
	return f
}

// eventsBefore returns the number of t's events that precede the given position in the history.
func (t *Timeline) eventsBefore(position int) int {
	n, _ := slices.BinarySearchFunc(t.Events, position, func(e event, position int) int {
		return t.Position(e) - position
	})
	return n
}

// Position returns the position of an event in the history.
func (t *Timeline) Position(e event) int {
	if e.Ends {
		return t.Ops[e.Op].Complete
	}
	return t.Ops[e.Op].Invoke
}
