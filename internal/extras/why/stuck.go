package why

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"senkei/history"
	"senkei/internal/base/gostack"
	"senkei/internal/base/textfmt"
	"senkei/internal/check/diagnosis"
	"senkei/internal/check/facts"
	"senkei/internal/virtual/trace"
)

// This file shows the end of a run in which the cluster or a replica never recovered: a deadlock, a wait that nobody
// ends, or an endless retry.

const (
	// stuckTime is how long before the end of the run a wait must have begun to count as endless.
	stuckTime = time.Second
	// busyTime is how much of the end is traced, and retryTime how much of it is searched for retries.
	busyTime  = time.Second
	retryTime = 5 * time.Second
	// usualShare is the part of the time from which on a wait is the usual rest of a goroutine.
	usualShare = 0.8
	// clientFactor lowers the weight of a client program's waits and retries, which a stuck store causes.
	clientFactor = 0.4
)

// isStuck reports whether the failure is a lasting state, with no operation, death or assertion that shows it.
func (in *investigation) isStuck() bool {
	return in.read == nil && len(in.deaths()) == 0 && in.assertedAt == 0
}

// healthy returns the period in which the store served without any fault. It may be empty.
func (in *investigation) healthy() trace.Window {
	end := in.lastSuccess()
	for _, f := range in.faults {
		end = min(end, f.Start)
	}

	begin := end
	for _, op := range in.ops {
		if op.Outcome == history.OK {
			begin = min(begin, op.End)
		}
	}
	return trace.Window{From: begin, To: end}
}

func (in *investigation) lastSuccess() (end time.Duration) {
	for _, op := range in.ops {
		if op.Outcome == history.OK {
			end = max(end, op.End)
		}
	}
	return end
}

// lastWrite returns the time at which the last write succeeded. A store that is stuck may still answer reads.
func (in *investigation) lastWrite() (end time.Duration) {
	for _, op := range in.ops {
		if op.Outcome == history.OK && !op.Looked() {
			end = max(end, op.End)
		}
	}
	return end
}

// endlessWaits returns the waits in the store's code that lasted until the end of the run, the earliest first.
func (in *investigation) endlessWaits() []trace.Event {
	lived := map[int]bool{}
	for _, kill := range in.events(func(e trace.Event) bool { return e.Kind == trace.Kill }) {
		lived[kill.Process] = kill.At >= in.profile.end-stuckTime
	}

	waits := slices.DeleteFunc(slices.Clone(in.trace.Waits), func(w trace.Event) bool {
		return !lived[w.Process] || w.At > in.profile.end-stuckTime || len(in.code.stackOf(w)) == 0
	})
	slices.SortStableFunc(waits, func(a, b trace.Event) int { return cmp.Compare(a.Step, b.Step) })
	return waits
}

// awaitedLock returns the address of the lock that a goroutine waits for, or 0.
func (in *investigation) awaitedLock(wait trace.Event) int64 {
	if in.code.stateOf(wait) != "sync.RWMutex.Lock" {
		return wait.Lock
	}

	// A writer has taken the lock from other writers already, and waits for its readers.
	for _, hold := range slices.Backward(in.trace.Holds) {
		if goroutineOf(hold) == goroutineOf(wait) {
			return hold.Lock
		}
	}
	return 0
}

// describeWait returns a phrase such as "to send on a channel".
func (in *investigation) describeWait(wait trace.Event) string {
	switch state := in.code.stateOf(wait); {
	case in.awaitedLock(wait) != 0:
		return "for a lock"
	case strings.HasPrefix(state, "chan send"):
		return "to send on a channel"
	case strings.HasPrefix(state, "chan receive"):
		return "to receive from a channel"
	case strings.HasPrefix(state, "select"):
		return "in a select"
	case state == "sync.Cond.Wait":
		return "on a condition"
	case state == "sync.WaitGroup.Wait":
		return "for a WaitGroup"
	case state == "IO wait":
		return "for the network"
	case state == "sleep":
		return "in a sleep"
	}
	return "to be woken"
}

