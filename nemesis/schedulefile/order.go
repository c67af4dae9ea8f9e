package schedulefile

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/nemesis"
)

// This file finds the steps of a handwritten schedule that overtake or interrupt an earlier one. All steps wait from the
// start of the run, whereas many authors take "after" to count from the step above.

// stepOrder follows the steps of a schedule in their written order.
type stepOrder struct {
	starts []time.Duration // for each step so far, the time before which it cannot begin
	last   *parsedStep     // the step with the latest of those times

	// meantEnd is when the previous step would end if each plain time under "after" counted from the step above.
	meantEnd        time.Duration
	dependsOnEvents bool // meantEnd is unknown
}

// add takes in the next step, and returns a note if it overtakes or interrupts an earlier one.
func (o *stepOrder) add(d *parsedStep) (note string) {
	waits, start := d.waits(), o.earliestStart(d)
	onlyPauses := len(waits) > 0 && !slices.ContainsFunc(waits, func(e nemesis.Event) bool { return !isPause(e) })

	if o.last != nil && len(waits) > 0 && !slices.ContainsFunc(waits, needsFault) {
		// Equal times are the typical chain of "after: 2s". A step that also waits for an event begins a little later.
		latest := o.starts[o.last.number-1]
		overtakes := start < latest || start == latest && onlyPauses

		// A fault that begins with the run is a background for the others, and counting from its start changes nothing.
		interrupts := onlyPauses && latest > 0 && (start < latest+o.last.For || d.endsFault)

		if overtakes || interrupts {
			note = fmt.Sprintf("line %d does not wait for line %d, because `after` counts from the start of the run: "+
				"to count from the previous step, write `%s`", d.line(), o.last.line(), o.correction(d, onlyPauses))
		}
	}

	if onlyPauses {
		o.meantEnd += start + d.For
	} else {
		o.meantEnd, o.dependsOnEvents = start+d.For, len(d.After) > 0
	}
	o.starts = append(o.starts, start)
	if o.last == nil || start >= o.starts[o.last.number-1] {
		o.last = d
	}
	return note
}

// earliestStart returns the time at which d would begin if no event took longer than the schedule says.
func (o *stepOrder) earliestStart(d *parsedStep) time.Duration {
	at := d.At
	for _, e := range d.After {
		pause, _ := e.Pause()
		at += pause

		if n := e.Step(); n > 0 && n <= len(o.starts) {
			at = max(at, o.starts[n-1])
			other := d.file.steps[n-1]
			if e != nemesis.OfStep(n, nemesis.Begins) && e != nemesis.OfStep(n, nemesis.Holds) && len(other.EndsAfter) == 0 {
				at = max(at, o.starts[n-1]+other.For-other.forSpread)
			}
		}
	}
	return at
}

// correction returns the field with which d follows the previous step.
func (o *stepOrder) correction(d *parsedStep, onlyPauses bool) string {
	if onlyPauses && !o.dependsOnEvents {
		return "at: " + (o.meantEnd + o.earliestStart(d)).String()
	}

	previous := d.file.steps[d.number-2]
	first := nemesis.OfStep(previous.number, nemesis.Ends)
	switch {
	case previous.Fault == nil:
		first = nemesis.Event(o.meantEnd.String())
	case previous.For == 0:
		first = nemesis.OfStep(previous.number, nemesis.Holds)
	}

	events := []string{string(first)}
	for _, e := range d.waits() {
		events = append(events, string(e))
	}
	return "after: [" + strings.Join(events, ", ") + "]"
}

// waits returns the events under the step's "after". It returns nil if "at" says from when the step waits.
func (d *parsedStep) waits() nemesis.Events {
	switch {
	case d.afterAsAt:
		return nemesis.Events{nemesis.Event(d.At.String())}
	case d.has("at"):
		return nil
	}
	return d.After
}

func isPause(e nemesis.Event) bool {
	_, ok := e.Pause()
	return ok
}

// needsFault reports whether e may fail to occur in a healthy cluster, so that a step which waits for it may well be
// waiting for an earlier step.
func needsFault(e nemesis.Event) bool {
	return !isPause(e) && e != nemesis.Write && e != nemesis.Uncommitted && e != nemesis.Rejoined
}
