package why

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/internal/base/gostack"
	"senkei/internal/base/textfmt"
	"senkei/internal/check/diagnosis"
	"senkei/internal/virtual/trace"
)

// This file shows the end of a run in which the cluster or a replica never recovered: a deadlock, or an endless retry.

// busyTime is how much of the end is traced.
const busyTime = time.Second

// isStuck reports whether the failure is a lasting state, with no operation, death or moment that shows it.
func (in *investigation) isStuck() bool {
	f := in.run.Result.Facts
	return f != nil && f.Window == nil && len(f.Deaths) == 0
}

// end returns the time at which the last node was removed.
func (in *investigation) end() time.Duration {
	return in.trace.Events[len(in.trace.Events)-1].At // there is at least a node's start
}

// blockedSection shows the goroutines that waited for a lock or a receiver, the deepest first.
func (in *investigation) blockedSection() diagnosis.Section {
	section := diagnosis.Section{Title: "Blocked at the end of the run"}
	if !in.isStuck() {
		return section
	}
	type waiter struct {
		gostack.Goroutine
		node string
	}
	var waiters []waiter
	for _, kill := range in.events(func(e trace.Event) bool { return e.Kind == trace.Kill && e.At == in.end() }) {
		for _, g := range gostack.Parse(in.trace.Stacks[kill.Stack]) {
			if strings.HasSuffix(g.State, "Lock") || strings.HasPrefix(g.State, "chan send") {
				g.Stack = g.Stack.Own()
				waiters = append(waiters, waiter{g, kill.Node})
			}
		}
	}
	slices.SortStableFunc(waiters, func(a, b waiter) int { return cmp.Compare(len(b.Stack), len(a.Stack)) })
	for _, w := range waiters {
		text := fmt.Sprintf("goroutine %d of %s, in %s:", w.ID, w.node, w.State)
		appendItem(&section, waitersShown, text, in.code.callChain(w.Stack, otherCallsMax))
	}
	return section
}

// busySection shows the goroutines that passed the most places at the end.
func (in *investigation) busySection() diagnosis.Section {
	section := diagnosis.Section{Title: "Busiest in the last second of the run"}
	if !in.isStuck() {
		return section
	}
	var goroutines [][]trace.Event
	index := map[goroutineID]int{}
	for _, e := range in.events(func(e trace.Event) bool { return e.At >= in.end()-busyTime && len(in.code.stackOf(e)) > 0 }) {
		i, isKnown := index[goroutineOf(e)]
		if !isKnown {
			i = len(goroutines)
			index[goroutineOf(e)] = i
			goroutines = append(goroutines, nil)
		}
		goroutines[i] = append(goroutines[i], e)
	}
	slices.SortStableFunc(goroutines, func(a, b []trace.Event) int { return cmp.Compare(len(b), len(a)) })
	for _, events := range goroutines {
		steps := slices.CompactFunc(slices.Clone(events), func(a, b trace.Event) bool { return a.Step == b.Step })
		text := fmt.Sprintf("%s, in %s:", goroutineName(events[0]), textfmt.Count(len(steps), "step"))
		appendItem(&section, goroutinesShown, text, in.code.callTree(events, mainCallsMax))
	}
	return section
}
