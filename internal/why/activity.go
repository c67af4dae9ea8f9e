package why

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/gosim/trace"
)

// This file shows the code that ran during the operations of a violation, before a death, or in a hang.
//
// It does not say which goroutine served an operation. The history names no connections, and a node serves several
// requests at once, so that would be a guess.

const (
	// deathTime is how long before a death all steps are traced, and busyTime how long before the end of a hang.
	deathTime = 100 * time.Millisecond
	busyTime  = time.Second
)

// period is a part of the run of which the replay records every step.
type period struct {
	trace.Window
	node history.NodeID // whose code is shown; empty for all nodes
	name string         // such as "before its death"
}

// watchedPeriods returns the periods that the verdict is about.
func (in *investigation) watchedPeriods() (periods []period) {
	isWatched := map[int]bool{}
	for _, op := range []*history.Op{in.read, in.write, in.returnedWrite()} {
		if op != nil && !isWatched[op.ID] {
			isWatched[op.ID] = true
			during := trace.Window{From: op.Start, To: min(op.End, in.end())}
			periods = append(periods, period{during, op.Node, "during " + op.Subject()})
		}
	}

	for _, death := range in.facts.Deaths {
		if in.isAboutDeath() && death.At > 0 {
			before := trace.Window{From: death.At - deathTime, To: death.At}
			periods = append(periods, period{before, death.Node, fmt.Sprintf("before %s died", death.Node)})
		}
	}

	if in.isStuck() {
		end := in.replayEnd()
		periods = append(periods, period{trace.Window{From: end - busyTime, To: end}, "", "at the end of the replay"})
	}
	return periods
}

// activityEvidence shows the call trees of a period. Goroutines of one node that have the same outermost function share
// a tree, and the tree with the latest event comes first.
func (in *investigation) activityEvidence(p period) evidence {
	ev := evidence{title: fmt.Sprintf("Code that ran %s, %s", p.name, describePeriod(p.From, p.To)), limit: longList}
	events := in.events(func(e trace.Event) bool {
		isOnNode := e.Node == string(p.node) || p.node == "" && e.Node != trace.ClientHost
		return isOnNode && p.From <= e.At && e.At <= p.To && len(in.code.stackOf(e)) > 0
	})

	groups := groupBy(events, func(e trace.Event) [2]string {
		stack := in.code.stackOf(e)
		return [2]string{e.Node, stack[len(stack)-1].Function}
	})
	slices.SortStableFunc(groups, func(a, b []trace.Event) int { return cmp.Compare(b[len(b)-1].Step, a[len(a)-1].Step) })

	for _, group := range groups {
		goroutines := textfmt.Count(len(groupBy(group, goroutineOf)), "goroutine")
		steps := textfmt.Count(len(groupBy(group, func(e trace.Event) uint64 { return e.Step })), "step")
		text := fmt.Sprintf("%s of %s, in %s:", goroutines, group[0].Node, steps)
		ev.add(observation{text: text, calls: in.code.callTree(group, mainCallsMax)})
	}
	return ev
}
