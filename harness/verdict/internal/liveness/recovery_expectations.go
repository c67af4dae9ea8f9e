package liveness

import (
	"fmt"
	"slices"
	"time"

	"senkei/checker"
	"senkei/history"
)

// This file checks two conditions that a user can attach to a step of a fault schedule. "recovers-within"
// sets a deadline for writes to resume after the fault. "available" says whether writes should keep
// succeeding during the fault.

// checkRecovery checks a condition such as "recovers-within: 5s", which a user can attach to an entry in the
// fault schedule. Once a healthy majority of the nodes exists, the store has 5 s to acknowledge a write.
//
// window is the period in which the entry's fault was in force. If the entry has no fault, it is the period
// that the entry itself specifies.
func (e expectation) checkRecovery(seen runData, window history.FaultInterval) checker.Verdict {
	// Collect the moments at which the recovery deadline starts to run. The store must resume writes after the
	// fault is injected, for example by electing a new leader. But we can demand that only if a healthy
	// majority exists while the fault is in force.
	moments := []time.Duration{seen.firstHealthy(window.Start)}
	if moments[0] >= window.End {
		moments = nil
	}

	// A store that promises to serve must not stop for good after its first writes, which may have come before it noticed
	// the fault.
	if e.Fault && e.Promised {
		last, served := seen.lastWrite(window.Start, window.End)
		if served && last.End+e.Within() < window.End && seen.isHealthyDuring(last.End, window.End) {
			moments = append(moments, last.End)
		}
	}

	// Healing a fault can interrupt writes too, for example if a returning node forces an election. So the
	// deadline starts again when the fault is healed.
	if e.Fault && !slices.Contains(seen.lasting, window.Kind) {
		if window.To == history.Never {
			return unknown("the fault was never healed")
		}
		moments = append(moments, seen.firstHealthy(window.End))
	}
	if len(moments) == 0 {
		return unknown("there was no time between %s and %s when %s",
			formatTime(window.Start), formatTime(window.End), seen.terms.condition)
	}

	// Look for a successful write within the deadline after each of these moments.
	var took time.Duration
	for _, from := range moments {
		op, served := seen.firstWrite(from, from+e.Within())
		if !served {
			return e.checkMissedDeadline(seen, window, from)
		}
		took = max(took, op.End-from)
	}
	return met("the first write succeeded at most %s after %s again", formatDelay(took), seen.terms.condition)
}

// checkMissedDeadline returns the verdict on a store that accepted no write within the deadline that began at "from". That
// is a violation only if the majority was certainly healthy, the clients were still running, and the store has no exemption.
func (e expectation) checkMissedDeadline(seen runData, window history.FaultInterval, from time.Duration) checker.Verdict {
	deadline := from + e.Within()
	switch {
	case !seen.observedUntil(deadline) || seen.clientsStoppedBefore(deadline):
		return unknown("the run ended before %v had passed since %s", e.Within(), formatTime(from))
	case !seen.isHealthyDuring(from, deadline):
		return unknown("no write succeeded within %v of %s, but it is not certain that %s",
			e.Within(), formatTime(from), seen.terms.condition)
	}

	failure := Failure{Demand: Expectation, From: from, To: deadline, Limit: e.Within(), Lasted: seen.outageEnd(from)}
	if e.Promised {
		failure.Demand = Majority
	}
	if deviation, found := e.findDeviation(seen, history.FaultInterval{Start: from, End: deadline}); found {
		failure.Deviation = describeDeviation(deviation)
	}
	if _, servedLate := seen.firstWrite(from, window.End); !servedLate && seen.isHealthyDuring(from, window.End) {
		failure.Until = window.End
	}
	if exemption := seen.evidence.Exemption(failure); exemption != "" {
		return unknown("%s", exemption)
	}

	// The faults left a majority, but the store may have given it up.
	exit := ""
	if n, found := seen.exitBetween(from, deadline); found {
		exit = fmt.Sprintf("; %s had exited on its own", n)
	}

	if failure.Demand == Expectation {
		return violated("a write was expected to succeed within %v of %s, when %s again; none did%s",
			e.Within(), formatTime(from), seen.terms.condition, exit)
	}
	v := violated("After the fault '%s', no write succeeded for %v from %s on, although %s%s. "+
		"The store promises `available: majority`, and that is its whole time to recover.",
		window.Text, e.Within(), formatTime(from), seen.terms.condition, exit)
	v.Summary = "a majority did not serve"
	return v
}

