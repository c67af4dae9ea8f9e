package why

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"senkei/internal/base/gostack"
	"senkei/internal/virtual/trace"
)

// This file tells usual code from rare code, by the profile of the run until its failure showed.

// profile indexes the visits of a trace by their stacks. Stacks are alike if their own frames are.
type profile struct {
	usages map[string]*usage // by keyOf
	end    time.Duration     // of the last visit
}

// usage holds the visits to one stack.
type usage struct {
	visits  []trace.Visit
	moments map[time.Duration]bool // the multiples of trace.VisitGap that they touch
	// isInService is set unless all visits belong to the start of their process.
	isInService bool
}

func keyOf(stack gostack.Stack) string { return fmt.Sprint(stack) }

func newProfile(t trace.Trace, c *code) profile {
	started := map[int]time.Duration{}
	for _, e := range t.Events {
		if e.Kind == trace.Start {
			started[e.Process] = e.At
		}
	}

	p := profile{usages: map[string]*usage{}}
	byIndex := make([]*usage, len(c.stacks))
	for i, stack := range c.stacks {
		key := keyOf(stack)
		if p.usages[key] == nil {
			p.usages[key] = &usage{moments: map[time.Duration]bool{}}
		}
		byIndex[i] = p.usages[key]
	}

	for _, v := range t.Visits {
		p.end = max(p.end, v.To)

		u := byIndex[v.Stack]
		u.visits = append(u.visits, v)
		u.isInService = u.isInService || !isStartup(v, started[v.Process])
		for moment := v.From / trace.VisitGap; moment <= v.To/trace.VisitGap; moment++ {
			u.moments[moment] = true
		}
	}
	return p
}

// isStartup reports whether a visit belongs to the start of its process. The main goroutine may take long for that,
// while the others serve already.
func isStartup(v trace.Visit, started time.Duration) bool {
	const othersTime = 10 * time.Millisecond
	return v.To <= 0 || v.To-started <= othersTime || v.Goroutine == mainGoroutine && v.To-started <= startTime
}

// usageOf returns the usage of a stack, which is empty if the trace lacks it.
func (p profile) usageOf(stack gostack.Stack) *usage { return cmp.Or(p.usages[keyOf(stack)], &usage{}) }

// scarcity returns 1 for a stack that was seen at only one moment of the run, and 0 for one that was seen all the time.
//
// It is the inverse document frequency, with the run's tenths of a second as documents: a stack that is in 10 of 100
// has the scarcity 0.5. The nodes are pooled, because a follower's usual code is usual for the store.
func (p profile) scarcity(stack gostack.Stack) float64 {
	seen := max(1, len(p.usageOf(stack).moments))
	all := max(2, int(p.end/trace.VisitGap))
	return max(0, 1-math.Log(float64(seen))/math.Log(float64(all)))
}

// rarity is the scarcity of a stack, unless it belongs to a process's start. Such code is scarce, but it is well tried.
func (p profile) rarity(stack gostack.Stack) float64 {
	const startupFactor = 0.25

	if u := p.usageOf(stack); len(u.visits) > 0 && !u.isInService {
		return startupFactor * p.scarcity(stack)
	}
	return p.scarcity(stack)
}

// rate returns how many events a second had the stack during a period, on all nodes.
func (p profile) rate(stack gostack.Stack, during trace.Window) float64 {
	var events float64
	for _, v := range p.usageOf(stack).visits {
		events += float64(v.Count) * shareWithin(v, during)
	}
	return events / max(during.To-during.From, trace.VisitGap).Seconds()
}

// shareWithin returns the part of a visit that lies in a period.
func shareWithin(v trace.Visit, period trace.Window) float64 {
	overlap := min(v.To, period.To) - max(v.From, period.From)
	return max(0, float64(overlap+1)/float64(v.To-v.From+1))
}

// visitsIn returns the visits of the store's code that overlap a period and pass a test, the latest first.
func (in *investigation) visitsIn(period trace.Window, keep func(trace.Visit) bool) []trace.Visit {
	var visits []trace.Visit
	for _, v := range in.trace.Visits {
		if shareWithin(v, period) > 0 && len(in.code.stacks[v.Stack]) > 0 && keep(v) {
			visits = append(visits, v)
		}
	}

	slices.SortStableFunc(visits, func(a, b trace.Visit) int { return cmp.Compare(b.Step, a.Step) })
	return visits
}
