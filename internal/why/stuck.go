package why

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"senkei/harness/record/facts"
	"senkei/history"
	"senkei/internal/base/textfmt"
	"senkei/internal/gosim/trace"
)

// This file shows where a store that never recovered was waiting, and who held its locks.

const (
	// hangTime is how long the first replay of a hang goes on after the last success.
	hangTime = 4 * time.Second
	// stuckTime is how long a wait must have lasted to be shown.
	stuckTime = time.Second
)

// isStuck reports whether the failure is a lasting state, with no known moment at which it showed.
func (in *investigation) isStuck() bool {
	return in.read == nil && len(in.facts.Deaths) == 0 && in.facts.Window == nil
}

// lastSuccess returns the time at which the outage in the verdict began, or else that of the last successful operation.
// They differ if the store goes on answering reads, or if only one node hangs.
func (in *investigation) lastSuccess() (at time.Duration) {
	if in.facts.Outage != nil {
		return in.facts.Outage.From
	}

	for _, op := range in.ops {
		if op.Outcome == history.OK {
			at = max(at, op.End)
		}
	}
	return at
}

// replayEnd returns the time at which the replay ends. A run waits long for a store that hangs, and to trace all that
// could take the whole budget. So the first replay of a hang ends early.
func (in *investigation) replayEnd() time.Duration {
	if !in.isStuck() || in.isExtended {
		return in.end()
	}

	// A correct store may not serve during a fault either, so we wait for the end of those at the outage's beginning.
	began := in.lastSuccess()
	healed := began
	for _, f := range in.faults {
		if f.Start <= began+stuckTime && f.End < in.end() {
			healed = max(healed, f.End)
		}
	}
	return min(healed+hangTime, in.end())
}

// killTimes returns the time at which each process was killed. The end of the replay kills all that remain.
func (in *investigation) killTimes() map[int]time.Duration {
	times := map[int]time.Duration{}
	for _, kill := range in.events(func(e trace.Event) bool { return e.Kind == trace.Kill }) {
		times[kill.Process] = kill.At
	}
	return times
}

// lastingWaits returns the long waits in the store's code that did not end in the replay, the earliest first. It
// leaves out the processes that were killed before the hang.
func (in *investigation) lastingWaits() []trace.Event {
	if !in.isStuck() {
		return nil
	}

	killedAt := in.killTimes()
	aliveAt := min(in.lastSuccess()+stuckTime, in.replayEnd()-stuckTime)
	waits := filter(in.trace.Waits, func(w trace.Event) bool {
		return killedAt[w.Process] >= max(aliveAt, w.At+stuckTime) && len(in.code.stackOf(w)) > 0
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
	case in.code.goroutines[wait.Stack].WaitsToSend():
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

// holderEvidence shows the holders of the locks for which others wait: where they wait themselves, and where they locked.
func (in *investigation) holderEvidence() evidence {
	ev := evidence{title: "Locks still held at a kill, or when the replay stopped", limit: longList}
	waits, killedAt := in.lastingWaits(), in.killTimes()
	for _, hold := range in.trace.Holds {
		isHolder := func(w trace.Event) bool { return goroutineOf(w) == goroutineOf(hold) }
		waiters := filter(waits, func(w trace.Event) bool { return w.Process == hold.Process && in.awaitedLock(w) == hold.Lock })

		// The writer of an RWMutex holds its inner mutex while it waits for the readers, who are the real holders.
		isWriterInLine := slices.ContainsFunc(waiters, func(w trace.Event) bool { return isHolder(w) && w.Lock == 0 })
		taken := in.code.stackOf(hold)
		if len(waiters) == 0 || isWriterInLine || len(taken) == 0 {
			continue
		}

		held := fmt.Sprintf("At %s, %s has held a lock since %s, with %s waiting for it.",
			facts.Seconds(killedAt[hold.Process]), goroutineName(hold), facts.Seconds(hold.At), textfmt.Count(len(waiters), "goroutine"))

		// If the function that took the lock has returned, the holder's wait is shown only among all others.
		if i := slices.IndexFunc(waits, isHolder); i >= 0 && in.code.stackOf(waits[i]).Has(taken[0].Function) {
			ev.add(in.code.observe(waits[i], fmt.Sprintf("%s It waits here %s.", held, in.describeWait(waits[i]))))
		}
		ev.add(in.code.observe(hold, held+" It took the lock here."))
	}
	return ev
}

// waitEvidence shows the nodes' lasting waits that began during the workload, apart from those for a new connection.
//
// A loop that has run out of work looks just like one that hangs, but does not wait to send. So sends come first, and
// then the waits that began closest to the last success.
func (in *investigation) waitEvidence() evidence {
	waits := filter(in.lastingWaits(), func(w trace.Event) bool {
		isListener := in.code.goroutines[w.Stack].Stack.Has("internal/poll.(*FD).Accept")
		return w.At > 0 && w.Node != trace.ClientHost && !isListener
	})
	groups := groupBy(waits, in.code.siteKey)

	began := in.lastSuccess()
	isSend := func(w trace.Event) bool { return in.code.goroutines[w.Stack].WaitsToSend() }
	slices.SortStableFunc(groups, func(a, b []trace.Event) int {
		return cmp.Or(trueFirst(isSend(a[0]), isSend(b[0])), cmp.Compare((a[0].At-began).Abs(), (b[0].At-began).Abs()))
	})

	ev := evidence{title: "Waits still open at a kill, or when the replay stopped", limit: longList}
	killedAt := in.killTimes()
	for _, group := range groups {
		first := group[0]
		text := fmt.Sprintf("At %s, %s has %s waiting here %s, the first since %s.", facts.Seconds(killedAt[first.Process]),
			first.Node, textfmt.Count(len(group), "goroutine"), in.describeWait(first), facts.Seconds(first.At))
		ev.add(in.code.observe(first, text))
	}
	return ev
}