// outageEnd returns the time at which the first write after "from" succeeded, unless the majority was lost or the clients
// stopped before then. It returns "from" if there was no healthy majority at that time.
func (r runData) outageEnd(from time.Duration) time.Duration {
	end := from
	for _, p := range r.periods {
		if p.Health == Healthy && p.From <= from && from < p.To {
			end = p.To
		}
	}

	// A run goes on beyond its last period if a fault was late.
	if n := len(r.periods); n > 0 && end == r.periods[n-1].To {
		for _, ops := range r.keys {
			for i := range ops {
				if !ops[i].In.ReadOnly() {
					end = max(end, ops[i].Start)
				}
			}
		}
	}

	if write, served := r.firstWrite(from, end); served {
		return write.End
	}
	return end
}

// firstHealthy returns the earliest time t >= "from" at which the cluster is Healthy. If the cluster is never
// Healthy again, it returns its argument unchanged.
func (r runData) firstHealthy(from time.Duration) time.Duration {
	for _, p := range r.periods {
		if p.Health == Healthy && p.To > from {
			return max(p.From, from)
		}
	}
	return from
}

// isHealthyDuring reports whether the cluster is known to be Healthy at "from", and stays so until "to".
func (r runData) isHealthyDuring(from, to time.Duration) bool {
	return slices.ContainsFunc(r.periods, func(p Period) bool {
		isLast := p == r.periods[len(r.periods)-1]
		return p.Health == Healthy && p.From <= from && from < p.To && (to <= p.To || isLast)
	})
}

// clientsStoppedBefore reports whether the clients had stopped writing before the time "at". It returns true if
// the run's main phase was over by then, and no write began at or after that time.
//
// Reads do not count, because the final reads come after the writes have stopped.
func (r runData) clientsStoppedBefore(at time.Duration) bool {
	if n := len(r.periods); n > 0 && r.periods[n-1].To >= at {
		return false
	}
	return !r.anyOp(func(op history.Op) bool { return op.Start >= at && !op.In.ReadOnly() })
}

// checkAvailable checks the condition "available: true" or "available: false" over the given period.
//
// If the condition is "true", writes must keep succeeding, at most gracePeriod apart. If it is false, no
// write may succeed once the nodes have had time to notice the fault.
func (e expectation) checkAvailable(seen runData, window history.FaultInterval) checker.Verdict {
	if e.Is == "false" {
		from := seen.afterGrace(window.Start)
		op, served := seen.firstWrite(from, window.End)
		unparsed := UnclearWrite(seen.keys, from, window.End)
		switch {
		case served:
			return violated("no write was expected to succeed; %s's %s did, at %s",
				op.ClientName(), op.In.F, formatTime(op.End))
		case from >= window.End || !seen.writeAttempted(from, window.End):
			return unknown("no client tried to write between %s and %s", formatTime(from), formatTime(window.End))
		case unparsed != "":
			return unknown("%s", unparsed)
		}
		return met("no write succeeded from %s to %s", formatTime(from), formatTime(window.End))
	}
	if !seen.observedUntil(window.End) {
		return unknown("the run ended before %s", formatTime(window.End))
	}
	gaps := seen.writeGaps(window.Start, window.End)
	unserved := func(gap history.Period) checker.Verdict {
		return violated("writes were expected to succeed all the time; none did for %s from %s on",
			formatDelay(gap.To-gap.From), formatTime(gap.From))
	}
	if v, isTooLong := seen.checkGaps(Expectation, gaps, unserved); isTooLong {
		return v
	}

	// A window that is no longer than the allowed gap would otherwise pass without any write.
	if window.End-window.Start <= gracePeriod {
		if _, served := seen.firstWrite(window.Start, window.Start+gracePeriod); !served {
			return unknown("no write succeeded within %v of %s, but the step is too short to check: make it longer",
				gracePeriod, formatTime(window.Start))
		}
	}

	var longest time.Duration
	for _, gap := range gaps {
		longest = max(longest, gap.To-gap.From)
	}
	return met("writes succeeded from %s to %s, longest gap %s",
		formatTime(window.Start), formatTime(window.End), formatDelay(longest))
}

// writeGaps returns the parts of [from, to] without an acknowledged write, to the nearest bucketWidth.
func (r runData) writeGaps(from, to time.Duration) (gaps []history.Period) {
	acknowledged := newTimeHistogram(from, to)
	for _, ops := range r.keys {
		for _, op := range ops {
			if op.Wrote() {
				acknowledged.add(op.End)
			}
		}
	}

	for g := range acknowledged.gaps(from, to) {
		gaps = append(gaps, history.Period{From: g.from, To: g.to})
	}
	return gaps
}