// holderEvidence shows who holds the locks for which others wait for ever.
func (in *investigation) holderEvidence() *evidence {
	ev := newEvidence("Locks that were never released")
	if !in.isStuck() {
		return ev
	}

	waits := in.endlessWaits()
	for _, hold := range in.trace.Holds {
		waiters := slices.DeleteFunc(slices.Clone(waits), func(w trace.Event) bool {
			isThisWriter := goroutineOf(w) == goroutineOf(hold) && w.Lock == 0
			return w.Process != hold.Process || in.awaitedLock(w) != hold.Lock || isThisWriter
		})
		isWriterInLine := slices.ContainsFunc(waits, func(w trace.Event) bool {
			return goroutineOf(w) == goroutineOf(hold) && w.Lock == 0 && in.awaitedLock(w) == hold.Lock
		})
		taken := in.code.stackOf(hold)
		if len(waiters) == 0 || isWriterInLine || len(taken) == 0 {
			continue
		}

		held := fmt.Sprintf("a lock since %s, and %s for it", facts.Seconds(hold.At), countWaiting(len(waiters)))
		text := fmt.Sprintf("%s has held %s. It took the lock here.", hold.Node, held)
		calls := in.code.callChain(taken, otherCallsMax)
		appendItem(&ev.Section, waitersShown, fmt.Sprintf("%s has held %s:", goroutineName(hold), held), calls)

		// If the function that took the lock has returned, it has forgotten to unlock, and the later wait is innocent.
		i := slices.IndexFunc(waits, func(w trace.Event) bool { return goroutineOf(w) == goroutineOf(hold) })
		if i >= 0 && in.code.stackOf(waits[i]).Has(taken[0].Function) {
			wait := waits[i]
			blocked := fmt.Sprintf("%s waits here %s, for ever. It has held %s.", hold.Node, in.describeWait(wait), held)
			ev.add(clue{weight: fatal, stack: in.code.stackOf(wait), text: blocked, isExact: true, isAboutLine: true})

			text := fmt.Sprintf("It waits %s:", in.describeWait(wait))
			appendItem(&ev.Section, waitersShown, text, in.code.callChain(in.code.stackOf(wait), otherCallsMax))
		}
		ev.add(clue{weight: fatal, stack: taken, text: text, isExact: true, isAboutLine: true})
	}
	return ev
}

// countWaiting returns a clause such as "3 goroutines wait".
func countWaiting(n int) string {
	if n == 1 {
		return "1 goroutine waits"
	}
	return textfmt.Count(n, "goroutine") + " wait"
}

// crowd is the goroutines that wait for ever with the same stack.
type crowd struct {
	first trace.Event
	size  int
	rest  float64 // see restShare
}

// unusualCrowds returns the endless waits at places where the healthy store did not rest, the earliest first.
func (in *investigation) unusualCrowds() []*crowd {
	var crowds []*crowd
	byStack := map[string]*crowd{}
	for _, wait := range in.endlessWaits() {
		key := keyOf(in.code.stackOf(wait))
		if byStack[key] == nil {
			byStack[key] = &crowd{first: wait, rest: in.restShare(wait)}
			crowds = append(crowds, byStack[key])
		}
		byStack[key].size++
	}
	return slices.DeleteFunc(crowds, func(c *crowd) bool { return c.rest >= usualShare })
}

// restShare returns the part of the time, before an endless wait began, for which goroutines rested at its line.
//
// A loop that has run out of work looks just like one that hangs. But it has spent most of the run at that line, whereas
// a goroutine that hangs has passed its line quickly, or never.
func (in *investigation) restShare(wait trace.Event) float64 {
	if in.awaitedLock(wait) != 0 {
		return 0
	}
	line := in.code.stackOf(wait)[0]
	isThere := func(stack int) bool { return len(in.code.stacks[stack]) > 0 && in.code.stacks[stack][0] == line }

	// A wait that never ended is a rest only as far as the store was healthy meanwhile.
	var share float64
	healthy := in.healthy()
	for _, other := range in.trace.Waits {
		switch {
		case !isThere(other.Stack):
		case other.At <= max(0, healthy.From):
			return 1
		case other.At < healthy.To:
			share = max(share, float64(healthy.To-other.At)/float64(healthy.To-healthy.From))
		}
	}

	rested := map[string]time.Duration{}
	for _, v := range in.trace.Visits {
		if isThere(v.Stack) && v.From <= wait.At {
			rested[v.Node] += v.Waited
			share = max(share, float64(rested[v.Node])/float64(wait.At))
		}
	}
	return min(1, share)
}

