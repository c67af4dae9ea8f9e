package why

import (
	"fmt"
	"slices"
	"time"

	"senkei/internal/base/gostack"
	"senkei/internal/check/diskloss"
	"senkei/internal/check/facts"
	"senkei/internal/virtual/trace"
)

// This file finds the work on files that a kill interrupted, and the code that read those files at the restart.

const (
	interruptionsShown = 3
	lastCallsShown     = 6
	// interruptionMargin is how long before a kill the last call on a file may have begun, and still be shown.
	interruptionMargin = 300 * time.Millisecond
)

// latestKills returns the kills of the latest fault that had begun when the failure became certain, and that killed a
// node. At a crash point, they come some time after its beginning.
func (in *investigation) latestKills() []trace.Event {
	for _, f := range slices.Backward(in.faultsBegun()) {
		kills := in.events(func(e trace.Event) bool {
			return e.Kind == trace.Kill && e.Node != trace.ClientHost && f.Start <= e.At && e.At <= f.SeenAt
		})
		if len(kills) > 0 {
			return kills
		}
	}
	return nil
}

// suspectKills returns the latest kills, after the culprit's own latest.
func (in *investigation) suspectKills(culprit string) []trace.Event {
	kills := in.latestKills()
	if len(kills) == 0 {
		return nil
	}

	last := kills[len(kills)-1]
	own := in.events(func(e trace.Event) bool { return e.Kind == trace.Kill && e.Node == culprit && e.Step <= last.Step })
	others := slices.DeleteFunc(kills, func(e trace.Event) bool { return e.Node == culprit })
	return slices.Concat(slices.DeleteFunc(own, func(e trace.Event) bool { return e.At < own[len(own)-1].At }), others)
}

// killFactor returns how much the clues on a kill count. One that came before the missed write, or long before a death,
// has probably done no harm, unless the search has found it.
func (in *investigation) killFactor(kill trace.Event, culprit string) float64 {
	const unrelatedFactor = 0.5

	factor := nodeFactor(kill.Node, culprit)
	isDecisive := in.isDecisive() && (in.after.At-kill.At).Abs() <= stallMargin
	isBetween := in.write != nil && kill.At >= in.write.Start
	diedAtStart := slices.ContainsFunc(in.crashes(), func(c crash) bool { return c.isAtStart && c.exit.Node == kill.Node })
	if !isDecisive && !isBetween && !diedAtStart {
		factor *= unrelatedFactor
	}
	return factor
}

// interruptionEvidence shows the work on files that the latest kills may have interrupted, unless a loss explains the
// failure. A kill usually meets an append to the log, which is harmless, so rare calls weigh more.
func (in *investigation) interruptionEvidence(losses []*loss, culprit string) *evidence {
	const earlierFactor, finishedFactor = 0.9, 0.7

	ev := newEvidence("The last calls on files before a node was killed")
	if slices.ContainsFunc(losses, (*loss).matters) {
		return ev
	}
	weigh := func(stack gostack.Stack) float64 { return weak + (direct-weak)*in.profile.rarity(stack) }

	for _, kill := range in.suspectKills(culprit) {
		factor := in.killFactor(kill, culprit)
		calls := in.events(func(e trace.Event) bool {
			return e.Process == kill.Process && isChange(e) && e.Kind != trace.EndSync && kill.At-e.At < stallMargin
		})
		calls = calls[max(0, len(calls)-lastCallsShown):]
		held := in.heldByDisk(kill)

		if len(calls) > 0 && (len(held) > 0 || kill.At-calls[len(calls)-1].At < interruptionMargin) {
			text := fmt.Sprintf("%s died at %s. Until %s, it began:", kill.Node, facts.Seconds(kill.At), facts.Seconds(calls[len(calls)-1].At))
			appendItem(&ev.Section, interruptionsShown, text, in.code.callTree(calls, mainCallsMax))

			recency := 1.0
			for _, call := range slices.Backward(calls) {
				stack := in.code.stackOf(call)
				weight := weigh(stack) * factor * recency
				if !in.wasUnderWay(call, kill) {
					weight *= finishedFactor
				}
				text := fmt.Sprintf("%s was killed at %s. One of its last calls on files was here, %s before, on `%s`.",
					kill.Node, facts.Seconds(kill.At), describeGap(kill.At-call.At), call.Path)
				ev.add(clue{weight: weight, stack: stack, text: text})
				recency *= earlierFactor
			}
			in.addEmptied(ev, calls, kill, factor)
		}

		for _, wait := range held {
			stack := in.code.stackOf(wait)
			text := fmt.Sprintf("%s still waited for the disk, so this call never took effect:", goroutineName(wait))
			appendItem(&ev.Section, interruptionsShown, text, in.code.callChain(stack, otherCallsMax))

			text = fmt.Sprintf("%s was killed here at %s, while it waited for the disk.", kill.Node, facts.Seconds(kill.At))
			ev.add(clue{weight: max(plausible, weigh(stack)) * factor, stack: stack, text: text})
			in.addHalfDone(ev, calls, wait, factor)
		}
	}
	return ev
}

// addEmptied adds the call that emptied a file in order to write it anew, if the kill came in between. However often that
// code runs, it then leaves neither the old content nor the new.
func (in *investigation) addEmptied(ev *evidence, calls []trace.Event, kill trace.Event, factor float64) {
	for i, call := range calls {
		isRefilled := slices.ContainsFunc(calls[i+1:], func(later trace.Event) bool { return later.Path == call.Path })
		if call.Kind == trace.Truncate && call.Size > 0 && !isRefilled && in.wasUnderWay(call, kill) {
			text := fmt.Sprintf("%s discarded %s of `%s` here, and was killed at %s, before it wrote to the file again.",
				kill.Node, diskloss.Size(call.Size), call.Path, facts.Seconds(kill.At))
			ev.add(clue{weight: direct * factor, stack: in.code.stackOf(call), text: text, isExact: true})
		}
	}
}

