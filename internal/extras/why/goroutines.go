package why

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"senkei/internal/base/gostack"
	"senkei/internal/base/textfmt"
	"senkei/internal/check/diagnosis"
	"senkei/internal/check/facts"
	"senkei/internal/virtual/trace"
)

// This file says what the goroutines did when the failure became certain.

const (
	// stepMargin is how long before and after the decisive step all steps are traced.
	stepMargin = 50 * time.Millisecond
	// burstTime is how far back the calls of a running goroutine are shown.
	burstTime = 10 * time.Millisecond
	// stallMargin is how long before that step a stall may have ended, and still be shown.
	stallMargin = 2 * time.Second
	// A section shows so many goroutines that ran, or that were stalled or blocked.
	goroutinesShown = 3
	waitersShown    = 8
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
func (in *investigation) runningEvidence() *evidence {
	ev := newEvidence("Running")
	if !in.hasDecisiveCode() {
		return ev
	}

	near := in.events(func(e trace.Event) bool {
		return (e.At-in.after.At).Abs() <= stepMargin && len(in.code.stackOf(e)) > 0 && e.Kind != trace.Request
	})
	distance := func(e trace.Event) uint64 { return max(e.Step, in.after.Step) - min(e.Step, in.after.Step) }
	slices.SortStableFunc(near, func(a, b trace.Event) int { return cmp.Compare(distance(a), distance(b)) })
	seen := map[goroutineID]bool{}
	for _, e := range near {
		if seen[goroutineOf(e)] || e.Process != near[0].Process || e.Kind == trace.Freeze && e.Step != in.after.Step {
			continue
		}
		seen[goroutineOf(e)] = true
		when := "in that step"
		switch steps := textfmt.Count(int(distance(e)), "step"); {
		case e.Step < in.after.Step:
			when = steps + " earlier"
		case e.Step > in.after.Step:
			when = steps + " later"
		}
		limit := otherCallsMax
		if len(ev.Items) == 0 {
			limit = mainCallsMax
		}
		text := fmt.Sprintf("%s, %s, with its calls just before:", goroutineName(e), when)
		appendItem(&ev.Section, goroutinesShown, text, in.code.callTree(in.recentCalls(e), limit))

		// A step of a client program only decides whether its operations show the failure.
		if len(seen) <= goroutinesShown && e.Node != trace.ClientHost {
			in.addRunning(ev, e, len(seen))
		}
	}
	return ev
}

// addRunning adds the clues on the goroutine of e, which is the nth closest to the decisive step.
func (in *investigation) addRunning(ev *evidence, e trace.Event, nth int) {
	const earlierFactor, nearbyFactor = 0.8, 0.7

	factor := 1.0
	text := fmt.Sprintf("%s ran this at %s, close to the step that decided the run.", e.Node, facts.Seconds(e.At))
	if nth > 1 {
		factor = nearbyFactor
	} else if in.isExact {
		text = fmt.Sprintf("%s ran this at %s, in the step that decided the run: %s continuations fail from before it, "+
			"and %s from after.", e.Node, facts.Seconds(e.At), in.before, in.after)
		if in.before.Passed == 0 {
			text += " But none passes from before it."
		}
	}

	for _, call := range in.recentCalls(e) {
		weight := factor * in.weighDecisive(in.code.stackOf(call))
		if call.Step < e.Step {
			weight *= earlierFactor
		}
		ev.add(clue{weight: weight, stack: in.code.stackOf(call), text: text})
	}
}

// weighDecisive returns the weight of a stack in the decisive step.
//
// The last chance to avoid a failure often falls into innocent code that runs all the time, such as a heartbeat. So the
// weight grows with the rarity of the code, and with the rise in failures that the step brought.
func (in *investigation) weighDecisive(stack gostack.Stack) float64 {
	const inexactFactor = 0.7

	factor := (1 + failureRate(in.after) - failureRate(in.before)/2) / 2
	if !in.isExact {
		factor *= inexactFactor
	}
	return factor * (plausible + (direct-plausible)*in.profile.rarity(stack))
}

// consequenceEvidence shows the first goroutines of other nodes that the decisive step led to. A step often decides by
// sending a message, which is right, and which its receiver mishandles.
func (in *investigation) consequenceEvidence() *evidence {
	const receiversMax, receiverFactor = 2, 0.8

	ev := newEvidence("What that step led to on other nodes")
	first, ok := in.firstEvent(func(e trace.Event) bool { return e.Step == in.after.Step && isOfNode(e) })
	if !ok || !in.hasDecisiveCode() {
		return ev
	}

	followed := map[goroutineID]bool{goroutineOf(first): true}
	steps := map[uint64]bool{}
	var receivers []goroutineID
	calls := map[goroutineID][]trace.Event{}
	for _, e := range in.events(func(e trace.Event) bool { return isOfNode(e) && e.Step >= first.Step && e.At-first.At <= stepMargin }) {
		id := goroutineOf(e)
		isWoken := (e.Kind == trace.Resume || e.Kind == trace.Relay) && steps[e.Waker]
		if !followed[id] && !isWoken {
			continue
		}
		followed[id], steps[e.Step] = true, true

		if e.Node != first.Node && len(in.code.stackOf(e)) > 0 && !in.code.isAccepting(e) && e.Kind != trace.Resume {
			if len(calls[id]) == 0 {
				receivers = append(receivers, id)
			}
			calls[id] = append(calls[id], e)
		}
	}

	for _, id := range receivers[:min(len(receivers), receiversMax)] {
		e := calls[id][0]
		appendItem(&ev.Section, receiversMax, goroutineName(e)+":", in.code.callTree(calls[id], otherCallsMax))

		text := fmt.Sprintf("%s ran this at %s, on a message that followed from the step of %s which decided the run.",
			e.Node, facts.Seconds(e.At), first.Node)
		for _, call := range calls[id] {
			ev.add(clue{weight: receiverFactor * in.weighDecisive(in.code.stackOf(call)), stack: in.code.stackOf(call), text: text})
		}
	}
	return ev
}

func failureRate(s diagnosis.Share) float64 { return float64(s.Failed) / float64(max(1, s.Runs())) }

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
func (in *investigation) stalledEvidence() *evidence {
	ev := newEvidence("Stalled")
	stalls := slices.DeleteFunc(in.stalls(), func(s stall) bool {
		return !in.isDecisive() || s.Step > in.after.Step || s.end < in.after.At-stallMargin || s.end-s.At < stepMargin
	})
	slices.SortStableFunc(stalls, func(a, b stall) int {
		return cmp.Compare(len(in.code.stackOf(b.Event)), len(in.code.stackOf(a.Event)))
	})

	for _, s := range stalls {
		period := fmt.Sprintf("from %s to %s", facts.Seconds(s.At), facts.Seconds(s.end))
		stack := in.code.stackOf(s.Event)
		appendItem(&ev.Section, waitersShown, fmt.Sprintf("%s, %s:", goroutineName(s.Event), period), in.code.callChain(stack, stalledCallsMax))

		// Among many stalled goroutines, any single one says little.
		weight := weak + (plausible-weak)/float64(len(stalls))
		text := fmt.Sprintf("A stall held a goroutine of %s here, %s.", s.Node, period)
		ev.add(clue{weight: weight, stack: stack, text: text, isAboutLine: true})
	}
	return ev
}