// waitEvidence shows the goroutines that wait for ever where the healthy store did not rest.
func (in *investigation) waitEvidence() *evidence {
	ev := newEvidence("Blocked at the end of the run")
	if !in.isStuck() {
		return ev
	}

	for _, c := range in.unusualCrowds() {
		stack := in.code.stackOf(c.first)
		text := fmt.Sprintf("%s has waited here %s since %s", c.first.Node, in.describeWait(c.first), facts.Seconds(c.first.At))
		if c.size > 1 {
			text += fmt.Sprintf(", and %s here in all", countWaiting(c.size))
		}

		switch percent := int(math.Ceil(100 * c.rest)); {
		case in.awaitedLock(c.first) != 0:
			text += "."
		case percent == 0:
			text += ". No goroutine rested here while the store was healthy."
		default:
			text += fmt.Sprintf(". Until then, goroutines had rested here for %d%% of the time.", percent)
		}
		ev.add(clue{weight: in.weighCrowd(c), stack: stack, text: text, isExact: true, isAboutLine: true})
	}

	in.listClues(ev, waitersShown)
	return ev
}

// weighCrowd tells the goroutine that hangs from its victims. Those wait for its lock, or are requests that pile up.
func (in *investigation) weighCrowd(c *crowd) float64 {
	const requestFactor, crowdFactor, crowdMin = 0.75, 0.8, 4

	weight := direct * (1 - c.rest)
	if in.awaitedLock(c.first) != 0 {
		weight = plausible
	}

	stack := in.code.stackOf(c.first)
	if isWorker := in.code.siteOf(stack[len(stack)-1]).isInLoop; !isWorker {
		weight *= requestFactor
	}
	if c.size >= crowdMin {
		weight *= crowdFactor
	}
	if c.first.Node == trace.ClientHost {
		weight *= clientFactor
	}
	return weight
}

// busyEvidence shows the goroutines that passed the most places at the end. Its clues are the code that ran far more
// often then than in the healthy store, such as an election that never ends.
func (in *investigation) busyEvidence() *evidence {
	ev := newEvidence("Busiest at the end of the run")
	if !in.isStuck() {
		return ev
	}
	last := in.events(func(e trace.Event) bool { return e.At >= in.end()-busyTime && e.Kind != trace.Request })
	ev.Items = in.busiestGoroutines(last)

	isAnswering := in.findAnswering()
	end := trace.Window{From: max(0, in.profile.end-retryTime), To: in.profile.end}
	seen := map[string]bool{}
	for _, v := range in.visitsIn(end, func(trace.Visit) bool { return true }) {
		stack := in.code.stacks[v.Stack]
		if seen[keyOf(stack)] {
			continue
		}
		seen[keyOf(stack)] = true
		if !in.isBusier(stack, end) {
			continue
		}

		now, before := in.profile.rate(stack, end), in.profile.rate(stack, in.healthy())
		weight := plausible * (1 - before/now)
		if v.Node == trace.ClientHost || isAnswering(v) {
			weight *= clientFactor
		}
		text := fmt.Sprintf("Until the end, %s kept running this code: %.1f times a second in the cluster, "+
			"against %.1f while the store was healthy.", v.Node, now, before)
		ev.add(clue{weight: weight, stack: stack, text: text})
	}
	return ev
}

// findAnswering returns a test for the visits that belong to the reply to a client. The harness asks other questions at the
// end than before, and their handlers only report that the store is stuck.
func (in *investigation) findAnswering() func(trace.Visit) bool {
	answered := map[goroutineID]bool{}
	for _, e := range in.events(func(e trace.Event) bool { return e.Kind == trace.Reply }) {
		answered[goroutineOf(e)] = true
	}

	// The trace has only some of the replies. The others had the same handlers.
	handlers := map[string]bool{}
	for _, e := range in.events(func(e trace.Event) bool { return answered[goroutineOf(e)] }) {
		if handler := in.code.skipPlumbing(in.code.stackOf(e)); len(handler) > 0 {
			handlers[handler[0].Function] = true
		}
	}

	return func(v trace.Visit) bool {
		handler := in.code.skipPlumbing(in.code.stacks[v.Stack])
		return answered[goroutineID{v.Process, v.Goroutine}] || len(handler) > 0 && handlers[handler[0].Function]
	}
}

