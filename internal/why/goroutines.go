package why

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"senkei/harness/record/diagnosis"
	"senkei/harness/record/facts"
	"senkei/internal/base/textfmt"
	"senkei/internal/gosim/trace"
)

// This file says what the goroutines did when the failure became certain.

const (
	// stepMargin is how long before and after the decisive step all steps are traced.
	stepMargin = 50 * time.Millisecond
	// burstTime is how far back the calls of a running goroutine are shown.
	burstTime = 10 * time.Millisecond
	// stallMargin is how long before that step a stall may have ended, and still be shown.
	stallMargin = 2 * time.Second
)

// goroutineID identifies a goroutine within a run.
type goroutineID struct {
	process int
	id      int64
}

func goroutineOf(e trace.Event) goroutineID { return goroutineID{e.Process, e.Goroutine} }

// stepWindows returns the period in which the evidence on running goroutines needs all steps, if there is one.
func (in *investigation) stepWindows() []trace.Window {
	if !in.hasDecisiveCode() {
		return nil
	}
	return []trace.Window{{From: in.after.At - stepMargin, To: in.after.At + stepMargin}}
}

// hasDecisiveCode reports whether the search has narrowed down to a few steps, of which the last is no fault.
func (in *investigation) hasDecisiveCode() bool {
	found, _ := in.describeDecisiveStep()
	return in.isDecisive() && found != diagnosis.Fault && in.after.At-in.before.At <= stepMargin
}

// runningEvidence shows the goroutines that ran closest to the decisive step, in one process.
func (in *investigation) runningEvidence() evidence {
	ev := evidence{title: "Running around the decisive step", limit: shortList}
	if !in.hasDecisiveCode() {
		return ev
	}

	near := in.events(func(e trace.Event) bool {
		return (e.At-in.after.At).Abs() <= stepMargin && len(in.code.stackOf(e)) > 0
	})
	distance := func(e trace.Event) uint64 { return max(e.Step, in.after.Step) - min(e.Step, in.after.Step) }
	slices.SortStableFunc(near, func(a, b trace.Event) int { return cmp.Compare(distance(a), distance(b)) })

	seen := map[goroutineID]bool{}
	for _, e := range near {
		if seen[goroutineOf(e)] || e.Process != near[0].Process || e.Kind == trace.Freeze && e.Step != in.after.Step {
			continue
		}
		seen[goroutineOf(e)] = true

		when := "in"
		switch steps := textfmt.Count(int(distance(e)), "step"); {
		case e.Step < in.after.Step:
			when = steps + " before"
		case e.Step > in.after.Step:
			when = steps + " after"
		}
		text := fmt.Sprintf("At %s, %s was here, %s the step from which %s continuations fail.",
			facts.Seconds(e.At), goroutineName(e), when, in.after)
		o := observation{text: text, calls: in.code.callTree(in.recentCalls(e), mainCallsMax)}

		// A step of a client program only decides whether its operations show the failure.
		if e.Step == in.after.Step && e.Node != trace.ClientHost {
			o.site = in.code.stackOf(e)
		}
		ev.add(o)
	}
	return ev
}

// recentCalls returns the events of the step of e, after those of its goroutine during burstTime. A race is often lost a
// few steps before nothing can go right any more.
func (in *investigation) recentCalls(e trace.Event) []trace.Event {
	calls := in.events(func(other trace.Event) bool {
		return goroutineOf(other) == goroutineOf(e) && other.Step <= e.Step && e.At-other.At <= burstTime
	})
	for i, call := range calls {
		if call.Step < e.Step && (call.Kind == trace.Resume || call.Kind == trace.Stop) {
			calls[i].Kind = trace.Pass // only the last step's ends get a note
		}
	}
	return calls
}

// stall is a period in which a goroutine was frozen.
type stall struct {
	trace.Event
	end time.Duration
}

func (in *investigation) stalls() []stall {
	var all []stall
	frozen := map[goroutineID]int{} // indexes of all
	for _, e := range in.trace.Events {
		i, isFrozen := frozen[goroutineOf(e)]
		switch {
		case e.Kind == trace.Freeze && !isFrozen:
			frozen[goroutineOf(e)] = len(all)
			all = append(all, stall{Event: e})
		case e.Kind == trace.Resume && isFrozen:
			all[i].end = e.At
			delete(frozen, goroutineOf(e))
		}
	}
	last := map[int]time.Duration{}
	for _, e := range in.trace.Events {
		last[e.Process] = e.At
	}
	for id, i := range frozen { // these died frozen
		all[i].end = last[id.process]
	}
	return all
}

// stalledEvidence shows the goroutines that a stall held when the failure became certain, or shortly before. Those that
// it caught deepest in their work come first.
func (in *investigation) stalledEvidence() evidence {
	ev := evidence{title: "Stalled", limit: longList}
	stalls := slices.DeleteFunc(in.stalls(), func(s stall) bool {
		return !in.isDecisive() || s.Step > in.after.Step || s.end < in.after.At-stallMargin || s.end-s.At < stepMargin
	})
	slices.SortStableFunc(stalls, func(a, b stall) int {
		return cmp.Compare(len(in.code.stackOf(b.Event)), len(in.code.stackOf(a.Event)))
	})

	for _, s := range stalls {
		text := fmt.Sprintf("%s, %s:", goroutineName(s.Event), describePeriod(s.At, s.end))
		ev.add(observation{text: text, calls: in.code.callChain(in.code.stackOf(s.Event), stalledCallsMax)})
	}
	return ev
}
