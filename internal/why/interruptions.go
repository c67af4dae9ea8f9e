package why

import (
	"fmt"
	"slices"
	"time"

	"senkei/harness/record/facts"
	"senkei/internal/gosim/trace"
)

// This file finds the work on files that a kill interrupted.

const (
	lastCallsShown = 6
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

// shownKills returns the latest kills, after the latest of the node that the verdict names.
func (in *investigation) shownKills() []trace.Event {
	kills := in.latestKills()
	if len(kills) == 0 {
		return nil
	}

	var named string
	if in.read != nil {
		named = string(in.read.Node)
	} else if in.isAboutDeath() {
		named = string(in.crashes()[0].Node)
	}

	last := kills[len(kills)-1]
	own := in.events(func(e trace.Event) bool { return e.Kind == trace.Kill && e.Node == named && e.Step <= last.Step })
	latestOwn := filter(own, func(e trace.Event) bool { return e.At == own[len(own)-1].At })
	return append(latestOwn, filter(kills, func(e trace.Event) bool { return e.Node != named })...)
}

// interruptionEvidence shows the calls on files that the latest kills interrupted, and those just before.
func (in *investigation) interruptionEvidence() evidence {
	ev := evidence{title: "The last calls on files before a node was killed", limit: shortList}
	for _, kill := range in.shownKills() {
		killed := fmt.Sprintf("%s was killed at %s", kill.Node, facts.Seconds(kill.At))

		held := in.heldByDisk(kill)
		for _, wait := range held {
			ev.add(in.code.observe(wait, killed+" while it waited for the disk here, so this call never took effect."))
		}

		calls := in.events(func(e trace.Event) bool {
			return e.Process == kill.Process && isChange(e) && e.Kind != trace.EndSync && kill.At-e.At < stallMargin
		})
		if len(calls) == 0 {
			continue
		}
		calls = calls[max(0, len(calls)-lastCallsShown):]

		if last := calls[len(calls)-1]; len(held) > 0 || kill.At-last.At < interruptionMargin {
			text := fmt.Sprintf("%s. Its last change or sync of a file began here at %s, on `%s`.",
				killed, facts.Seconds(last.At), last.Path)
			ev.add(observation{text: text, calls: in.code.callTree(calls, mainCallsMax), site: in.code.stackOf(last)})
		}
	}
	return ev
}

// The overlay's functions in which a call waits for a slow disk or at a crash point, and in which a change of a name
// or a size does so.
const (
	waitingFunction  = "syscall.simAskDisk"
	changingFunction = "syscall.(*simTrap).announce"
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