// isBusier reports whether a stack was seen repeatedly during a period, and far more often than in the healthy store.
func (in *investigation) isBusier(stack gostack.Stack, period trace.Window) bool {
	rate := in.profile.rate(stack, period)
	isRepeated := rate*retryTime.Seconds() >= 2
	return isRepeated && rate >= 2*in.profile.rate(stack, in.healthy())
}

// starvedEvidence shows the functions that still ran at the end, but no longer got to a line that they had passed all the
// time in the healthy store. A condition before that line waits for something that never comes.
func (in *investigation) starvedEvidence() *evidence {
	// A line must have been passed so often for its absence to mean anything.
	const passesMin = 5

	ev := newEvidence("Lines that were no longer reached")
	if !in.isStuck() {
		return ev
	}
	healthy := in.healthy()

	// A line that was reached long after the store got stuck has only run out of requests.
	stuckBy := in.lastWrite()
	for _, f := range in.faults {
		stuckBy = max(stuckBy, f.End)
	}
	stuckBy += stallMargin

	usual := map[gostack.Frame]float64{}
	last := map[gostack.Frame]time.Duration{} // by line
	running := map[string]trace.Visit{}       // by function: its latest visit
	for _, v := range in.trace.Visits {
		for _, f := range in.code.stacks[v.Stack] {
			usual[f] += float64(v.Count) * shareWithin(v, healthy)
			last[f] = max(last[f], v.To)
			if v.To > running[f.Function].To {
				running[f.Function] = v
			}
		}
	}

	isAnswering := in.findAnswering()
	seen := map[gostack.Frame]bool{}
	for _, v := range in.visitsIn(healthy, func(v trace.Visit) bool { return v.Node != trace.ClientHost }) {
		stack := in.code.stacks[v.Stack]
		for depth, f := range stack {
			latest := running[f.Function]
			hasCeased := usual[f] >= passesMin && last[f] <= stuckBy
			isStillCalled := latest.To >= max(last[f]+retryTime, in.profile.end-retryTime)
			if seen[f] || !hasCeased || !isStillCalled || !in.code.isStoreLogic(f) {
				continue
			}
			seen[f] = true

			text := fmt.Sprintf("No node was seen at line %d after %s, although %s still ran its function at %s.",
				f.Line, facts.Seconds(last[f]), latest.Node, facts.Seconds(latest.To))
			weight := (weak + plausible) / 2
			if isAnswering(v) {
				weight *= clientFactor
			}
			ev.add(clue{weight: weight, stack: stack[depth:], text: text, isAboutLine: true})
		}
	}

	in.listClues(ev, waitersShown)
	return ev
}

// busiestGoroutines shows the goroutines that have the most of the given events.
func (in *investigation) busiestGoroutines(events []trace.Event) []diagnosis.Item {
	var goroutines [][]trace.Event
	index := map[goroutineID]int{}
	for _, e := range events {
		if len(in.code.stackOf(e)) == 0 {
			continue
		}
		i, isKnown := index[goroutineOf(e)]
		if !isKnown {
			i = len(goroutines)
			index[goroutineOf(e)] = i
			goroutines = append(goroutines, nil)
		}
		goroutines[i] = append(goroutines[i], e)
	}
	slices.SortStableFunc(goroutines, func(a, b []trace.Event) int { return cmp.Compare(len(b), len(a)) })

	var section diagnosis.Section
	for _, events := range goroutines {
		steps := slices.CompactFunc(slices.Clone(events), func(a, b trace.Event) bool { return a.Step == b.Step })
		text := fmt.Sprintf("%s, in %s:", goroutineName(events[0]), textfmt.Count(len(steps), "step"))
		appendItem(&section, goroutinesShown, text, in.code.callTree(events, mainCallsMax))
	}
	return section.Items
}

// onset returns the time at which a store that never recovers seems to have got stuck.
func (in *investigation) onset() time.Duration {
	crowds := in.unusualCrowds()
	if len(crowds) == 0 {
		return cmp.Or(in.lastWrite(), in.lastSuccess())
	}
	return slices.MaxFunc(crowds, func(a, b *crowd) int { return cmp.Compare(in.weighCrowd(a), in.weighCrowd(b)) }).first.At
}