// addHalfDone adds the function that had made one change and was held before its next, if the node read the changed file
// at its restart. That function chose the order of the two changes, whichever helpers made them.
func (in *investigation) addHalfDone(ev *evidence, calls []trace.Event, held trace.Event, factor float64) {
	if in.code.goroutines[held.Stack].Stack.Has(syncingFunction) {
		return
	}

	for _, call := range slices.Backward(calls) {
		if goroutineOf(call) != goroutineOf(held) || call.Kind == trace.BeginSync {
			continue
		}
		file := fileOf(call)
		_, wasRead := in.firstEvent(func(e trace.Event) bool { return e.Kind == trace.Open && fileOf(e) == file && e.Step > held.Step })

		// The stacks agree from the outside in, up to the function that has made one call and is at another.
		done, next := in.code.stackOf(call), in.code.stackOf(held)
		for len(done) > 0 && len(next) > 0 && done[len(done)-1] == next[len(next)-1] {
			done, next = done[:len(done)-1], next[:len(next)-1]
		}
		if wasRead && len(done) > 0 && len(next) > 0 && done[len(done)-1].Function == next[len(next)-1].Function {
			text := fmt.Sprintf("%s had changed `%s` from line %d, and was killed before the change from here.",
				held.Node, file.Path, done[len(done)-1].Line)
			ev.add(clue{weight: direct * factor, stack: in.code.stackOf(held)[len(next)-1:], text: text, isExact: true})
		}
		return
	}
}

// wasUnderWay reports whether the goroutine of a call was still busy with files, or stalled, when it was killed.
func (in *investigation) wasUnderWay(call, kill trace.Event) bool {
	return slices.ContainsFunc(in.trace.Waits, func(w trace.Event) bool {
		isAtRest := in.code.isWaitForOthers(w) || in.code.goroutines[w.Stack].Stack.Has("internal/poll.runtime_pollWait")
		return w.Process == kill.Process && w.Goroutine == call.Goroutine && !isAtRest
	})
}

// recoveryEvidence shows the code with which the culprit read its files at its last start before the failure. It may have
// ignored what they held.
func (in *investigation) recoveryEvidence(losses []*loss, culprit string) *evidence {
	ev := newEvidence("The files that a node read as it restarted")
	kills := in.suspectKills(culprit)
	if len(kills) == 0 || kills[0].Node != culprit || slices.ContainsFunc(losses, (*loss).matters) {
		return ev
	}
	kill := kills[0]

	// If the start has failed, the stack of the death is the better clue to the reader.
	weight := plausible * in.killFactor(kill, culprit)
	if slices.ContainsFunc(in.crashes(), func(c crash) bool { return c.isOnMain && c.exit.Node == culprit }) {
		weight = weak
	}

	earlier := in.events(func(e trace.Event) bool { return e.Node == culprit && isChange(e) && e.Step < kill.Step })
	start, _ := in.firstEvent(func(e trace.Event) bool { return e.Kind == trace.Start && e.Node == culprit && e.Step > kill.Step })

	// A node that has saved the missed write should have got it back.
	var saved string
	if in.write != nil && slices.ContainsFunc(earlier, func(e trace.Event) bool {
		return e.Kind == trace.Write && in.write.Start <= e.At && e.At <= in.write.End
	}) {
		saved = " It had written to a file during the missed write."
		weight = max(weight, strong)
	}

	for _, e := range in.events(func(e trace.Event) bool { return e.Kind == trace.Open && e.Process == start.Process }) {
		if hasData(in.lastWriters(e.Path, earlier)) && e.At-start.At <= startTime {
			text := fmt.Sprintf("%s opened `%s` here as it restarted at %s.", culprit, e.Path, facts.Seconds(start.At))
			ev.add(clue{weight: weight, stack: in.code.stackOf(e), text: text + saved})
		}
	}
	if hasOpened := len(ev.clues) > 0; !hasOpened && in.write != nil && in.write.Start <= kill.At && start.Kind != 0 {
		in.addUnloaded(ev, start, earlier)
	}

	in.listClues(ev, goroutinesShown)
	return ev
}

// The overlay's functions in which a call waits for a slow disk or at a crash point, and in which a change of a name
// or a size, or a sync, does so.
const (
	waitingFunction  = "syscall.simAskDisk"
	changingFunction = "syscall.(*simTrap).announce"
	syncingFunction  = "syscall.simSync"
)

// heldByDisk returns the goroutines that waited for the disk when their process was killed.
func (in *investigation) heldByDisk(kill trace.Event) []trace.Event {
	return slices.DeleteFunc(slices.Clone(in.trace.Waits), func(w trace.Event) bool {
		return w.Process != kill.Process || !in.code.goroutines[w.Stack].Stack.Has(waitingFunction)
	})
}

// dropHeldChanges removes from the trace the changes of names and sizes that were announced, but never made.
func (in *investigation) dropHeldChanges() {
	held := map[goroutineID]bool{}
	for i, e := range slices.Backward(in.trace.Events) {
		switch {
		case e.Kind == trace.Kill:
			for _, wait := range in.heldByDisk(e) {
				held[goroutineOf(wait)] = in.code.goroutines[wait.Stack].Stack.Has(changingFunction)
			}
		case isChange(e) && held[goroutineOf(e)]:
			delete(held, goroutineOf(e))
			in.trace.Events = slices.Delete(in.trace.Events, i, i+1)
		}
	}
}
