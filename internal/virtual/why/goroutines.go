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

// stepWindows returns the periods in which the sections on goroutines need all steps.
func (in *investigation) stepWindows() []trace.Window {
	var windows []trace.Window
	for _, kill := range in.events(func(e trace.Event) bool { return e.Kind == trace.Kill }) {
		windows = append(windows, trace.Window{From: kill.At, To: kill.At})
	}
	if in.isStuck() {
		windows = append(windows, trace.Window{From: in.end() - busyTime, To: in.end()})
	}
	if in.hasMoment() {
		windows = append(windows, trace.Window{From: in.after.At - stepMargin, To: in.after.At + stepMargin})
	}
	return windows
}

// latestKills returns the kills of the latest fault that had begun when the failure became certain. At a crash point,
// they come some time after its beginning.
func (in *investigation) latestKills() []trace.Event {
	faults := in.faultsBegun()
	if len(faults) == 0 || !in.hasMoment() {
		return nil
	}
	f := faults[len(faults)-1]
	return in.events(func(e trace.Event) bool { return e.Kind == trace.Kill && f.Start <= e.At && e.At <= f.SeenAt })
}

// runningSection shows the goroutines that ran closest to the decisive step, in one process.
func (in *investigation) runningSection() diagnosis.Section {
	section := diagnosis.Section{Title: "Running"}
	found, _ := in.describeDecisiveStep()
	if !in.hasMoment() || found == diagnosis.Fault || in.after.At-in.before.At > stepMargin {
		return section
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
		when := "in that step"
		switch steps := textfmt.Count(int(distance(e)), "step"); {
		case e.Step < in.after.Step:
			when = steps + " earlier"
		case e.Step > in.after.Step:
			when = steps + " later"
		}
		limit := otherCallsMax
		if len(section.Items) == 0 {
			limit = mainCallsMax
		}
		text := fmt.Sprintf("%s, %s, with its calls just before:", goroutineName(e), when)
		appendItem(&section, goroutinesShown, text, in.code.callTree(in.recentCalls(e), limit))
	}
	return section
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

// stalledSection shows the goroutines that a stall held when the failure became certain, or shortly before. Those that
// it caught deepest in their work come first.
func (in *investigation) stalledSection() diagnosis.Section {
	section := diagnosis.Section{Title: "Stalled"}
	stalls := slices.DeleteFunc(in.stalls(), func(s stall) bool {
		return !in.hasMoment() || s.Step > in.after.Step || s.end < in.after.At-stallMargin || s.end-s.At < stepMargin
	})
	slices.SortStableFunc(stalls, func(a, b stall) int {
		return cmp.Compare(len(in.code.stackOf(b.Event)), len(in.code.stackOf(a.Event)))
	})
	for _, s := range stalls {
		text := fmt.Sprintf("%s, from %s to %s:", goroutineName(s.Event), facts.Seconds(s.At), facts.Seconds(s.end))
		appendItem(&section, waitersShown, text, in.code.callChain(in.code.stackOf(s.Event), stalledCallsMax))
	}
	return section
}

// panicSection shows the stacks with which nodes died.
func (in *investigation) panicSection() diagnosis.Section {
	section := diagnosis.Section{Title: "Panics"}
	for _, death := range in.deaths() {
		if goroutines := gostack.Parse(strings.Join(death.Trace, "\n")); len(goroutines) > 0 {
			text := fmt.Sprintf("%s: %s", death.Node, textfmt.Truncate(death.Line, 2*sourceRunesMax))
			appendItem(&section, goroutinesShown, text, in.code.callChain(goroutines[0].Stack.Own(), otherCallsMax))
		}
	}
	return section
}

func (in *investigation) deaths() []facts.Death {
	return cmp.Or(in.run.Result.Facts, &facts.Facts{}).Deaths
}
